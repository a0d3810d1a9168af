package dev.multipaxos.codecs;

import java.lang.reflect.Field;
import java.math.BigDecimal;
import java.net.URL;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.concurrent.PriorityBlockingQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.SerializationFeature;

/**
 * Compares a proposed value with its decoded copy, field by field. It does not rely on the application's {@code equals}
 * methods, which may be missing or may ignore fields. Collections may differ in their implementation, and sets and maps
 * in their order. A value may become a plain JSON value if that converts back to it (decision 0076). An instance is
 * used for one comparison, by one thread.
 */
final class ValueComparison {
    /** Reads plain values, whatever the application has configured in its own mapper. */
    private static final ObjectReader PLAIN = StoredFormat.plainMapper().readerFor(Object.class);

    private static final ObjectReader ALL_DIGITS = PLAIN.with(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS);

    private final ObjectMapper mapper;
    private final ClassFields classFields;
    // The decoded object with which each mutable object was last compared. Jackson can encode cycles of such objects.
    private @Nullable IdentityHashMap<Object, Object> visited;

    ValueComparison(ObjectMapper mapper, ClassFields classFields) {
        this.mapper = mapper;
        this.classFields = classFields;
    }

    /** {@return the first difference; null if there is none} */
    @Nullable
    @SuppressWarnings("ReferenceEquality")
    Difference compare(@Nullable Object proposed, @Nullable Object decoded) {
        if (proposed == decoded) {
            return null;
        } else if (proposed == null) {
            return Difference.of(null, decoded);
        } else if (isPlain(proposed) && proposed.equals(decoded)) {
            return null;
        } else if (proposed instanceof JsonNode || decoded instanceof JsonNode) {
            return proposed.equals(decoded) ? null : compare(withoutNodes(proposed), withoutNodes(decoded));
        } else if (decoded == null || becamePlain(proposed, decoded)) {
            return compareConverted(proposed, decoded);
        } else if (isPlain(proposed)) {
            return Difference.of(proposed, decoded);
        } else if (proposed instanceof BigDecimal one && decoded instanceof BigDecimal other) {
            // The conversion through a Double can add a zero, as in 1.0E-5, but it must not remove one.
            return one.compareTo(other) == 0 && one.scale() <= other.scale() ? null : Difference.of(one, other);
        } else if (proposed instanceof Optional<?> one && decoded instanceof Optional<?> other) {
            return compare(one.orElse(null), other.orElse(null));
        } else if (proposed instanceof AtomicReference<?> one && decoded instanceof AtomicReference<?> other) {
            return compare(one.get(), other.get());
        } else if (proposed.getClass().isArray()) {
            return compareArrays(proposed, decoded);
        }
        Optional<List<Field>> fields = classFields.of(proposed.getClass());
        if (proposed instanceof Collection<?> || proposed instanceof Map<?, ?>) {
            Difference difference = compareContents(proposed, decoded);
            return difference != null || fields.isEmpty() || fields.get().isEmpty()
                    ? difference
                    : compareFields(fields.get(), proposed, decoded);
        } else if (fields.isPresent()) {
            return compareFields(fields.get(), proposed, decoded);
        } else if (proposed instanceof Map.Entry<?, ?> one && decoded instanceof Map.Entry<?, ?> other) {
            Difference difference = compare(one.getKey(), other.getKey());
            return difference != null ? difference : compare(one.getValue(), other.getValue());
        }
        return areEqual(proposed, decoded) ? null : Difference.of(proposed, decoded);
    }

    private static @Nullable Object withoutNodes(@Nullable Object value) {
        if (value instanceof JsonNode tree) {
            return tree.isMissingNode() ? null : PLAIN.readValue(tree);
        }
        return value;
    }

    /** {@return whether a value of another class was decoded as a string, number, boolean, list or map} */
    private static boolean becamePlain(Object proposed, Object decoded) {
        if (proposed instanceof Collection<?> || proposed instanceof Map<?, ?>) {
            return false;
        }
        return !proposed.getClass().isInstance(decoded)
                && (decoded instanceof String
                        || decoded instanceof Number
                        || decoded instanceof Boolean
                        || decoded instanceof List<?>
                        || decoded instanceof Map<?, ?>);
    }

    /** Converts a plain value back to the class of the proposed value, and compares the result. */
    private @Nullable Difference compareConverted(Object proposed, @Nullable Object plain) {
        if (plain instanceof Map<?, ?> && isOneOfSeveralKinds(proposed.getClass())) {
            return Difference.of(proposed, plain); // The map does not say which kind it was.
        }
        Difference difference;
        try {
            Object copy = mapper.readValue(mapper.writeValueAsBytes(plain), proposed.getClass());
            difference = copy == null ? Difference.of(proposed, plain) : compare(proposed, copy);
        } catch (JacksonException unreadable) {
            // The application need not be able to read this class, so only what Jackson writes can be compared. Of a
            // class of the JDK, such as BitSet, Jackson writes whichever getters there happen to be.
            if (plain instanceof Map<?, ?>
                    && ClassFields.isFromJdk(proposed.getClass())
                    && !(proposed instanceof Map.Entry<?, ?>)) {
                return Difference.of(proposed, plain);
            }
            // Sorting would merge the same keys as in the decoded copy.
            Object written = ALL_DIGITS.readValue(mapper.writer()
                    .without(SerializationFeature.ORDER_MAP_ENTRIES_BY_KEYS)
                    .writeValueAsBytes(proposed));
            difference =
                    proposed.getClass().isInstance(written) ? Difference.of(proposed, plain) : compare(written, plain);
        }
        return difference != null && difference.path().isEmpty() ? Difference.of(proposed, plain) : difference;
    }

    /** {@return whether a class belongs to a sealed type of the application that has other subtypes too} */
    private static boolean isOneOfSeveralKinds(Class<?> type) {
        return Stream.concat(Stream.ofNullable(type.getSuperclass()), Arrays.stream(type.getInterfaces()))
                .filter(parent -> !ClassFields.isFromJdk(parent))
                .anyMatch(parent -> (parent.isSealed() && parent.getPermittedSubclasses().length > 1)
                        || isOneOfSeveralKinds(parent));
    }

    private static boolean areEqual(Object proposed, Object decoded) {
        if (proposed instanceof Pattern one && decoded instanceof Pattern other) {
            return one.pattern().equals(other.pattern()) && one.flags() == other.flags();
        } else if (!(proposed instanceof URL) && proposed.equals(decoded)) { // URL.equals would look up the host.
            return decoded.equals(proposed);
        }
        boolean isDefinedByText = proposed instanceof URL
                || proposed instanceof Number
                || proposed instanceof AtomicBoolean
                || proposed instanceof CharSequence;
        return isDefinedByText
                && proposed.getClass() == decoded.getClass()
                && proposed.toString().equals(decoded.toString());
    }

    @SuppressWarnings("ReferenceEquality")
    private @Nullable Difference compareFields(List<Field> fields, Object proposed, Object decoded) {
        if (proposed.getClass() != decoded.getClass()) {
            return Difference.of(proposed, decoded);
        }
        if (!(proposed instanceof Record)) {
            visited = visited == null ? new IdentityHashMap<>(4) : visited;
            if (visited.put(proposed, decoded) == decoded) {
                return null;
            }
        }
        for (Field field : fields) {
            Object value = read(field, proposed);
            Object copy = read(field, decoded);
            // Null stands for an empty Optional only where the declared type does not promise one.
            Difference difference = value != null && copy == null && field.getType() != Object.class
                    ? Difference.of(value, null)
                    : compare(value, copy);
            if (difference != null) {
                return difference.below("." + field.getName());
            }
        }
        return null;
    }

    static @Nullable Object read(Field field, Object owner) {
        try {
            return field.get(owner);
        } catch (IllegalAccessException e) {
            throw new IllegalStateException(field + " was made accessible, but cannot be read", e);
        }
    }

    private @Nullable Difference compareArrays(Object proposed, Object decoded) {
        if (proposed instanceof Object[] one && decoded instanceof Object[] other && one.length == other.length) {
            return compareInOrder(Arrays.asList(one), Arrays.asList(other));
        }
        return Objects.deepEquals(proposed, decoded) ? null : Difference.of(proposed, decoded);
    }

    private @Nullable Difference compareContents(Object proposed, Object decoded) {
        if (!Objects.equals(comparator(proposed), comparator(decoded))) {
            return new Difference(
                    "",
                    "sorted by a comparator",
                    "a collection without that comparator",
                    "Use a list, or a set or map without a comparator");
        } else if (HashOrderCheck.differsBetweenMembers(decoded, classFields)) {
            return new Difference(
                    "",
                    "a set or map",
                    "a hash table whose order differs between members",
                    "Declare the field as Set or Map, and do not copy it into a hash table");
        } else if (proposed instanceof Set<?> one && decoded instanceof Set<?> other && other.size() < one.size()) {
            return Difference.ofMerged("set", one.size(), other.size());
        } else if (proposed instanceof Map<?, ?> one && decoded instanceof Map<?, ?> other) {
            return compareMaps(one, other);
        } else if (proposed instanceof Collection<?> one
                && decoded instanceof Collection<?> other
                && (one instanceof Set || !(other instanceof Set))
                && one.size() == other.size()) {
            return one instanceof Set ? compareSets(one, other) : compareInOrder(one, other);
        }
        return Difference.of(proposed, decoded);
    }

    /** {@return the comparator of a sorted container; null for the natural order and for other containers} */
    private static @Nullable Comparator<?> comparator(Object container) {
        Comparator<?> comparator = null;
        if (container instanceof SortedSet<?> set) {
            comparator = set.comparator();
        } else if (container instanceof SortedMap<?, ?> map) {
            comparator = map.comparator();
        } else if (container instanceof PriorityQueue<?> queue) {
            comparator = queue.comparator();
        } else if (container instanceof PriorityBlockingQueue<?> queue) {
            comparator = queue.comparator();
        }
        return Comparator.<String>naturalOrder().equals(comparator) ? null : comparator;
    }

    private @Nullable Difference compareInOrder(Collection<?> proposed, Collection<?> decoded) {
        Iterator<?> others = decoded.iterator();
        int index = 0;
        for (Object element : proposed) {
            Difference difference = compare(element, others.next());
            if (difference != null) {
                return difference.below("[" + index + "]");
            }
            index++;
        }
        return null;
    }

    private @Nullable Difference compareSets(Collection<?> proposed, Collection<?> decoded) {
        return decoded instanceof HashSet<?> table && hasOnlyPlainKeysOf(proposed, table)
                ? null
                : compareEntries(withoutValues(proposed), withoutValues(decoded), false);
    }

    private @Nullable Difference compareMaps(Map<?, ?> proposed, Map<?, ?> decoded) {
        if (decoded.size() < proposed.size()) {
            return Difference.ofMerged("map", proposed.size(), decoded.size());
        } else if (decoded.size() > proposed.size()) {
            return Difference.of(proposed, decoded);
        } else if (!(decoded instanceof HashMap) || !hasOnlyPlainKeysOf(proposed.keySet(), decoded.keySet())) {
            return compareEntries(entries(proposed), entries(decoded), true);
        }
        for (Map.Entry<?, ?> entry : proposed.entrySet()) {
            Difference difference = compareValues(entry.getKey(), entry.getValue(), decoded.get(entry.getKey()));
            if (difference != null) {
                return difference;
            }
        }
        return null;
    }

    /** {@return whether all keys are in a hash table, and are of a class for which {@code equals} is exact} */
    private static boolean hasOnlyPlainKeysOf(Collection<?> keys, Set<?> table) {
        for (Object key : keys) {
            if (!isPlain(key) || !table.contains(key)) {
                return false;
            }
        }
        return true;
    }

    private static boolean isPlain(@Nullable Object value) {
        return value instanceof String || value instanceof Long || value instanceof Integer;
    }

    private @Nullable Difference compareValues(
            @Nullable Object key, @Nullable Object proposed, @Nullable Object decoded) {
        Difference difference = compare(proposed, decoded);
        return difference == null ? null : difference.below("[" + Difference.shortText(key) + "]");
    }

    /** An entry of a map, or an element of a set. */
    private record Entry(@Nullable Object key, @Nullable Object value) {}

    private static List<Entry> withoutValues(Collection<?> set) {
        List<Entry> entries = new ArrayList<>(set.size());
        set.forEach(element -> entries.add(new Entry(element, null)));
        return entries;
    }

    private static List<Entry> entries(Map<?, ?> map) {
        List<Entry> entries = new ArrayList<>(map.size());
        map.forEach((key, value) -> entries.add(new Entry(key, value)));
        return entries;
    }

    /** Pairs the entries by equal keys. If some key has no equal partner, pairs them by their JSON text instead. */
    private @Nullable Difference compareEntries(List<Entry> proposed, List<Entry> decoded, boolean isMap) {
        Map<@Nullable Object, Entry> byKey = new HashMap<>();
        decoded.forEach(entry -> byKey.put(entry.key(), entry));
        List<Entry> partners = new ArrayList<>(proposed.size());
        for (Entry entry : proposed) {
            Entry partner = byKey.remove(entry.key());
            if (partner == null) {
                return comparePairs(sortedByText(proposed), sortedByText(decoded), isMap);
            }
            partners.add(partner);
        }
        return comparePairs(proposed, partners, isMap);
    }

    private List<Entry> sortedByText(List<Entry> entries) {
        IdentityHashMap<Entry, String> texts = new IdentityHashMap<>();
        for (Entry entry : entries) {
            // A key must sort like its plain copy, which may order its fields or write its digits differently.
            String text = mapper.writeValueAsString(entry.key());
            try (JsonParser parser = mapper.createParser(text)) {
                texts.put(entry, mapper.writeValueAsString(PLAIN.readValue(parser)) + " " + text);
            }
        }
        return entries.stream().sorted(Comparator.comparing(texts::get)).toList();
    }

    private @Nullable Difference comparePairs(List<Entry> proposed, List<Entry> decoded, boolean isMap) {
        for (int i = 0; i < proposed.size(); i++) {
            Entry entry = proposed.get(i);
            Difference difference = compare(entry.key(), decoded.get(i).key());
            if (difference != null) {
                return difference.below(isMap ? "[a key]" : "[an element]");
            }
            difference =
                    compareValues(entry.key(), entry.value(), decoded.get(i).value());
            if (difference != null) {
                return difference;
            }
        }
        return null;
    }
}
