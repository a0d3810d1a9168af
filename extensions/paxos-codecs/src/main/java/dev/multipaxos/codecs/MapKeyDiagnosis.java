package dev.multipaxos.codecs;

import com.fasterxml.jackson.databind.BeanProperty;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.KeyDeserializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.deser.ContextualKeyDeserializer;
import com.fasterxml.jackson.databind.exc.InvalidDefinitionException;
import com.fasterxml.jackson.databind.module.SimpleModule;
import dev.multipaxos.bytes.Bytes;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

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
            if (cause instanceof JsonMappingException mapping) {
                for (JsonMappingException.Reference step : mapping.getPath()) {
                    path.append(step.getFieldName() == null ? "[" + step.getIndex() + "]" : "." + step.getFieldName());
                }
            }
            message = String.valueOf(cause.getMessage());
        }
        // Older versions of Jackson fail with a ClassCastException.
        return message.contains("INCOMPARABLE_KEY") || message.contains("cast to class java.lang.Comparable")
                ? path + " has map keys that cannot be sorted" + ADVICE
                : null;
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
            mapper.copy()
                    .registerModule(new SimpleModule("multipaxos-keys").addKeyDeserializer(keyType, finder))
                    .readValue(json.toArray(), type);
            return null;
        } catch (IOException expected) {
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
        public KeyDeserializer createContextual(DeserializationContext context, @Nullable BeanProperty property)
                throws JsonMappingException {
            if (!isFound && property != null && property.getMember() != null) {
                field = property.getMember().getDeclaringClass().getSimpleName() + "." + property.getName();
                isFound = true;
            }
            throw JsonMappingException.from(context, field);
        }

        @Override
        public Object deserializeKey(String key, DeserializationContext context) throws JsonMappingException {
            throw JsonMappingException.from(context, field);
        }
    }
}
