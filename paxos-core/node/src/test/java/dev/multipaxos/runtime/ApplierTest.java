package dev.multipaxos.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.Freshness;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Value;
import dev.multipaxos.runtime.base.loop.LoopEvent;
import dev.multipaxos.runtime.base.loop.Mailbox;
import dev.multipaxos.runtime.base.loop.NodeThread;
import dev.multipaxos.runtime.base.loop.RequestBudget;
import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.runtime.base.monitoring.Meters;
import dev.multipaxos.runtime.calls.CallOutcomes;
import dev.multipaxos.runtime.calls.ClientOutcomes;
import dev.multipaxos.runtime.calls.PendingProposals;
import dev.multipaxos.runtime.calls.ProposalOutcomes;
import dev.multipaxos.runtime.calls.ProposeCall;
import dev.multipaxos.runtime.calls.ReadCall;
import dev.multipaxos.runtime.group.EventDispatcher;
import dev.multipaxos.runtime.replication.snapshot.SnapshotJob;
import dev.multipaxos.runtime.state.execution.Applier;
import dev.multipaxos.runtime.state.execution.ApplyStall;
import dev.multipaxos.runtime.state.execution.CapturedState;
import dev.multipaxos.runtime.state.execution.Execution;
import dev.multipaxos.runtime.state.execution.SnapshotOutput;
import dev.multipaxos.runtime.state.execution.SnapshotRestorer;
import dev.multipaxos.runtime.state.session.SessionRules;
import dev.multipaxos.runtime.state.session.SessionTable;
import dev.multipaxos.runtime.state.session.Sessions;
import dev.multipaxos.sender.ClientSession;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.Commands;
import dev.multipaxos.wire.FeatureLevels;
import dev.multipaxos.wire.client.ClientMessage;
import dev.multipaxos.wire.stored.SnapshotPart;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class ApplierTest {

    /** Returns each command as its result. The state is the concatenation of all applied commands. */
    private static class Echo implements StateMachine<Bytes, Bytes> {
        private Bytes applied = Bytes.EMPTY;
        private boolean broken;

        @Override
        public Bytes apply(Context at, Bytes command) {
            applied = Bytes.utf8(applied.toUtf8() + command.toUtf8());
            return command;
        }

        @Override
        public Snapshot snapshot() {
            if (broken) {
                throw new IllegalArgumentException("cannot capture");
            }
            Bytes captured = applied;
            return out -> out.write(captured.toArray());
        }

        @Override
        public void restore(InputStream in) throws IOException {
            applied = Bytes.wrap(in.readAllBytes());
        }
    }

    private final HeapSnapshots store = new HeapSnapshots();
    private final Echo echo = new Echo();
    private final Mailbox<EventDispatcher> mailbox = new Mailbox<>(100);
    private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
    private final Execution<Bytes, Bytes> execution =
            new Execution<>(echo, Codec.bytes(), Codec.bytes(), new Sessions(SessionRules.STANDARD));
    private final ClientSession<ProposeCall<?>> session = new ClientSession<>(SessionRules.STANDARD.window());
    private final PendingProposals proposals = new PendingProposals(session, () -> 1, 1, SessionRules.STANDARD, 0);
    private final Applier apply = new Applier(
            execution,
            new SnapshotRestorer(store, HeapSnapshots.FOUNDING, execution),
            0,
            new CallOutcomes(new ProposalOutcomes(session, mailbox), new ClientOutcomes(1_000, 1_000, mailbox)),
            mailbox,
            new Meters(1, TimeSource.SYSTEM),
            () -> 0,
            new ApplyStall());
    private final Thread thread = new NodeThread("apply", apply, failure::set);
    private final RequestBudget requestBudget = new RequestBudget(1 << 20, 0);

    private ReadCall<Integer> read() {
        assertThat(requestBudget.enter(1, 0)).isTrue();
        return new ReadCall<>(requestBudget, Freshness.of(Consistency.LINEARIZABLE), at -> 7, Long.MAX_VALUE);
    }

    @Test
    @Tag("long")
    @Tag("slow")
    void expired_reads_that_wait_for_a_slot_are_discarded() throws Exception {
        thread.start();
        for (int i = 0; i < 100_000; i++) {
            ReadCall<Integer> given = read();
            given.expire();
            apply.read(99, given, () -> true);
        }
        ReadCall<Integer> last = read();
        apply.read(0, last, () -> true);
        apply.flush();
        CompletableFuture<Integer> found = last.future();
        assertThat(found.get()).isEqualTo(7);
        apply.finish();
        thread.join();
        assertThat(apply.waitingReads()).isLessThan(3_000);
        assertThat(failure.get()).isNull();
    }

    private static Value value(String command) {
        return new Value.Batch(
                1_000, Commands.encode(List.of(new Command(Command.Kind.OPEN, command.length(), 0, 0, Bytes.EMPTY))));
    }

    private void execute(long from, long to) {
        for (long slot = from; slot <= to; slot++) {
            apply.execute(slot, value("x"));
        }
    }

    private List<LoopEvent<? super EventDispatcher>> work() {
        apply.flush();
        apply.work(Integer.MAX_VALUE);
        mailbox.clearPoke();
        return List.copyOf(mailbox.drain());
    }

    /** Stores a snapshot with the given state, as if it came from a node that is further ahead. */
    private SnapshotStore.Id storePeerSnapshot(long slot, String state) throws IOException {
        SessionTable sessions = new Sessions(SessionRules.STANDARD).capture();
        CapturedState captured = new CapturedState(
                slot,
                sessions,
                FeatureLevels.NONE,
                null,
                0,
                Bytes.EMPTY,
                List.of(),
                out -> out.write(Bytes.utf8(state).toArray()));
        try (SnapshotStore.Writer writer = store.create(1, slot)) {
            SnapshotOutput out = new SnapshotOutput(writer, () -> false);
            captured.writeTo(out, HeapSnapshots.FOUNDING, 77);
            out.finish();
            return writer.commit();
        }
    }

    @Test
    void an_installed_snapshot_replaces_queued_slots_and_execution_continues_after_it() throws IOException {
        SnapshotStore.Id id = storePeerSnapshot(10, "elsewhere");
        ReadCall<Integer> waits = read();
        execute(1, 3);
        apply.read(9, waits, () -> true);
        apply.install(id);
        execute(4, 12);

        List<LoopEvent<? super EventDispatcher>> told = work();

        assertThat(told).contains(new Applier.Installed(restored(id, 77)));
        assertThat(echo.applied).isEqualTo(Bytes.utf8("elsewhere"));
        assertThat(apply.executedUpTo()).isEqualTo(12);
        assertThat(apply.backlogBytes()).isZero();
        assertThat(waits.future()).isCompletedWithValue(7);
    }

    @Test
    void a_pending_call_is_marked_as_possibly_executed_when_a_snapshot_skips_slots() throws IOException {
        assertThat(requestBudget.enter(1, 0)).isTrue();
        ProposeCall<Bytes> call = new ProposeCall<>(requestBudget, Bytes.EMPTY, Codec.bytes(), Long.MAX_VALUE, null);
        proposals.onOpened(0, 77);
        proposals.add(call);
        proposals.submit(silentLeader(), 0);
        apply.install(storePeerSnapshot(10, "elsewhere"));
        work();

        assertThat(call.mayBeInSkippedSlots()).isTrue();
    }

    private static PendingProposals.Target silentLeader() {
        return new PendingProposals.Target() {
            @Override
            public boolean exists() {
                return true;
            }

            @Override
            public void send(Command command, @Nullable ProposeCall<?> call) {}
        };
    }

    @Test
    void a_snapshot_that_is_not_ahead_of_the_executed_slot_is_not_restored() throws IOException {
        SnapshotStore.Id id = storePeerSnapshot(3, "elsewhere");
        execute(1, 3);
        apply.install(id);

        assertThat(work()).contains(new Applier.NotInstalled(id));
        assertThat(echo.applied).isEqualTo(Bytes.EMPTY);
    }

    @Test
    void a_corrupt_snapshot_is_not_restored_and_leaves_the_state_unchanged() throws IOException {
        SnapshotStore.Id id = storePeerSnapshot(10, "elsewhere");
        for (int at = 0; at < id.bytes(); at += 9) {
            store.damage(at);
            apply.install(id);
            assertThat(work()).containsExactly(new Applier.NotInstalled(id));
            store.damage(at);
        }
        assertThat(apply.executedUpTo()).isZero();
        apply.install(id);
        assertThat(work()).contains(new Applier.Installed(restored(id, 77)));
    }

    @Test
    @Tag("long")
    void the_loop_is_notified_of_an_installed_snapshot_before_it_sees_the_new_executed_slot() throws Exception {
        for (int round = 1; round <= 300; round++) {
            SnapshotStore.Id id = storePeerSnapshot(10L * round, "elsewhere");
            apply.install(id);
            apply.flush();
            Thread other = new Thread(() -> apply.work(1));
            other.start();
            boolean told = false;
            while (apply.executedUpTo() < id.slot() || !told) { // This loop imitates the event loop.
                mailbox.clearPoke();
                long executed = apply.executedUpTo();
                told |= mailbox.drain().stream().anyMatch(Applier.Installed.class::isInstance);
                assertThat(executed < id.slot() || told).isTrue();
            }
            other.join();
        }
    }

    @Test
    void a_failed_capture_aborts_the_snapshot_but_not_execution() {
        SnapshotJob job = new SnapshotJob(
                1, HeapSnapshots.FOUNDING, store, mailbox, TimeSource.SYSTEM, new Meters(1, TimeSource.SYSTEM));
        execute(1, 3);
        echo.broken = true;
        apply.capture(job::write, 0);
        execute(4, 4);

        assertThat(work())
                .anyMatch(loopEvent -> loopEvent instanceof Applier.NotCaptured failed
                        && failed.slot() == 3
                        && failed.why().getCause() instanceof IllegalArgumentException cause
                        && "cannot capture".equals(cause.getMessage()));
        assertThat(apply.executedUpTo()).isEqualTo(4);
        assertThat(job.hasWork()).isFalse();
    }

    @Test
    void execution_continues_while_a_snapshot_is_written_and_a_full_disk_fails_only_that_snapshot() {
        SnapshotJob job = new SnapshotJob(
                1, HeapSnapshots.FOUNDING, store, mailbox, TimeSource.SYSTEM, new Meters(1, TimeSource.SYSTEM));
        execute(1, 3);
        apply.capture(job::write, 0);
        execute(4, 5);
        work();
        assertThat(apply.executedUpTo()).isEqualTo(5);

        store.failure = "no space left";
        job.writeNext();
        assertThat(mailbox.drain()).anyMatch(SnapshotJob.Failed.class::isInstance);
        store.failure = null;
        apply.capture(job::write, 0);
        work();
        job.writeNext();
        assertThat(mailbox.drain())
                .anyMatch(loopEvent -> loopEvent instanceof SnapshotJob.Taken taken
                        && taken.id().slot() == 5);
        apply.capture(job::write, 5);
        assertThat(work()).containsExactly(new Applier.Unchanged(5));
    }

    private static SnapshotRestorer.Restored restored(SnapshotStore.Id id, long writtenMillis) {
        return new SnapshotRestorer.Restored(
                new SnapshotPart.Header(id.slot(), 0, writtenMillis, 1, 0, FeatureLevels.NONE, null), id.bytes(), 0);
    }

    /** Applies each command in a separate slot and returns the status and result of each. */
    private static List<Object> apply(Execution<Bytes, Bytes> execution, long firstSlot, Command... commands) {
        List<Object> ended = new ArrayList<>();
        long slot = firstSlot;
        for (Command command : commands) {
            execution.execute(
                    slot++, new Value.Batch(1_000, Commands.encode(List.of(command))), (of, status, answer) -> {
                        ended.add(status);
                        ended.add(answer);
                    });
        }
        return ended;
    }

    @Test
    void a_retry_of_a_command_covered_by_a_snapshot_gets_the_stored_result_and_is_not_executed_again()
            throws IOException {
        Command open = new Command(Command.Kind.OPEN, -5, 0, 0, Bytes.EMPTY);
        long session = 1L << 20; // This is the id of the first session opened in slot 1.
        Command a = new Command(Command.Kind.APPLY, session, 1, 1, Bytes.utf8("a"));
        Command b = new Command(Command.Kind.APPLY, session, 2, 1, Bytes.utf8("b"));
        Command unknown = new Command(Command.Kind.APPLY, 77, 1, 1, Bytes.utf8("c"));
        apply(execution, 1, open, a);
        SnapshotStore.Id id;
        try (SnapshotStore.Writer writer = store.create(1, 2)) {
            SnapshotOutput out = new SnapshotOutput(writer, () -> false);
            execution.capture(2).writeTo(out, HeapSnapshots.FOUNDING, 77);
            out.finish();
            id = writer.commit();
        }
        Echo other = new Echo();
        Execution<Bytes, Bytes> restored =
                new Execution<>(other, Codec.bytes(), Codec.bytes(), new Sessions(SessionRules.STANDARD));
        new SnapshotRestorer(store, HeapSnapshots.FOUNDING, restored).restore(id);

        assertThat(restored.sessionCount()).isEqualTo(1);
        assertThat(apply(restored, 3, a, b, unknown, b))
                .isEqualTo(apply(execution, 3, a, b, unknown, b))
                .contains(ClientMessage.Status.SESSION_EXPIRED);
        assertThat(other.applied).isEqualTo(Bytes.utf8("ab")).isEqualTo(echo.applied);
    }

    @Test
    void a_snapshot_of_another_cluster_is_refused() throws IOException {
        SnapshotStore.Id id = storePeerSnapshot(10, "elsewhere");
        BootstrapConfig another =
                new BootstrapConfig(1, 2_048, 1 << 20, 4 << 20, "majority", 1, 1, HeapSnapshots.FOUNDING.members());

        assertThatThrownBy(() -> new SnapshotRestorer(store, another, execution).restore(id))
                .isInstanceOf(StorageException.class)
                .hasMessageContaining("bootstrapped");
        assertThat(echo.applied).isEqualTo(Bytes.EMPTY);
    }

    @Test
    void a_failure_of_the_state_machine_during_restore_is_fatal() throws IOException {
        SnapshotStore.Id id = storePeerSnapshot(10, "elsewhere");
        Execution<Bytes, Bytes> fails = new Execution<>(
                new Echo() {
                    @Override
                    public void restore(InputStream in) throws IOException {
                        throw new IOException("restore failed midway");
                    }
                },
                Codec.bytes(),
                Codec.bytes(),
                new Sessions(SessionRules.STANDARD));

        assertThatThrownBy(() -> new SnapshotRestorer(store, HeapSnapshots.FOUNDING, fails).restore(id))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("slot 10")
                .hasRootCauseMessage("restore failed midway");
    }

    @Test
    void a_disk_error_during_restore_is_reported_as_a_storage_failure() throws IOException {
        SnapshotStore.Id id = storePeerSnapshot(10, "x".repeat(1 << 20));
        store.readsLeft = 5; // Verifying the snapshot takes three reads.
        assertThatThrownBy(() -> new SnapshotRestorer(store, HeapSnapshots.FOUNDING, execution).restore(id))
                .isInstanceOf(UncheckedIOException.class)
                .hasMessageContaining("input/output error")
                .cause()
                .isInstanceOfSatisfying(
                        StorageException.class,
                        failure -> assertThat(failure.code()).isEqualTo(StorageException.Code.IO_FAILED));
    }
}
