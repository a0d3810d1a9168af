package dev.multipaxos.codecs;

import com.google.protobuf.GeneratedMessageLite;
import com.google.protobuf.Internal;
import com.google.protobuf.MessageLite;
import com.google.protobuf.UnknownFieldSetLite;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds unknown fields and enum values in a lite message. Such a message has neither a descriptor nor an accessor for
 * its unknown fields, so the check uses reflection. An instance is used for one message, by one thread.
 */
final class LiteMessageCheck {
    private static final Field UNKNOWN_FIELDS = unknownFields();

    /** The getters of a generated class that may lead to messages or enum values. */
    private static final ClassValue<List<Method>> GETTERS = new ClassValue<>() {
        @Override
        protected List<Method> computeValue(Class<?> type) {
            return Stream.of(type.getDeclaredMethods())
                    .filter(method -> Modifier.isPublic(method.getModifiers())
                            && !Modifier.isStatic(method.getModifiers())
                            && method.getParameterCount() == 0
                            && Stream.of(MessageLite.class, Internal.EnumLite.class, List.class, Map.class)
                                    .anyMatch(kind -> kind.isAssignableFrom(method.getReturnType())))
                    .toList();
        }
    };

    // A field has several getters, and the getter of an absent message returns the same default instance forever.
    private final Set<Object> visited = Collections.newSetFromMap(new IdentityHashMap<>(4));

    private LiteMessageCheck() {}

    /** Throws {@link IllegalArgumentException} if the generated classes lack a part of the message. */
    static void check(MessageLite message) {
        try {
            new LiteMessageCheck().visit(message);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(
                    "cannot look for unknown fields in " + message.getClass().getName()
                            + ". Export the packages of its messages to the module dev.multipaxos.codecs",
                    e);
        }
    }

    private void visit(@Nullable Object value) throws ReflectiveOperationException {
        if (value instanceof GeneratedMessageLite<?, ?> && visited.add(value)) {
            if (((UnknownFieldSetLite) UNKNOWN_FIELDS.get(value)).getSerializedSize() > 0) {
                throw ProtobufCodec.unknown(value.getClass().getName() + " has a field, an extension or an enum value");
            }
            for (Method getter : GETTERS.get(value.getClass())) {
                visit(getter.invoke(value));
            }
        } else if (value instanceof Enum<?> constant && isUnrecognized(constant)) {
            throw ProtobufCodec.unknown(
                    "the message has a value of " + constant.getDeclaringClass().getName());
        } else if (value instanceof List<?> elements) {
            for (Object element : elements) {
                visit(element);
            }
        } else if (value instanceof Map<?, ?> map) {
            for (Map.Entry<?, ?> entry : map.entrySet()) {
                visit(entry.getValue());
            }
        }
    }

    /** A schema may declare a constant of that name, but only the generated one has no number. */
    private static boolean isUnrecognized(Enum<?> constant) {
        try {
            if (constant.name().equals("UNRECOGNIZED") && constant instanceof Internal.EnumLite numbered) {
                numbered.getNumber();
            }
            return false;
        } catch (IllegalArgumentException withoutNumber) {
            return true;
        }
    }

    private static Field unknownFields() {
        try {
            Field field = GeneratedMessageLite.class.getDeclaredField("unknownFields");
            field.setAccessible(true);
            return field;
        } catch (NoSuchFieldException e) {
            throw new IllegalStateException("this version of protobuf hides the unknown fields of lite messages", e);
        }
    }
}
