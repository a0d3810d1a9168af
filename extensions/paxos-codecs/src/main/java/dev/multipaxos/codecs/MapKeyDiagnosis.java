package dev.multipaxos.codecs;

import dev.multipaxos.bytes.Bytes;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.BeanProperty;
import tools.jackson.databind.DatabindException;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.KeyDeserializer;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.deser.ContextualKeyDeserializer;
import tools.jackson.databind.exc.InvalidDefinitionException;
import tools.jackson.databind.module.SimpleModule;

/**
 * Explains Jackson's failures on unsupported map keys. Jackson's own messages omit the field, or advise turning off the
 * sorting that makes every member write the same bytes. Only the text of these failures identifies them.
 */
final class MapKeyDiagnosis {
    private static final String ADVICE = ". Use strings, numbers or enums as keys, or use a list of records";

    private MapKeyDiagnosis() {}

    /** {@return the explanation; null if the encoding failed for another reason} */
    static @Nullable String ofEncoding(String root, Throwable failure) {
        StringBuilder path = new StringBuilder(root);
        String message = "";
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof JacksonException mapping) {
                for (JacksonException.Reference step : mapping.getPath()) {
                    path.append(
                            step.getPropertyName() == null
                                    ? "[" + step.getIndex() + "]"
                                    : "." + step.getPropertyName());
                }
            }
            message = String.valueOf(cause.getMessage());
        }
        return message.contains("INCOMPARABLE_KEY") ? path + " has map keys that cannot be sorted" + ADVICE : null;
    }

    /** {@return the explanation; null if the decoding failed for another reason} */
    static @Nullable String ofDecoding(Throwable failure, ObjectMapper mapper, JavaType type, Bytes json) {
        if (!(failure instanceof InvalidDefinitionException invalid)
                || invalid.getType() == null
                || !String.valueOf(invalid.getMessage()).contains("Key deserializer")) {
            return null;
        }
        Class<?> keyType = invalid.getType().getRawClass();
        FieldFinder finder = new FieldFinder(type.getRawClass().getSimpleName());
        try {
            mapper.rebuild()
                    .addModule(new SimpleModule("multipaxos-keys").addKeyDeserializer(keyType, finder))
                    .build()
                    .readValue(json.toArray(), type);
            return null;
        } catch (JacksonException expected) {
            return finder.field + " has map keys of type " + keyType.getSimpleName() + ", which cannot be decoded"
                    + ADVICE;
        }
    }

    /** Records the first field that needs this deserializer, and ends the decoding. */
    private static final class FieldFinder extends KeyDeserializer implements ContextualKeyDeserializer {
        private String field;
        private boolean isFound;

        FieldFinder(String root) {
            this.field = root;
        }

        @Override
        public KeyDeserializer createContextual(DeserializationContext context, @Nullable BeanProperty property) {
            if (!isFound && property != null && property.getMember() != null) {
                field = property.getMember().getDeclaringClass().getSimpleName() + "." + property.getName();
                isFound = true;
            }
            throw DatabindException.from(context, field);
        }

        @Override
        public Object deserializeKey(String key, DeserializationContext context) {
            throw DatabindException.from(context, field);
        }
    }
}
