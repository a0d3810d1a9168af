package dev.multipaxos.runtime.state.execution;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Consistency;
import dev.multipaxos.Freshness;
import dev.multipaxos.StateMachine;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.HeapSnapshots;
import dev.multipaxos.runtime.base.loop.RequestBudget;
import dev.multipaxos.runtime.calls.ReadCall;
import dev.multipaxos.runtime.state.session.SessionRules;
import dev.multipaxos.runtime.state.session.Sessions;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.wire.FeatureLevels;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which components are notified of an executed slot, and when. */
class ApplierProgressTest extends ApplierFixture {
    private static final long SECOND = 1_000_000_000;

    /** {@return the slot at which a read actually runs when the read waits for the given slot} */
    private CompletableFuture<Long> read(long slot) {
        RequestBudget requestBudget = new RequestBudget(1, 0);
        assertThat(requestBudget.enter(1, 0)).isTrue();
        ReadCall<Long> call = new ReadCall<>(
                requestBudget, Freshness.of(Consistency.LINEARIZABLE), StateMachine.Context::slot, Long.MAX_VALUE);
        apply.read(slot, call, () -> true);
        return call.future();
    }

    private SnapshotStore.Id snapshot(long slot) throws IOException {
        try (SnapshotStore.Writer writer = store.create(1, slot)) {
            SnapshotOutput out = new SnapshotOutput(writer, () -> false);
            new CapturedState(
                            slot,
                            new Sessions(SessionRules.STANDARD).capture(),
                            FeatureLevels.NONE,
                            null,
                            0,
                            Bytes.EMPTY,
                            List.of(),
                            state -> {})
                    .writeTo(out, HeapSnapshots.FOUNDING, 77);
            out.finish();
            return writer.commit();
        }
    }

    @Test
    void callers_and_meters_are_notified_of_each_slot_and_results_are_flushed_together() {
        meters.add(new RecordingSink());
        meters.synced(meters.sync());
        execute(1, 2);
        assertThat(apply.backlogBytes()).isPositive();
        work();
        assertThat(events)
                .containsExactly(
                        "executes 1", "ended", "measured 1", "executes 2", "ended", "measured 2", "flush", "forced");
    }

    @Test
    void other_work_that_hangs_occupies_the_thread_and_stalls_a_slot_from_when_it_is_queued() {
        ApplyStall stall = apply.stall();
        List<Long> stalls = new ArrayList<>();
        execute(1, 1);
        work();
        nowNanos += 1_000;
        apply.run(() -> {
            nowNanos += 100;
            stalls.addAll(List.of(stall.runningNanos(nowNanos), stall.waitingNanos(nowNanos)));
            execute(2, 2);
            nowNanos += 20;
            execute(3, 3);
            stalls.addAll(List.of(stall.runningNanos(nowNanos), stall.waitingNanos(nowNanos)));
        });
        runTurn();
        assertThat(stalls).containsExactly(100L, 0L, 120L, 20L);

        nowNanos += 10; // The slots now wait for a thread.
        assertThat(stall.runningNanos(nowNanos)).isZero();
        assertThat(stall.waitingNanos(nowNanos))
                .as("since the task has returned")
                .isEqualTo(10);
        work();
        assertThat(stall.waitingNanos(nowNanos + 1_000)).isZero();
    }

    /** Takes a second, and records the stall at its end. */
    private boolean takeSecond(List<Long> stalls) {
        nowNanos += SECOND;
        stalls.add(Math.max(apply.stall().runningNanos(nowNanos), apply.stall().waitingNanos(nowNanos)));
        return true;
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 1})
    void a_queue_of_quick_reads_is_no_stall(long awaitedSlot) {
        List<Long> stalls = new ArrayList<>();
        RequestBudget budget = new RequestBudget(10, 0);
        for (int i = 0; i < 10; i++) {
            assertThat(budget.enter(1, 0)).isTrue();
            Freshness freshness = Freshness.of(Consistency.LINEARIZABLE);
            apply.read(
                    awaitedSlot,
                    new ReadCall<>(budget, freshness, at -> takeSecond(stalls), Long.MAX_VALUE),
                    () -> true);
        }
        execute(1, 2);

        work();

        assertThat(stalls).hasSize(10).containsOnly(SECOND);
    }

    @Test
    void many_quick_watches_are_no_stall() {
        List<Long> stalls = new ArrayList<>();
        for (int i = 0; i < 10; i++) {
            apply.watch(at -> takeSecond(stalls));
        }
        work();
        apply.run(() -> witness.watches().changed(null));

        work();

        assertThat(stalls).hasSize(20).containsOnly(SECOND);
    }

    @Test
    void progress_is_published_during_a_long_run_of_slots() {
        List<Long> published = new ArrayList<>();
        execute(1, 100);
        apply.run(() -> published.add(apply.executedUpTo()));
        work();
        assertThat(published.get(0)).isBetween(1L, 99L);
        assertThat(events).containsSubsequence("flush", "executes 100");
    }

    @Test
    void the_loop_is_woken_on_progress_unless_it_has_disabled_wakeups() {
        execute(1, 1);
        work();
        assertThat(mailbox.hasEvents()).isTrue();
        mailbox.clearPoke();
        apply.wakeLoop(false);
        execute(2, 2);
        work();
        assertThat(mailbox.hasEvents()).isFalse();
    }

    @Test
    void a_read_runs_as_soon_as_its_slot_is_executed_or_restored() throws IOException {
        CompletableFuture<Long> first = read(1);
        CompletableFuture<Long> second = read(2);
        CompletableFuture<Long> skipped = read(9);
        execute(1, 3);
        apply.install(snapshot(10));
        work();
        assertThat(first).isCompletedWithValue(1L);
        assertThat(second).isCompletedWithValue(2L);
        assertThat(skipped).isCompletedWithValue(10L);
    }

    @Test
    void a_watch_is_evaluated_again_after_a_snapshot_is_installed() throws IOException {
        List<Long> looked = new ArrayList<>();
        apply.watch(at -> looked.add(at.slot()));
        apply.install(snapshot(1));
        work();
        assertThat(looked).containsExactly(0L, 1L);
    }

    /**
     * A witness has no state machine and cannot take its own snapshots. It therefore needs a peer's snapshot even for
     * slots that it has already executed.
     */
    @Test
    void a_witness_keeps_a_peer_snapshot_but_ignores_a_duplicate() throws IOException {
        SnapshotStore.Id id = snapshot(3);
        execute(1, 3);
        work();
        assertThat(apply.covered()).as("the witness has no snapshot yet").isZero();
        apply.install(id);
        apply.install(id);
        work();
        assertThat(mailbox.drain())
                .satisfiesExactly(
                        loopEvent -> assertThat(loopEvent).isInstanceOf(Applier.Kept.class),
                        loopEvent -> assertThat(loopEvent).isEqualTo(new Applier.NotInstalled(id)));
        assertThat(apply.covered()).isEqualTo(3);
    }
}
