package dev.multipaxos.testkit.history;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.testkit.history.Anomaly.Kind;
import dev.multipaxos.testkit.history.Transaction.Status;
import dev.multipaxos.testkit.history.TransactionChecker.Order;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Compares the transaction checker with {@link SerialOrders}. The inputs are small histories from a simulated database
 * that has random faults.
 */
class RandomTransactionsTest {

    private static final int HISTORIES = Integer.getInteger("histories", 700);

    private final Set<Kind> kinds = EnumSet.noneOf(Kind.class);

    @Test
    void verdicts_on_lists_match_the_definition() {
        compare(List.of("list a", "list b"), false);
        assertThat(kinds).containsAll(EnumSet.complementOf(EnumSet.of(Kind.G0, Kind.G1B, Kind.G1C)));
    }

    @Test
    void verdicts_on_registers_and_a_list_match_the_definition() {
        compare(List.of("x", "y", "list a"), false);
        assertThat(kinds).contains(Kind.G0, Kind.G1A, Kind.G1C, Kind.G_SINGLE, Kind.G2);
    }

    @Test
    void deletions_cause_no_false_anomalies() {
        compare(List.of("x", "y"), true);
        assertThat(kinds).contains(Kind.G_SINGLE, Kind.WRONG_READ);
    }

    private void compare(List<String> keys, boolean deletes) {
        int right = 0;
        for (int seed = 0; seed < HISTORIES; seed++) {
            List<Transaction<String, Integer>> history = history(new Random(seed * 7919L), keys, deletes);
            for (Order order : Order.values()) {
                Optional<Anomaly> found = TransactionChecker.byDependencies(history, order);
                boolean explained = SerialOrders.anyExplains(history, order);
                agree(found, explained, !deletes, order, history);
                found.ifPresent(anomaly -> assertThat(SerialOrders.anyExplains(history, anomaly.needs()))
                        .isFalse());
                agree(
                        TransactionChecker.byTimestamps(history, order),
                        SerialOrders.timestampsExplain(history, order),
                        unknownDeleters(history) <= 1,
                        order,
                        history);
                right += explained ? 1 : 0;
            }
        }
        assertThat(right).as("both verdicts are common").isBetween(HISTORIES / 2, HISTORIES * 5 / 2);
    }

    private void agree(Optional<Anomaly> found, boolean explained, boolean complete, Order order, List<?> history) {
        found.ifPresent(anomaly -> kinds.add(anomaly.kind()));
        if (explained ? found.isPresent() : complete && found.isEmpty()) {
            throw new AssertionError("under " + order + ", serializable by the definition: " + explained
                    + ", anomaly found by the checker: " + found + ", history: " + history);
        }
    }

    private static long unknownDeleters(List<Transaction<String, Integer>> history) {
        return history.stream()
                .filter(t -> t.status() == Status.UNKNOWN)
                .filter(t -> t.steps().stream()
                        .anyMatch(step -> step instanceof Step.Write<?, ?> write && write.value() == null))
                .count();
    }

    private static List<Transaction<String, Integer>> history(Random random, List<String> keys, boolean deletes) {
        List<Transaction<String, Integer>> history = new ArrayList<>();
        List<Map<String, List<Integer>>> states = new ArrayList<>(List.of(Map.of())); // after each step
        int size = 2 + random.nextInt(4);
        int value = 0;
        for (int i = 0; i < size; i++) {
            Status status = random.nextInt(4) > 0
                    ? Status.COMMITTED
                    : List.of(Status.ABORTED, Status.UNKNOWN).get(random.nextInt(2));
            boolean applied = status == Status.COMMITTED || random.nextInt(status == Status.UNKNOWN ? 2 : 5) == 0;
            Map<String, List<Integer>> latest = states.get(states.size() - 1);
            Map<String, List<Integer>> seen =
                    new HashMap<>(random.nextInt(4) == 0 ? states.get(random.nextInt(states.size())) : latest);
            List<Step<String, Integer>> steps = new ArrayList<>();
            for (int n = 1 + random.nextInt(4); n > 0; n--) {
                String key = keys.get(random.nextInt(keys.size()));
                Step<String, Integer> step;
                if (random.nextBoolean()) {
                    step = read(key, spoiled(random, seen.getOrDefault(key, List.of())));
                } else if (key.startsWith("list")) {
                    step = Step.append(key, ++value);
                } else {
                    step = Step.write(key, deletes && random.nextInt(3) == 0 ? null : ++value);
                }
                steps.add(step);
                SerialOrders.run(step, seen);
                if (applied && SerialOrders.isWrite(step)) {
                    latest = new HashMap<>(latest);
                    SerialOrders.run(step, latest);
                    states.add(latest);
                }
            }
            long begin = 2L * (random.nextInt(6) == 0 ? random.nextInt(size) : i) - random.nextInt(3);
            long timestamp = random.nextInt(8) == 0 ? random.nextInt(size) : i;
            history.add(new Transaction<>(
                    random.nextInt(2), begin, begin + random.nextInt(4), status, OptionalLong.of(timestamp), steps));
        }
        if (random.nextBoolean()) {
            Map<String, List<Integer>> last = states.get(states.size() - 1);
            List<Step<String, Integer>> all = keys.stream()
                    .map(key -> read(key, last.getOrDefault(key, List.of())))
                    .toList();
            history.add(new Transaction<>(0, 99, 99, Status.COMMITTED, OptionalLong.of(99), all));
        }
        Collections.shuffle(history, random);
        return history;
    }

    private static Step<String, Integer> read(String key, List<Integer> has) {
        return key.startsWith("list") ? Step.readList(key, has) : Step.read(key, has.isEmpty() ? null : has.get(0));
    }

    private static List<Integer> spoiled(Random random, List<Integer> right) {
        List<Integer> seen = new ArrayList<>(right);
        switch (random.nextInt(40)) {
            case 0 -> seen.add(random.nextInt(seen.size() + 1), 1 + random.nextInt(6));
            case 1 -> Collections.shuffle(seen, random);
            case 2 -> seen.removeIf(element -> random.nextBoolean());
            default -> {}
        }
        return seen;
    }
}
