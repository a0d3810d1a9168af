package dev.multipaxos.testkit.sim;

import dev.multipaxos.runtime.node.SteppedNode;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Detects leaks in an idle node: calls that never complete, bytes that are never released, and entries for departed
 * peers or clients. Each scan walks the node's object graph by reflection, and counts collections, maps, and numbers
 * whose names end in "bytes" or "calls". Work in progress comes and goes, so such a field is a leak only if it is
 * non-empty or non-zero in every scan. {@link LeakCheckExclusions} lists the exempt fields.
 */
final class LeakCheck {

    /** A field that could leak. */
    private record Place(Field field, String name, boolean counts, boolean isAmount) {}

    private static final String OURS = "dev.multipaxos.";
    private static final String TESTKIT = "dev.multipaxos.testkit.";
    private static final String MESSAGES = "dev.multipaxos.wire.";
    private static final Pattern AMOUNT = Pattern.compile("(?i).*(bytes|calls)");

    private static final ClassValue<List<Place>> PLACES = new ClassValue<>() {
        @Override
        protected List<Place> computeValue(Class<?> type) {
            return placesOf(type);
        }
    };

    private @Nullable Map<String, Long> least;

    /**
     * {@return whether the library's fields are open to reflection; they are not open when the library is on the module
     * path}
     */
    static boolean canScan() {
        Class<?> node = SteppedNode.class;
        return node.getModule().isOpen(node.getPackageName(), LeakCheck.class.getModule());
    }

    /** Scans all objects reachable from the roots. */
    void scan(List<Object> roots) {
        Map<String, Long> found = new TreeMap<>();
        Set<Object> seen = Collections.newSetFromMap(new IdentityHashMap<>());
        Deque<Object> left = new ArrayDeque<>(roots);
        while (!left.isEmpty()) {
            Object next = left.pop();
            if (seen.add(next)) {
                walk(next, left, found);
            }
        }
        if (least == null) {
            least = found;
        } else {
            least.keySet().retainAll(found.keySet());
            least.replaceAll((name, size) -> Math.min(size, Objects.requireNonNull(found.get(name))));
        }
    }

    /** Exempts a field that an injected fault explains. Must be called after a scan. */
    void exempt(String field) {
        Objects.requireNonNull(least).remove(field);
    }

    /** {@return whether no leak was found, which means that each field was zero or empty in at least one scan} */
    boolean areNone() {
        return least != null && least.isEmpty();
    }

    @Override
    public String toString() {
        return "never empty: " + least;
    }

    private void walk(Object next, Deque<Object> left, Map<String, Long> found) {
        if (next instanceof Collection<?> all) {
            all.forEach(each -> push(each, left));
        } else if (next instanceof Map<?, ?> map) {
            push(map.keySet(), left);
            push(map.values(), left);
        } else if (next instanceof Object[] all) {
            Arrays.asList(all).forEach(each -> push(each, left));
        } else {
            for (Place place : PLACES.get(next.getClass())) {
                Object value = valueOf(place, next);
                long size = place.counts() ? sizeOf(value, place.isAmount()) : 0;
                if (size != 0) {
                    found.merge(place.name(), size, Math::max);
                }
                push(value, left);
            }
        }
    }

    private static void push(@Nullable Object value, Deque<Object> left) {
        if (value instanceof Collection || value instanceof Map || value instanceof Object[]) {
            left.push(value);
        } else if (value != null && isOurs(value.getClass())) {
            left.push(value);
        }
    }

    private static boolean isOurs(Class<?> type) {
        String name = type.getName();
        return name.startsWith(OURS) && !name.startsWith(TESTKIT) && !name.startsWith(MESSAGES) && !type.isEnum();
    }

    private static List<Place> placesOf(Class<?> type) {
        List<Place> places = new ArrayList<>();
        for (Class<?> part = type; part != null && isOurs(part); part = part.getSuperclass()) {
            for (Field field : part.getDeclaredFields()) {
                boolean mayHold = !field.getType().isPrimitive() || !Modifier.isFinal(field.getModifiers());
                if (mayHold && !Modifier.isStatic(field.getModifiers())) {
                    field.setAccessible(true);
                    String name = part.getName().substring(OURS.length()) + "." + field.getName();
                    boolean counts = !type.isRecord() && !LeakCheckExclusions.NAMES.contains(name);
                    places.add(
                            new Place(field, name, counts, AMOUNT.matcher(name).matches()));
                }
            }
        }
        return places;
    }

    private static @Nullable Object valueOf(Place place, Object owner) {
        try {
            return place.field().get(owner);
        } catch (IllegalAccessException e) {
            throw new IllegalStateException(place + " is not accessible despite setAccessible", e);
        }
    }

    private static long sizeOf(@Nullable Object value, boolean isAmount) {
        if (value instanceof Collection<?> all) {
            return all.size();
        } else if (value instanceof Map<?, ?> map) {
            return map.size();
        }
        return isAmount && value instanceof Number number ? Math.abs(number.longValue()) : 0;
    }
}
