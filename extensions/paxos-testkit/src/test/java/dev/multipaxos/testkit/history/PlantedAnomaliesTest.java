package dev.multipaxos.testkit.history;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.testkit.history.KeyValue.Command;
import dev.multipaxos.testkit.history.KeyValue.Get;
import dev.multipaxos.testkit.history.KeyValue.Put;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests histories that resemble the histories recorded in database tests: clients share a register, some calls time
 * out, and writes are acknowledged without a result. One read is changed to return a value that had been overwritten
 * before the read was invoked. The seed determines the entire history.
 */
@Tag("slow")
class PlantedAnomaliesTest {

    private static final KeyValue<String, Integer> MAP = new KeyValue<>();

    /** Generates commands that write each value only once. */
    private static Function<SplittableRandom, Command<String, Integer>> commands() {
        AtomicInteger value = new AtomicInteger();
        return random -> random.nextInt(3) == 0 ? new Put<>("x", value.incrementAndGet()) : new Get<>("x");
    }

    private static History<Command<String, Integer>, Optional<Integer>> run(
            long seed, int clients, int operations, int failurePercent) {
        History<Command<String, Integer>, Optional<Integer>> seen = AtomicRun.run(
                        MAP, new SplittableRandom(seed), clients, operations, failurePercent, commands())
                .history();
        return History.of(seen.operations().stream()
                .map(operation -> operation.isAnswered() && operation.command() instanceof Put
                        ? operation.with(new Outcome.Executed<>())
                        : operation)
                .toList());
    }

    /** {@return the last read, changed to return an old value that no valid order of the operations can produce} */
    private static Operation<Command<String, Integer>, Optional<Integer>> stale(
            History<Command<String, Integer>, Optional<Integer>> history) {
        List<Operation<Command<String, Integer>, Optional<Integer>>> writes = history.operations().stream()
                .filter(operation -> operation.isExecuted() && operation.command() instanceof Put)
                .toList();
        Operation<Command<String, Integer>, Optional<Integer>> read = history.operations().stream()
                .filter(operation -> operation.isAnswered() && operation.command() instanceof Get)
                .reduce((first, second) -> second)
                .orElseThrow();
        List<Operation<Command<String, Integer>, Optional<Integer>>> before = writes.stream()
                .filter(write -> write.returnedAt() < read.invokedAt())
                .toList();
        Operation<Command<String, Integer>, Optional<Integer>> latest = before.get(before.size() - 1);
        Operation<Command<String, Integer>, Optional<Integer>> replaced = before.stream()
                .filter(write -> write.returnedAt() < latest.invokedAt())
                .reduce((first, second) -> second)
                .orElseThrow();
        int value = ((Put<String, Integer>) replaced.command()).value();
        return read.with(new Outcome.Answered<>(Optional.of(value)));
    }

    private static Verdict<Command<String, Integer>, Optional<Integer>> verdictWith(
            History<Command<String, Integer>, Optional<Integer>> history,
            Operation<Command<String, Integer>, Optional<Integer>> changed) {
        Map<Long, Operation<Command<String, Integer>, Optional<Integer>>> operations = new HashMap<>();
        history.operations().forEach(operation -> operations.put(operation.id(), operation));
        operations.put(changed.id(), changed);
        return new LinearizabilityChecker<>(MAP).check(History.of(new ArrayList<>(operations.values())));
    }

    private static void assertFound(int seeds, int clients, int operations, int failurePercent) {
        for (long seed = 1; seed <= seeds; seed++) {
            History<Command<String, Integer>, Optional<Integer>> history =
                    run(seed, clients, operations, failurePercent);
            Verdict<?, ?> right = new LinearizabilityChecker<>(MAP).check(history);
            assertThat(right.isLinearizable()).as("seed %d: %s", seed, right).isTrue();

            Operation<Command<String, Integer>, Optional<Integer>> stale = stale(history);
            Verdict<Command<String, Integer>, Optional<Integer>> wrong = verdictWith(history, stale);
            assertThat(wrong.kind()).as("seed %d: %s", seed, wrong).isEqualTo(Verdict.Kind.NOT_LINEARIZABLE);
            assertThat(wrong.operations())
                    .as("seed %d: %s", seed, wrong)
                    .contains(stale)
                    .hasSizeLessThanOrEqualTo(5);
            assertThat(wrong.steps()).as("seed %d", seed).isLessThanOrEqualTo(2 * LinearizabilityChecker.STEPS_MAX);
        }
    }

    @Test
    void a_stale_read_among_five_clients_with_timeouts_is_found_with_a_small_counterexample() {
        assertFound(100, 5, 170, 15);
    }

    @Test
    @Tag("extended")
    void a_stale_read_among_ten_clients_is_found_with_a_small_counterexample() {
        assertFound(50, 10, 400, 2);
    }
}
