package dev.multipaxos.codecs;

import java.util.Map;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonParser;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.BeanProperty;
import tools.jackson.databind.DatabindException;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.KeyDeserializer;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.deser.ValueDeserializerModifier;
import tools.jackson.databind.jsontype.TypeDeserializer;

/**
 * Makes a mapper reject values that Jackson decodes differently in each default time zone or locale. A comparison with
 * the decoded copy cannot find them, because it runs with the settings of one JVM. A deserializer of the application is
 * trusted.
 */
final class LocalSettingsCheck extends ValueDeserializerModifier {
    private static final long serialVersionUID = 1;

    private static final String TIMESTAMP = "java.sql.Timestamp"; // Only as a map key is it read as a local time.

    /** The reasons, by class name because the module java.sql is optional. */
    private static final Map<String, String> REASONS = Map.of(
            "java.sql.Date",
            "whose day depends on each member's time zone. Use a LocalDate",
            "java.sql.Time",
            "whose value depends on each member's time zone. Use a LocalTime",
            TIMESTAMP,
            "whose value depends on each member's time zone. Use an Instant",
            "java.util.Calendar",
            "whose weeks and years depend on each member's locale. Use a ZonedDateTime");

    /** Reports such a value. */
    static final class LocalValueException extends DatabindException {
        private static final long serialVersionUID = 1;

        LocalValueException(String place, String type) {
            super(place + " a " + type + ", " + REASONS.get(type));
        }
    }

    @Override
    public ValueDeserializer<?> modifyDeserializer(
            DeserializationConfig config, BeanDescription.Supplier bean, ValueDeserializer<?> deserializer) {
        String type = localType(bean.getBeanClass());
        return type == null || type.equals(TIMESTAMP) || !isFromJackson(deserializer)
                ? deserializer
                : new RefusingDeserializer("the command", type);
    }

    @Override
    public KeyDeserializer modifyKeyDeserializer(
            DeserializationConfig config, JavaType keyType, KeyDeserializer deserializer) {
        String type = localType(keyType.getRawClass());
        if (type == null || !isFromJackson(deserializer)) {
            return deserializer;
        }
        return new KeyDeserializer() {
            @Override
            public Object deserializeKey(String key, DeserializationContext context) {
                throw new LocalValueException("a map key is", type);
            }
        };
    }

    /** {@return the key of {@link #REASONS} that names the class or a superclass; null if there is none} */
    private static @Nullable String localType(Class<?> type) {
        for (Class<?> parent = type; parent != null; parent = parent.getSuperclass()) {
            if (REASONS.containsKey(parent.getName())) {
                return parent.getName();
            }
        }
        return null;
    }

    private static boolean isFromJackson(Object deserializer) {
        return deserializer.getClass().getName().startsWith(ValueDeserializer.class.getPackageName() + ".");
    }

    /** Refuses every value other than null. */
    private static final class RefusingDeserializer extends ValueDeserializer<Object> {
        private final String owner;
        private final String type;

        RefusingDeserializer(String owner, String type) {
            this.owner = owner;
            this.type = type;
        }

        @Override
        public ValueDeserializer<?> createContextual(DeserializationContext context, @Nullable BeanProperty property) {
            return property == null || property.getMember() == null
                    ? this
                    : new RefusingDeserializer(
                            property.getMember().getDeclaringClass().getSimpleName() + "." + property.getName(), type);
        }

        @Override
        public Object deserialize(JsonParser in, DeserializationContext context) {
            throw new LocalValueException(owner + " holds", type);
        }

        @Override
        public Object deserializeWithType(JsonParser in, DeserializationContext context, TypeDeserializer types) {
            return types.deserializeTypedFromAny(in, context); // The subtype may have a deserializer of its own.
        }
    }
}
