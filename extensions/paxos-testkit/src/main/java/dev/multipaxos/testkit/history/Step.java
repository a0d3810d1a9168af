package dev.multipaxos.testkit.history;

import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One read or write within a {@link Transaction}. Each key holds either a list or a register (a single value).
 * Initially, every key is absent. Only the value of a register may be null. Any other null causes a {@link
 * NullPointerException}.
 *
 * @param <K> the key type, compared by value
 * @param <V> the type of list elements and register values, compared by value
 */
public sealed interface Step<K, V> {

    /** {@return the key that is read or written} */
    K key();

    /** {@return the step that adds an element to the end of a list} */
    static <K, V> Step<K, V> append(K key, V element) {
        return new Append<>(key, element);
    }

    /**
     * {@return a step that records a read of a whole list; the elements are copied, and an empty list means that the
     * key was absent}
     */
    static <K, V> Step<K, V> readList(K key, List<V> elements) {
        return new ReadList<>(key, elements);
    }

    /** {@return a step that writes a register; a null value deletes the register} */
    static <K, V> Step<K, V> write(K key, @Nullable V value) {
        return new Write<>(key, value);
    }

    /** {@return a step that records a read of a register; a null value means that the register was absent} */
    static <K, V> Step<K, V> read(K key, @Nullable V value) {
        return new Read<>(key, value);
    }

    /**
     * An append to the end of a list.
     *
     * @param key the list
     * @param element the appended element
     * @param <K> the key type
     * @param <V> the element type
     */
    record Append<K, V>(K key, V element) implements Step<K, V> {
        /** Rejects null arguments. */
        public Append {
            Objects.requireNonNull(key, "key");
            Objects.requireNonNull(element, "element");
        }

        @Override
        public String toString() {
            return "append " + element + " to " + key;
        }
    }

    /**
     * A read of a whole list.
     *
     * @param key the list
     * @param elements the elements read; empty if the key was absent
     * @param <K> the key type
     * @param <V> the element type
     */
    record ReadList<K, V>(K key, List<V> elements) implements Step<K, V> {
        /** Rejects null arguments and copies the elements. */
        public ReadList {
            Objects.requireNonNull(key, "key");
            elements = List.copyOf(Objects.requireNonNull(elements, "elements; an absent key is the empty list"));
        }

        @Override
        public String toString() {
            return "read " + key + " = " + Anomaly.shown(elements);
        }
    }

    /**
     * A write or deletion of a register.
     *
     * @param key the register
     * @param value the new value, or null to delete the register
     * @param <K> the key type
     * @param <V> the value type
     */
    record Write<K, V>(K key, @Nullable V value) implements Step<K, V> {
        /** Rejects a null key. */
        public Write {
            Objects.requireNonNull(key, "key");
        }

        @Override
        public String toString() {
            return value == null ? "delete " + key : "write " + key + " = " + value;
        }
    }

    /**
     * A read of a register.
     *
     * @param key the register
     * @param value the value read, or null if the key was absent
     * @param <K> the key type
     * @param <V> the value type
     */
    record Read<K, V>(K key, @Nullable V value) implements Step<K, V> {
        /** Rejects a null key. */
        public Read {
            Objects.requireNonNull(key, "key");
        }

        @Override
        public String toString() {
            return "read " + key + " = " + (value == null ? "absent" : value);
        }
    }
}
