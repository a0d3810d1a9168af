package dev.multipaxos.codecs;

import java.lang.reflect.Field;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Hashtable;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Detects a decoded hash table whose order may depend on identity hash codes, which differ between members. These are
 * the tables that {@link HashOrderResolver} cannot replace. An instance is used for one table, by one thread.
 */
final class HashOrderCheck {
    private final ClassFields classFields;
    private final Set<Object> visited = Collections.newSetFromMap(new IdentityHashMap<>());

    private HashOrderCheck(ClassFields classFields) {
        this.classFields = classFields;
    }

    static boolean differsBetweenMembers(Object container, ClassFields classFields) {
        if (container instanceof IdentityHashMap || container instanceof WeakHashMap) {
            // The first ignores the hash codes of its keys, and the second loses entries to the garbage collector.
            return !((Map<?, ?>) container).isEmpty();
        }
        boolean isHashOrdered = (container instanceof HashMap && !(container instanceof LinkedHashMap))
                || (container instanceof HashSet && !(container instanceof LinkedHashSet))
                || container instanceof Hashtable
                || container instanceof ConcurrentHashMap
                || container instanceof ConcurrentHashMap.KeySetView;
        if (!isHashOrdered) {
            return false;
        }
        Collection<?> keys = container instanceof Map<?, ?> map ? map.keySet() : (Collection<?>) container;
        return keys.size() > 1 && new HashOrderCheck(classFields).hasIdentityHash(keys);
    }

    private boolean hasIdentityHash(@Nullable Object value) {
        if (value == null || value instanceof String || value instanceof Long || value instanceof Integer) {
            return false;
        } else if (value instanceof Collection<?> elements) {
            return elements.stream().anyMatch(this::hasIdentityHash);
        } else if (value instanceof Map<?, ?> map) {
            return hasIdentityHash(map.entrySet());
        } else if (value instanceof Map.Entry<?, ?> entry) {
            return hasIdentityHash(entry.getKey()) || hasIdentityHash(entry.getValue());
        } else if (value instanceof Optional<?> optional) {
            return hasIdentityHash(optional.orElse(null));
        } else if (value instanceof Enum || !ClassFields.hasEquals(value.getClass())) {
            return true;
        }
        List<Field> fields = classFields.of(value.getClass()).orElse(List.of());
        return visited.add(value) && fields.stream().anyMatch(field -> hasIdentityHash(value, field));
    }

    /** Assumes that a handwritten {@code hashCode} uses every field, and hashes an array by its elements. */
    private boolean hasIdentityHash(Object owner, Field field) {
        Object value = ValueComparison.read(field, owner);
        if (value != null && value.getClass().isArray() && !(owner instanceof Record)) {
            return value instanceof Object[] elements && hasIdentityHash(Arrays.asList(elements));
        }
        return hasIdentityHash(value);
    }
}
