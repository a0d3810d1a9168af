package dev.multipaxos.codecs;

import com.fasterxml.jackson.annotation.JsonFormat.Shape;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.BeanProperty;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.SerializationConfig;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.cfg.EnumFeature;
import tools.jackson.databind.cfg.MapperConfig;
import tools.jackson.databind.deser.ValueDeserializerModifier;
import tools.jackson.databind.deser.jdk.EnumDeserializer;
import tools.jackson.databind.deser.std.DelegatingDeserializer;
import tools.jackson.databind.jsontype.TypeDeserializer;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.ser.ValueSerializerModifier;
import tools.jackson.databind.ser.jdk.EnumSerializer;
import tools.jackson.databind.ser.std.StdScalarSerializer;

/**
 * Stores the ordinal of an enum that has a numeric format. Jackson 3 would use the name from {@code @JsonProperty}
 * instead, and so decode a stored ordinal as another constant.
 */
@SuppressWarnings("EnumOrdinal") // The application has asked for ordinals.
final class EnumOrdinalsModule extends SimpleModule {
    private static final long serialVersionUID = 1;

    EnumOrdinalsModule() {
        super("multipaxos-ordinals");
    }

    @Override
    public void setupModule(SetupContext context) {
        context.addSerializerModifier(new OnWriting());
        context.addDeserializerModifier(new OnReading());
    }

    private static boolean hasRenamedConstants(MapperConfig<?> config, BeanDescription.Supplier bean) {
        Enum<?>[] constants = (Enum<?>[]) bean.getBeanClass().getEnumConstants();
        if (constants == null || bean.get().findJsonValueAccessor() != null) {
            return false;
        }
        String[] names = config.getAnnotationIntrospector()
                .findEnumValues(config, bean.getClassInfo(), constants, new String[constants.length]);
        return Arrays.stream(names).anyMatch(Objects::nonNull);
    }

    private static final class OnWriting extends ValueSerializerModifier {
        private static final long serialVersionUID = 1;

        @Override
        public ValueSerializer<?> modifyEnumSerializer(
                SerializationConfig config, JavaType type, BeanDescription.Supplier bean, ValueSerializer<?> standard) {
            return standard instanceof EnumSerializer names && hasRenamedConstants(config, bean)
                    ? new OrdinalSerializer(
                            names, bean.findExpectedFormat(type.getRawClass()).getShape())
                    : standard;
        }
    }

    private static final class OnReading extends ValueDeserializerModifier {
        private static final long serialVersionUID = 1;

        @Override
        public ValueDeserializer<?> modifyEnumDeserializer(
                DeserializationConfig config,
                JavaType type,
                BeanDescription.Supplier bean,
                ValueDeserializer<?> standard) {
            return standard instanceof EnumDeserializer
                            && !config.isEnabled(EnumFeature.FAIL_ON_NUMBERS_FOR_ENUMS)
                            && hasRenamedConstants(config, bean)
                    ? new OrdinalDeserializer(standard)
                    : standard;
        }
    }

    private static final class OrdinalSerializer extends StdScalarSerializer<Enum<?>> {
        private final EnumSerializer standard;
        private final Shape shape;

        OrdinalSerializer(EnumSerializer standard, Shape shape) {
            super(standard.handledType(), false);
            this.standard = standard;
            this.shape = shape;
        }

        @Override
        public ValueSerializer<?> createContextual(SerializationContext context, @Nullable BeanProperty property) {
            Shape own = findFormatOverrides(context, property, handledType()).getShape();
            return new OrdinalSerializer(
                    (EnumSerializer) standard.createContextual(context, property),
                    own == Shape.ANY || own == Shape.SCALAR ? shape : own);
        }

        @Override
        public void serialize(Enum<?> constant, JsonGenerator out, SerializationContext context) {
            if (shape.isNumeric() || shape == Shape.ARRAY) {
                out.writeNumber(constant.ordinal());
            } else {
                standard.serialize(constant, out, context);
            }
        }
    }

    private static final class OrdinalDeserializer extends DelegatingDeserializer {
        OrdinalDeserializer(ValueDeserializer<?> standard) {
            super(standard);
        }

        @Override
        protected ValueDeserializer<?> newDelegatingInstance(ValueDeserializer<?> standard) {
            return new OrdinalDeserializer(standard);
        }

        @Override
        public @Nullable Object deserialize(JsonParser in, DeserializationContext context) {
            if (in.hasToken(JsonToken.VALUE_NUMBER_INT)) {
                Object[] constants = handledType().getEnumConstants();
                int ordinal = in.getIntValue();
                if (ordinal >= 0 && ordinal < constants.length) {
                    return constants[ordinal];
                }
            }
            return super.deserialize(in, context);
        }

        @Override
        public @Nullable Object deserializeWithType(
                JsonParser in, DeserializationContext context, TypeDeserializer types) {
            return types.deserializeTypedFromScalar(in, context);
        }
    }
}
