package dev.multipaxos.codecs;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.lang.reflect.Field;
import java.lang.reflect.RecordComponent;
import java.util.HashMap;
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
import tools.jackson.databind.cfg.MapperConfig;
import tools.jackson.databind.deser.ValueDeserializerModifier;
import tools.jackson.databind.deser.std.DelegatingDeserializer;
import tools.jackson.databind.introspect.Annotated;
import tools.jackson.databind.introspect.AnnotatedMember;
import tools.jackson.databind.introspect.AnnotatedParameter;
import tools.jackson.databind.introspect.NopAnnotationIntrospector;
import tools.jackson.databind.jsontype.TypeDeserializer;
import tools.jackson.databind.module.SimpleModule;

/**
 * Makes a mapper reject the JSON that one version of the application does not know, according to {@link Since}. The
 * check is part of decoding, because the decoded value does not show whether the JSON mentions a field: an old member
 * also fails on a new field that is null.
 */
final class VersionModule extends SimpleModule {
    private static final long serialVersionUID = 1;

    /** Reports JSON that needs a later version. */
    static final class TooNewException extends DatabindException {
        private static final long serialVersionUID = 1;

        TooNewException(String message) {
            super(message);
        }
    }

    private final int version;

    VersionModule(int version) {
        super("multipaxos-version");
        this.version = version;
    }

    @Override
    public void setupModule(SetupContext context) {
        context.insertAnnotationIntrospector(new SinceIntrospector());
        context.addDeserializerModifier(new EnumModifier());
    }

    private boolean isTooNew(@Nullable Since since) {
        return since != null && since.value() > version;
    }

    private static TooNewException refusal(String element, Since since) {
        return new TooNewException(element + " needs version " + since.value() + " of the application");
    }

    /** Replaces the deserializer of each newer field and type. */
    private final class SinceIntrospector extends NopAnnotationIntrospector {
        private static final long serialVersionUID = 1;

        @Override
        public @Nullable Object findDeserializer(MapperConfig<?> config, Annotated element) {
            Since since = element.getAnnotation(Since.class);
            if (since == null && element instanceof AnnotatedParameter parameter) {
                since = sinceOfComponent(parameter);
            }
            if (since == null || !isTooNew(since)) {
                return null;
            }
            return element instanceof AnnotatedMember member
                    ? new NewFieldDeserializer(
                            "the field " + member.getDeclaringClass().getSimpleName(), since, member.getRawType())
                    : new RefusingDeserializer(
                            "the type " + element.getRawType().getSimpleName(), since);
        }
    }

    /** Finds the annotation of the record component that a parameter sets, because Jackson does not link the two. */
    private static @Nullable Since sinceOfComponent(AnnotatedParameter parameter) {
        RecordComponent[] components = parameter.getDeclaringClass().getRecordComponents();
        if (components == null) {
            return null;
        }
        JsonProperty property = parameter.getAnnotation(JsonProperty.class);
        String name = property == null ? "" : property.value();
        if (isCanonical(parameter, components)) {
            name = components[parameter.getIndex()].getName();
        }
        for (Field field : parameter.getDeclaringClass().getDeclaredFields()) {
            if (field.getName().equals(name)) {
                return field.getAnnotation(Since.class);
            }
        }
        return null;
    }

    private static boolean isCanonical(AnnotatedParameter parameter, RecordComponent[] components) {
        boolean matches = parameter.getOwner().getParameterCount() == components.length;
        for (int i = 0; matches && i < components.length; i++) {
            matches = parameter.getOwner().getRawParameterType(i) == components[i].getType();
        }
        return matches;
    }

    /** Refuses every value other than null. */
    private static class RefusingDeserializer extends ValueDeserializer<Object> {
        final String element;
        final Since since;

        RefusingDeserializer(String element, Since since) {
            this.element = element;
            this.since = since;
        }

        @Override
        public Object deserialize(JsonParser in, DeserializationContext context) {
            throw refusal(element, since);
        }

        @Override
        public Object deserializeWithType(JsonParser in, DeserializationContext context, TypeDeserializer types) {
            throw refusal(element, since);
        }
    }

    /** Refuses a field unless it is missing. */
    private static final class NewFieldDeserializer extends RefusingDeserializer {
        private final Class<?> type;

        NewFieldDeserializer(String element, Since since, Class<?> type) {
            super(element, since);
            this.type = type;
        }

        @Override
        public ValueDeserializer<?> createContextual(DeserializationContext context, @Nullable BeanProperty property) {
            String suffix = property == null ? "" : "." + property.getName();
            return element.endsWith(suffix) ? this : new NewFieldDeserializer(element + suffix, since, type);
        }

        @Override
        public Object getNullValue(DeserializationContext context) {
            throw refusal(element, since);
        }

        @Override
        public @Nullable Object getAbsentValue(DeserializationContext context) {
            return UnusedFieldOmitter.missingArgument(type);
        }
    }

    /** Checks the decoded constants of each enum that has newer constants. */
    private final class EnumModifier extends ValueDeserializerModifier {
        private static final long serialVersionUID = 1;

        @Override
        public ValueDeserializer<?> modifyEnumDeserializer(
                DeserializationConfig config,
                JavaType type,
                BeanDescription.Supplier bean,
                ValueDeserializer<?> deserializer) {
            NewConstants constants = newConstants(type.getRawClass());
            return constants.byName().isEmpty() ? deserializer : new EnumDeserializer(deserializer, constants);
        }

        @Override
        public KeyDeserializer modifyKeyDeserializer(
                DeserializationConfig config, JavaType type, KeyDeserializer deserializer) {
            NewConstants constants = newConstants(type.getRawClass());
            if (constants.byName().isEmpty()) {
                return deserializer;
            }
            return new KeyDeserializer() {
                @Override
                public @Nullable Object deserializeKey(String key, DeserializationContext context) {
                    return constants.check(deserializer.deserializeKey(key, context));
                }
            };
        }

        private NewConstants newConstants(Class<?> type) {
            Map<String, Since> byName = new HashMap<>();
            for (Field field : type.getDeclaredFields()) {
                Since since = field.getAnnotation(Since.class);
                if (field.isEnumConstant() && isTooNew(since)) {
                    byName.put(field.getName(), since);
                }
            }
            return new NewConstants(byName);
        }
    }

    /** The constants of an enum that need a later version. */
    private record NewConstants(Map<String, Since> byName) {
        @Nullable
        Object check(@Nullable Object decoded) {
            if (decoded instanceof Enum<?> constant) {
                Since since = byName.get(constant.name());
                if (since != null) {
                    throw refusal(
                            "the constant " + constant.getDeclaringClass().getSimpleName() + "." + constant.name(),
                            since);
                }
            }
            return decoded;
        }
    }

    private static final class EnumDeserializer extends DelegatingDeserializer {
        private final NewConstants constants;

        EnumDeserializer(ValueDeserializer<?> delegate, NewConstants constants) {
            super(delegate);
            this.constants = constants;
        }

        @Override
        protected ValueDeserializer<?> newDelegatingInstance(ValueDeserializer<?> delegate) {
            return new EnumDeserializer(delegate, constants);
        }

        @Override
        public @Nullable Object deserialize(JsonParser in, DeserializationContext context) {
            return constants.check(super.deserialize(in, context));
        }

        @Override
        public @Nullable Object deserializeWithType(
                JsonParser in, DeserializationContext context, TypeDeserializer types) {
            return constants.check(super.deserializeWithType(in, context, types));
        }
    }
}
