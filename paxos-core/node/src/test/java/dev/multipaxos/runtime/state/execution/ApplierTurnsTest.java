package dev.multipaxos.runtime.state.execution;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Consistency;
import dev.multipaxos.Freshness;
import dev.multipaxos.StateMachine;
import dev.multipaxos.runtime.base.loop.RequestBudget;
import dev.multipaxos.runtime.calls.ReadCall;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that slots, reads and watches share the apply thread. */
class ApplierTurnsTest extends ApplierFixture {
    private static final long MILLISECOND = 1_000_000;

    private ReadCall<Long> call(long costNanos, Runnable onRun) {
        return new ReadCall<>(
                RequestBudget.ofOneCall(),
                Freshness.of(Consistency.LINEARIZABLE),
                at -> {
                    nowNanos += costNanos;
                    onRun.run();
                    return at.slot();
                },
                Long.MAX_VALUE);
    }

    private CompletableFuture<Long> read(long slot, ReadCall<Long> call) {
        apply.read(slot, call, () -> true);
        return call.future();
    }

    private void readMany(int count, long slot, long costNanos) {
        for (int i = 0; i < count; i++) {
            CompletableFuture<Long> unused = read(slot, call(costNanos, () -> {}));
        }
    }

    /** {@return the time that passes until the slot is executed} */
    private long nanosUntilExecuted(long slot) {
        long startNanos = nowNanos;
        while (!events.contains("executes " + slot)) {
            runTurn();
        }
        return nowNanos - startNanos;
    }

    private long nanosUntilDone(CompletableFuture<?> read) {
        long startNanos = nowNanos;
        while (!read.isDone()) {
            runTurn();
        }
        return nowNanos - startNanos;
    }

    /** With slot 1, the reads all become ready when that slot is executed. */
    @ParameterizedTest
    @ValueSource(longs = {0, 1})
    void a_slot_does_not_wait_for_a_backlog_of_reads(long awaitedSlot) {
        readMany(1_000, awaitedSlot, 5 * MILLISECOND);
        execute(1, 2);

        assertThat(nanosUntilExecuted(2)).isLessThanOrEqualTo(10 * MILLISECOND);

        runTurn();
        execute(3, 3);
        assertThat(nanosUntilExecuted(3)).isLessThanOrEqualTo(5 * MILLISECOND);
    }

    @Test
    void a_read_of_an_executed_slot_does_not_wait_for_a_backlog_of_slots() {
        slotNanos = MILLISECOND;
        execute(1, 1_000);

        assertThat(nanosUntilDone(read(0, call(0, () -> {})))).isLessThanOrEqualTo(4 * MILLISECOND);
    }

    @Test
    void slots_get_as_much_time_as_slow_reads() {
        slotNanos = MILLISECOND;
        readMany(100, 0, 100 * MILLISECOND);
        execute(1, 1_000);

        assertThat(nanosUntilExecuted(1_000)).isBetween(1_800 * MILLISECOND, 2_200 * MILLISECOND);
    }

    @Test
    void a_read_does_not_wait_for_the_backlog_of_another_caller() {
        readMany(1_000, 0, 5 * MILLISECOND);
        runTurn();

        assertThat(nanosUntilDone(read(0, call(0, () -> {}).ofLibrary()))).isLessThanOrEqualTo(10 * MILLISECOND);
    }

    @Test
    void a_caller_with_quick_reads_gets_as_much_time_as_one_with_slow_reads() {
        readMany(100, 0, 50 * MILLISECOND);
        CompletableFuture<Long> last = new CompletableFuture<>();
        for (int i = 0; i < 1_000; i++) {
            last = read(0, call(MILLISECOND, () -> {}).ofLibrary());
        }

        assertThat(nanosUntilDone(last)).isBetween(1_800 * MILLISECOND, 2_200 * MILLISECOND);
    }

    @Test
    void slow_watches_delay_neither_slots_nor_other_callers_and_all_see_the_last_slot() {
        Map<Integer, Long> seen = new HashMap<>();
        for (int i = 0; i < 1_000; i++) {
            int number = i;
            apply.watch(at -> {
                nowNanos += 5 * MILLISECOND;
                seen.put(number, at.slot());
                return true;
            });
        }
        execute(1, 1);
        assertThat(nanosUntilExecuted(1)).as("during the first evaluations").isLessThanOrEqualTo(10 * MILLISECOND);
        work();

        for (long slot = 2; slot <= 20; slot++) {
            execute(slot, slot);
            apply.run(() -> witness.watches().changed(null));
            assertThat(nanosUntilExecuted(slot)).isLessThanOrEqualTo(10 * MILLISECOND);
            assertThat(nanosUntilDone(read(slot, call(0, () -> {}).ofLibrary())))
                    .isLessThanOrEqualTo(10 * MILLISECOND);
        }
        long beforeNanos = nowNanos;
        work();

        assertThat(seen.values()).hasSize(1_000).containsOnly(20L);
        assertThat(nowNanos - beforeNanos).as("each watch runs once more").isLessThanOrEqualTo(5_000 * MILLISECOND);
    }

    @Test
    void a_watch_that_ends_while_it_waits_for_its_turn_is_removed() {
        boolean[] isOpen = {true};
        Watches.WatchedQuery query = (StateMachine.Context at) -> isOpen[0];
        apply.watch(query);
        work();
        readMany(10, 0, 5 * MILLISECOND);
        apply.run(() -> witness.watches().changed(null));
        runTurn();
        runTurn();

        isOpen[0] = false;
        apply.watch(query);
        work();

        assertThat(witness.watches().isEmpty()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8})
    void no_read_runs_before_its_slot_and_other_tasks_keep_their_order(long seed) {
        Random random = new Random(seed);
        IdentityHashMap<CompletableFuture<Long>, Long> awaitedSlots = new IdentityHashMap<>();
        List<String> queued = new ArrayList<>();
        long slot = 0;
        for (int step = 0; step < 2_000; step++) {
            slotNanos = random.nextLong(3 * MILLISECOND);
            switch (random.nextInt(5)) {
                case 0 -> {
                    execute(++slot, slot);
                    queued.add("executes " + slot);
                }
                case 1 -> {
                    String name = "task " + step;
                    apply.run(() -> events.add(name));
                    queued.add(name);
                }
                case 2 -> runTurn();
                default -> {
                    long awaited = Math.max(0, slot + random.nextInt(-5, 5));
                    ReadCall<Long> call = call(random.nextLong(4 * MILLISECOND), () -> {});
                    awaitedSlots.put(read(awaited, random.nextBoolean() ? call : call.ofLibrary()), awaited);
                }
            }
        }
        execute(slot + 1, slot + 5);
        long last = slot;
        IntStream.rangeClosed(1, 5).forEach(more -> queued.add("executes " + (last + more)));
        work();

        assertThat(events)
                .filteredOn(event -> event.startsWith("executes") || event.startsWith("task"))
                .isEqualTo(queued);
        awaitedSlots.forEach((read, awaited) -> assertThat(read.resultNow()).isGreaterThanOrEqualTo(awaited));
    }
}
