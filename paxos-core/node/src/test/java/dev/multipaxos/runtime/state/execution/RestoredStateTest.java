package dev.multipaxos.runtime.state.execution;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Codec;
import dev.multipaxos.DurableStateMachine;
import dev.multipaxos.Snapshot;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Quorums;
import dev.multipaxos.core.Value;
import dev.multipaxos.core.Voter;
import dev.multipaxos.runtime.HeapSnapshots;
import dev.multipaxos.runtime.state.session.SessionRules;
import dev.multipaxos.runtime.state.session.Sessions;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.Commands;
import dev.multipaxos.wire.FeatureLevels;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/**
 * Tests a replica's state after it has restored a snapshot, and whether the snapshot is then promoted (marked as
 * verified) or discarded.
 */
class RestoredStateTest {
    private static final long SLOT = 10;
    private static final int STATE_BYTES = 100;
    private static final FeatureLevels OWN = new FeatureLevels(FeatureLevels.KNOWN, 3, 0, 0);
    private static final Configuration TWO =
            new Configuration(Quorums.majority(2), List.of(new Voter(1, 100), new Voter(2, 200)));

    /** A store with one snapshot, which is unverified until it is promoted or discarded. */
    private static final class VerifyingStore implements SnapshotStore {
        private final HeapSnapshots heap = new HeapSnapshots();
        private final List<String> events = new ArrayList<>();
        private boolean isOnTrial = true;

        @Override
        public void settle(Id id) {
            events.add("settled");
        }

        @Override
        public boolean dismiss(Id id, boolean failed) {
            if (isOnTrial) {
                events.add("dismissed");
            }
            return isOnTrial;
        }

        @Override
        public Writer create(int group, long slot) {
            return heap.create(group, slot);
        }

        @Override
        public @Nullable Id latest(int group) {
            return heap.latest(group);
        }

        @Override
        public @Nullable Id readAgain(int group) {
            return null;
        }

        @Override
        public @Nullable Reader open(Id id) {
            return heap.open(id);
        }
    }

    /** Stores the library's entries, and reads {@code readBytes} bytes of a snapshot. */
    private static final class Store implements DurableStateMachine<Bytes, Bytes> {
        private final Map<Bytes, Entry> entries = new HashMap<>();
        private long slot;
        private int readBytes = STATE_BYTES;
        private boolean fails;

        @Override
        public long open(Consumer<Entry> found) {
            entries.values().forEach(found);
            return slot;
        }

        @Override
        public Bytes apply(Context at, Bytes command) {
            return command;
        }

        @Override
        public void executed(long executed, List<Entry> changed) {
            slot = executed;
            changed.forEach(entry -> entries.put(entry.key(), entry));
        }

        @Override
        public long durableSlot() {
            return slot;
        }

        @Override
        public Snapshot snapshot() {
            return out -> out.write(new byte[STATE_BYTES]);
        }

        @Override
        public void install(long installed, List<Entry> all, InputStream in) throws IOException {
            assertThat(in.readNBytes(readBytes)).hasSize(readBytes);
            if (fails) {
                throw new IOException("no such field");
            }
            entries.clear();
            executed(installed, all);
        }
    }

    private final VerifyingStore verifyingStore = new VerifyingStore();
    private final Store store = new Store();
    private final Execution<Bytes, Bytes> execution = execution(store, OWN);
    private final SnapshotRestorer restorer = new SnapshotRestorer(verifyingStore, HeapSnapshots.FOUNDING, execution);

    private static Execution<Bytes, Bytes> execution(Store store, FeatureLevels own) {
        return new Execution<>(
                store,
                Codec.bytes(),
                Codec.bytes(),
                new Sessions(SessionRules.STANDARD),
                new ClusterFeatureLevels(1, own),
                new ChosenMembers(Configuration.majority(1)));
    }

    /** Executes a log that opens a session and changes the membership. */
    private static void executeLog(Execution<Bytes, Bytes> by) {
        Command open = new Command(Command.Kind.OPEN, -5, 0, 0, Bytes.EMPTY);
        by.execute(1, new Value.Batch(1_000, Commands.encode(List.of(open))), ResultSink.NONE);
        by.execute(2, new Value.Reconfigure(7, 0, TWO), ResultSink.NONE);
    }

    /** {@return a snapshot taken after {@code executeLog} by a member that runs the given application version} */
    private SnapshotStore.Id snapshot(int version) throws IOException {
        Execution<Bytes, Bytes> member = execution(new Store(), new FeatureLevels(FeatureLevels.KNOWN, version, 0, 0));
        executeLog(member);
        member.levels().raise("The test", new FeatureLevels(0, version, 0, 0));
        try (SnapshotStore.Writer writer = verifyingStore.create(1, SLOT)) {
            SnapshotOutput out = new SnapshotOutput(writer, () -> false);
            member.capture(SLOT).writeTo(out, HeapSnapshots.FOUNDING, 77);
            out.finish();
            return writer.commit();
        }
    }

    private void assertHasTheLog(Execution<Bytes, Bytes> restored) {
        assertThat(restored.members().now().version())
                .as("the slot of the change")
                .isEqualTo(2);
        assertThat(restored.levels().now()).isEqualTo(FeatureLevels.MEMBERS);
        assertThat(restored.sessionCount()).isOne();
        assertThat(restored.openSessions()).hasSize(1);
        assertThat(restored.logTimeMillis()).isEqualTo(1_000);
    }

    private Execution<Bytes, Bytes> restarted() throws IOException {
        Execution<Bytes, Bytes> again = execution(store, OWN);
        assertThat(again.open()).isEqualTo(SLOT);
        return again;
    }

    @Test
    void a_restore_recovers_members_levels_and_sessions_and_promotes_the_snapshot() throws IOException {
        assertThat(restorer.restore(snapshot(0)).unreadBytes()).isZero();
        assertHasTheLog(execution);
        assertHasTheLog(restarted());
        assertThat(verifyingStore.events).containsExactly("settled");
    }

    @Test
    void a_restore_rewrites_the_entries_that_the_replaced_store_already_had() throws IOException {
        executeLog(execution);
        restorer.restore(snapshot(0));
        assertHasTheLog(execution);
        assertHasTheLog(restarted());
    }

    @Test
    void every_watch_is_evaluated_again_after_a_restore() throws IOException {
        List<Long> looked = new ArrayList<>();
        execution.watches().add("a topic", at -> looked.add(at.slot()));
        restorer.restore(snapshot(0));
        Turns.reevaluate(execution.watches(), execution.at(SLOT));
        assertThat(looked).containsExactly(SLOT);
    }

    @Test
    void a_snapshot_from_a_later_version_changes_no_state_and_is_not_discarded() throws IOException {
        SnapshotStore.Id id = snapshot(4);
        assertThatThrownBy(() -> restorer.restore(id))
                .hasMessageStartingWith("node 1 runs version 3 of the application")
                .hasMessageNotContainingAny("library", "Limits");
        assertThat(execution.openSessions()).isEmpty();
        assertThat(verifyingStore.events).isEmpty();
    }

    @Test
    void a_snapshot_that_is_kept_without_a_restore_is_promoted_only_if_it_is_intact() throws IOException {
        assertThat(restorer.keep(snapshot(0)).header().slot()).isEqualTo(SLOT);
        assertThat(verifyingStore.events).containsExactly("settled");

        verifyingStore.events.clear();
        SnapshotStore.Id id = snapshot(0);
        verifyingStore.heap.damage((int) id.bytes() - 1);
        assertThatThrownBy(() -> restorer.keep(id)).isInstanceOf(StorageException.class);
        assertThat(verifyingStore.events).isEmpty();
    }

    @Test
    void a_restore_reports_the_bytes_that_the_state_machine_did_not_read() throws IOException {
        store.readBytes = STATE_BYTES - 30;
        assertThat(restorer.tryOut(snapshot(0), () -> true).unreadBytes()).isEqualTo(30);
        assertThat(verifyingStore.events).as("the snapshot stays unverified").isEmpty();
    }

    @Test
    void an_unverified_snapshot_is_discarded_if_the_state_machine_cannot_restore_it() throws IOException {
        SnapshotStore.Id id = snapshot(0);
        store.fails = true;
        assertThatThrownBy(() -> restorer.restore(id))
                .hasMessageContaining("java.io.IOException (details in the member's log). Either `restore` does not")
                .hasRootCauseMessage("no such field")
                .hasMessageContaining("The next start skips this snapshot");
        assertThat(verifyingStore.events).containsExactly("dismissed");
    }

    @Test
    void a_snapshot_that_fails_to_restore_is_kept_if_it_is_verified_or_needed_for_a_restart() throws IOException {
        SnapshotStore.Id id = snapshot(0);
        store.fails = true;
        assertThatThrownBy(() -> restorer.tryOut(id, () -> false)).hasMessageContaining("The snapshot is kept");
        verifyingStore.isOnTrial = false;
        assertThatThrownBy(() -> restorer.restore(id)).hasMessageContaining("The snapshot is kept");
        assertThat(verifyingStore.events).isEmpty();
    }

    @Test
    void a_store_may_report_that_it_is_lost_but_is_refused_if_it_has_entries_at_slot_0() throws IOException {
        store.slot = DurableStateMachine.LOST;
        assertThat(execution.open()).isEqualTo(DurableStateMachine.LOST);
        executeLog(execution);
        store.slot = 0;
        assertThatThrownBy(execution(store, OWN)::open).hasMessageContaining("it reports slot 0");
    }
}
