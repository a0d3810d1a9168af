package dev.multipaxos.codecs;

import dev.multipaxos.Codec;
import dev.multipaxos.PaxosException;
import dev.multipaxos.bytes.Bytes;
import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Calendar;
import java.util.Collection;
import java.util.Comparator;
import java.util.Date;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TimeZone;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.JsonNode;

/** Describes what JSON codecs do with values, in ASCII lines that do not depend on the JDK. */
@SuppressWarnings({"JavaUtilDate", "ByteBufferBackingArray"}) // Jackson decodes dates, and wraps whole arrays.
final class GoldenRecorder {
    private static final int TEXT_CHARS_MAX = 700;

    private final List<String> lines = new ArrayList<>();

    /** Records the cases of one type. */
    final class Cases<T> {
        private final String name;
        private final Codec<T> codec;

        private Cases(String name, Codec<T> codec) {
            this.name = name;
            this.codec = codec;
        }

        /** Records the bytes of each value as a result and as a command, and the value that they decode to. */
        @SafeVarargs
        final Cases<T> values(T... values) {
            for (T value : values) {
                String result = outcome(() -> text(codec.encode(value)));
                String command = outcome(() -> text(codec.encodeExactly(value)));
                lines.add(name + " | encode " + result + " | exactly " + (command.equals(result) ? "same" : command)
                        + " | decode " + outcome(() -> describe(codec.decode(codec.encode(value)))));
            }
            return this;
        }

        /** Records the value of each stored text, in which an apostrophe stands for a quote. */
        Cases<T> stored(String... texts) {
            for (String text : texts) {
                Bytes json = Bytes.utf8(text.replace('\'', '"'));
                String value = outcome(() -> describe(codec.decode(json)));
                String checked = outcome(() -> describe(codec.decodeAtVersion(json, 1)));
                lines.add(name + " | stored " + outcome(() -> text(json)) + " | decode " + value
                        + (checked.equals(value) ? "" : " | at version 1 " + checked));
            }
            return this;
        }
    }

    <T> Cases<T> of(Class<T> type) {
        return of(type.getSimpleName(), Json.codec(type));
    }

    <T> Cases<T> of(TypeReference<T> type) {
        return of(shortName(type.getType()), Json.codec(type));
    }

    <T> Cases<T> of(String name, Codec<T> codec) {
        return new Cases<>(name, codec);
    }

    List<String> lines() {
        return lines;
    }

    private static String shortName(Type type) {
        return type.getTypeName().replaceAll("[\\w.$]*[.$]", "");
    }

    private static String outcome(Supplier<String> action) {
        try {
            String text = action.get()
                    .chars()
                    .mapToObj(c -> c >= ' ' && c <= '~' ? Character.toString(c) : "%" + Integer.toHexString(c))
                    .collect(Collectors.joining());
            return text.length() <= TEXT_CHARS_MAX ? text : text.length() + " characters with hash " + text.hashCode();
        } catch (PaxosException.NotExecuted e) {
            return "REFUSED";
        } catch (IllegalArgumentException e) {
            return "INVALID";
        }
    }

    private static String text(Bytes bytes) {
        return new String(bytes.toArray(), StandardCharsets.ISO_8859_1);
    }

    /** {@return the class and content of a value, with the elements of collections in their order of iteration} */
    static String describe(@Nullable Object value) {
        if (value == null) {
            return "null";
        }
        // Jackson 3 has renamed this class.
        return value.getClass().getSimpleName().replace("StringNode", "TextNode") + "(" + content(value) + ")";
    }

    private static String content(Object value) {
        if (value instanceof JsonNode tree) {
            return tree.isObject()
                    ? all(tree.properties().stream())
                    : tree.isArray() ? all(tree.valueStream()) : tree.toString();
        } else if (value instanceof Collection<?> elements) {
            return all(elements.stream());
        } else if (value instanceof Map<?, ?> map) {
            return map.entrySet().stream().map(GoldenRecorder::content).collect(Collectors.joining(", "));
        } else if (value instanceof Map.Entry<?, ?> entry) {
            return describe(entry.getKey()) + "=" + describe(entry.getValue());
        } else if (value instanceof Optional<?> optional) {
            return describe(optional.orElse(null));
        } else if (value instanceof AtomicReference<?> reference) {
            return describe(reference.get());
        } else if (value.getClass().isArray()) {
            return all(IntStream.range(0, Array.getLength(value)).mapToObj(i -> Array.get(value, i)));
        } else if (value instanceof Double || value instanceof Float) {
            return Double.toHexString(((Number) value).doubleValue()); // The decimal form changed in Java 19.
        } else if (value instanceof Date date) {
            return date.getTime() + (date instanceof java.sql.Timestamp stamp ? " " + stamp.getNanos() : "");
        } else if (value instanceof Calendar calendar) {
            return calendar.getTimeInMillis() + " " + calendar.getTimeZone().getID();
        } else if (value instanceof TimeZone zone) {
            return zone.getID();
        } else if (value instanceof Locale locale) {
            return locale + " " + locale.toLanguageTag();
        } else if (value instanceof Enum<?> constant) {
            return constant.name();
        } else if (value instanceof Bytes bytes) {
            return HexFormat.of().formatHex(bytes.toArray());
        } else if (value instanceof ByteBuffer buffer) {
            return HexFormat.of().formatHex(buffer.array());
        } else if (value instanceof Throwable failure) {
            return failure.getMessage() + ", " + describe(failure.getCause()) + ", " + describe(failure.getSuppressed())
                    + ", " + fields(failure);
        }
        return ClassFields.isFromJdk(value.getClass()) ? value.toString() : fields(value);
    }

    private static String all(Stream<?> elements) {
        return elements.map(GoldenRecorder::describe).collect(Collectors.joining(", "));
    }

    private static String fields(Object value) {
        List<Field> fields = new ArrayList<>();
        for (Class<?> owner = value.getClass(); !ClassFields.isFromJdk(owner); owner = owner.getSuperclass()) {
            fields.addAll(Arrays.asList(owner.getDeclaredFields()));
        }
        fields.removeIf(field -> Modifier.isStatic(field.getModifiers()) || field.isSynthetic());
        fields.forEach(field -> field.setAccessible(true));
        return fields.stream()
                .sorted(Comparator.comparing(Field::getName))
                .map(field -> field.getName() + "=" + describe(ValueComparison.read(field, value)))
                .collect(Collectors.joining(", "));
    }
}
