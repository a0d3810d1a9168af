package dev.multipaxos.testkit.history;

import dev.multipaxos.testkit.history.Specification.Step;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Sample specifications for the checker tests. */
final class Samples {

    static final KeyValue<String, Integer> MAP = new KeyValue<>();

    /** A counter. A command adds its number and returns the sum, so 0 is a read. */
    static final Specification<Integer, Integer, Integer> COUNTER =
            Specification.of(0, (sum, delta) -> new Step<>(sum + delta, sum + delta));

    /** A register. Command 0 is a read. Any other number is written, and acknowledged without a result. */
    static final Specification<Integer, Integer, Integer> ACKNOWLEDGING =
            Specification.of(1, (value, number) -> number == 0 ? new Step<>(value, value) : new Step<>(number, 0));

    /** A FIFO queue. A nonzero number is enqueued. Command 0 dequeues, and returns 0 if the queue is empty. */
    static final Specification<List<Integer>, Integer, Integer> QUEUE = Specification.of(List.of(), Samples::queue);

    static final Optional<Integer> NONE = Optional.empty();

    private Samples() {}

    static Optional<Integer> some(int value) {
        return Optional.of(value);
    }

    static Step<List<Integer>, Integer> queue(List<Integer> queue, Integer command) {
        if (command != 0) {
            List<Integer> longer = new ArrayList<>(queue);
            longer.add(command);
            return new Step<>(List.copyOf(longer), command);
        }
        return queue.isEmpty()
                ? new Step<>(queue, 0)
                : new Step<>(List.copyOf(queue.subList(1, queue.size())), queue.get(0));
    }

    static KeyValue.Command<String, Integer> put(String key, int value) {
        return new KeyValue.Put<>(key, value);
    }

    static KeyValue.Command<String, Integer> get(String key) {
        return new KeyValue.Get<>(key);
    }

    static KeyValue.Command<String, Integer> remove(String key) {
        return new KeyValue.Remove<>(key);
    }

    static KeyValue.Command<String, Integer> change(String key, Optional<Integer> expected, int value) {
        return new KeyValue.CompareAndSet<>(key, expected, value);
    }
}
