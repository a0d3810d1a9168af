package dev.multipaxos.codecs;

import com.fasterxml.jackson.annotation.JsonFormat;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.BeanProperty;
import tools.jackson.databind.SerializationConfig;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.jsontype.TypeSerializer;
import tools.jackson.databind.ser.Serializers;
import tools.jackson.databind.ser.jdk.ObjectArraySerializer;
import tools.jackson.databind.ser.std.StdContainerSerializer;
import tools.jackson.databind.type.ArrayType;

/** Writes the type id that a field asks for with each inner array. Jackson 3 would omit it, but still require it. */
final class NestedArraySerializer extends ObjectArraySerializer {
    private NestedArraySerializer(ObjectArraySerializer base, @Nullable TypeSerializer types) {
        super(base, types);
    }

    @Override
    public ValueSerializer<?> createContextual(SerializationContext context, @Nullable BeanProperty property) {
        return new NestedArraySerializer(
                (ObjectArraySerializer) super.createContextual(context, property),
                _valueTypeSerializer == null ? null : _valueTypeSerializer.forProperty(context, property));
    }

    @Override
    public StdContainerSerializer<?> _withValueTypeSerializer(TypeSerializer types) {
        return new NestedArraySerializer(this, types);
    }

    @Override
    public void serializeContents(@Nullable Object[] arrays, JsonGenerator out, SerializationContext context) {
        if (_valueTypeSerializer == null) {
            super.serializeContents(arrays, out, context);
            return;
        }
        for (Object array : arrays) {
            if (array == null) {
                context.defaultSerializeNullValue(out);
            } else {
                ValueSerializer<Object> serializer = _elementSerializer != null
                        ? _elementSerializer
                        : context.findContentValueSerializer(array.getClass(), _property);
                serializer.serializeWithType(array, out, context, _valueTypeSerializer);
            }
        }
    }

    static final class Provider implements Serializers {
        @Override
        public @Nullable ValueSerializer<?> findArraySerializer(
                SerializationConfig config,
                ArrayType type,
                BeanDescription.Supplier bean,
                JsonFormat.@Nullable Value overrides,
                @Nullable TypeSerializer types,
                @Nullable ValueSerializer<Object> elements) {
            return type.getContentType().isArrayType()
                    ? new NestedArraySerializer(
                            new ObjectArraySerializer(type.getContentType(), false, types, elements), types)
                    : null;
        }
    }
}
