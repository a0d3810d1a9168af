package dev.multipaxos.codecs;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DatabindException;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.PropertyName;
import tools.jackson.databind.SerializationConfig;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ser.BeanPropertyWriter;
import tools.jackson.databind.ser.ValueSerializerModifier;
import tools.jackson.databind.util.ClassUtil;

/**
 * Omits the empty optionals and the {@link Since} fields of a command if decoding restores them anyway. A member that
 * does not know such a field can then decode the command.
 */
final class UnusedFieldOmitter extends ValueSerializerModifier {
    private static final long serialVersionUID = 1;

    private static final Map<Class<?>, Object> EMPTY_OPTIONALS = Map.of(
            Optional.class, Optional.empty(),
            OptionalInt.class, OptionalInt.empty(),
            OptionalLong.class, OptionalLong.empty(),
            OptionalDouble.class, OptionalDouble.empty());

    /** Reports a {@link Since} field to which each decoding of an old command would give another value. */
    static final class VaryingDefaultException extends DatabindException {
        private static final long serialVersionUID = 1;

        VaryingDefaultException(String field) {
            super(field + " has a different initial value in each object, so members would decode an old command"
                    + " differently. Give the field a constant initial value, and set it before you propose");
        }
    }

    private final transient ObjectMapper mapper;
    private final transient ClassFields classFields;

    UnusedFieldOmitter(ObjectMapper mapper, ClassFields classFields) {
        this.mapper = mapper;
        this.classFields = classFields;
    }

    /** {@return the value that Jackson passes to a constructor for a missing field} */
    static @Nullable Object missingArgument(Class<?> type) {
        return type.isPrimitive() ? ClassUtil.defaultValue(type) : EMPTY_OPTIONALS.get(type);
    }

    @Override
    public List<BeanPropertyWriter> changeProperties(
            SerializationConfig config, BeanDescription.Supplier bean, List<BeanPropertyWriter> properties) {
        properties.replaceAll(property -> {
            boolean isNew = property.getAnnotation(Since.class) != null;
            Object empty = EMPTY_OPTIONALS.get(property.getType().getRawClass());
            if (property.getClass() != BeanPropertyWriter.class || (!isNew && empty == null)) {
                return property;
            }
            Object initial = initialValue(config, bean.get(), property);
            boolean varies = isNew && differ(initial, initialValue(config, bean.get(), property));
            return isNew || Objects.equals(initial, empty) ? new OmittingWriter(property, initial, varies) : property;
        });
        return properties;
    }

    private boolean differ(@Nullable Object one, @Nullable Object other) {
        return new ValueComparison(mapper, classFields).compare(one, other) != null;
    }

    private static @Nullable Object initialValue(
            SerializationConfig config, BeanDescription bean, BeanPropertyWriter property) {
        Object fresh = bean.getBeanClass().isRecord() || bean.getType().isAbstract()
                ? null
                : bean.instantiateBean(config.canOverrideAccessModifiers());
        if (fresh == null) {
            return missingArgument(property.getType().getRawClass());
        }
        property.fixAccess(config);
        return property.getMember().getValue(fresh);
    }

    private static final class OmittingWriter extends BeanPropertyWriter {
        private final @Nullable Object omitted;
        private final boolean varies;

        OmittingWriter(BeanPropertyWriter property, @Nullable Object omitted, boolean varies) {
            super(property);
            this.omitted = omitted;
            this.varies = varies;
        }

        private OmittingWriter(OmittingWriter property, PropertyName name) {
            super(property, name);
            this.omitted = property.omitted;
            this.varies = property.varies;
        }

        @Override
        protected BeanPropertyWriter _new(PropertyName name) {
            return new OmittingWriter(this, name);
        }

        @Override
        public void serializeAsProperty(Object bean, JsonGenerator out, SerializationContext context) throws Exception {
            if (varies) {
                throw new VaryingDefaultException(bean.getClass().getSimpleName() + "." + getName());
            }
            if (!Objects.equals(omitted, get(bean))) {
                super.serializeAsProperty(bean, out, context);
            }
        }
    }
}
