package dev.multipaxos.testkit.history;

import java.util.Optional;

/**
 * The specification of a key-value map. Most replicated objects can be modeled as such a map. Each key is a separate
 * partition, so its history is checked independently. The state of a partition is the key's value, or an empty
 * {@code Optional} if the key has no value. A map with one key is a register.
 *
 * @param <K> the key type
 * @param <V> the value type
 */
public final class KeyValue<K, V> implements Specification<Optional<V>, KeyValue.Command<K, V>, Optional<V>> {

    /**
     * A command on the map. Every command returns the key's previous value, or an empty {@code Optional} if the key had
     * no value.
     *
     * @param <K> the key type
     * @param <V> the value type
     */
    public sealed interface Command<K, V> {
        /** {@return the key that the command accesses} */
        K key();
    }

    /**
     * Reads the value of a key.
     *
     * @param <K> the key type
     * @param <V> the value type
     */
    public record Get<K, V>(K key) implements Command<K, V> {}

    /**
     * Sets the value of a key.
     *
     * @param value the new value
     * @param <K> the key type
     * @param <V> the value type
     */
    public record Put<K, V>(K key, V value) implements Command<K, V> {}

    /**
     * Removes the value of a key.
     *
     * @param <K> the key type
     * @param <V> the value type
     */
    public record Remove<K, V>(K key) implements Command<K, V> {}

    /**
     * Sets the value of a key if the key currently has the expected value. The command returns the previous value,
     * which shows whether the new value was set.
     *
     * @param expected the expected value, or empty if the key is expected to have no value
     * @param value the new value
     * @param <K> the key type
     * @param <V> the value type
     */
    public record CompareAndSet<K, V>(K key, Optional<V> expected, V value) implements Command<K, V> {}

    /** Creates the specification, which is stateless. */
    public KeyValue() {}

    @Override
    public Optional<V> initial() {
        return Optional.empty();
    }

    @Override
    public Object partition(Command<K, V> command) {
        return command.key();
    }

    @Override
    public Step<Optional<V>, Optional<V>> step(Optional<V> value, Command<K, V> command) {
        return new Step<>(after(value, command), value);
    }

    private static <V> Optional<V> after(Optional<V> value, Command<?, V> command) {
        if (command instanceof Put<?, V> put) {
            return Optional.of(put.value());
        } else if (command instanceof CompareAndSet<?, V> change) {
            return value.equals(change.expected()) ? Optional.of(change.value()) : value;
        }
        return command instanceof Remove ? Optional.empty() : value;
    }
}
