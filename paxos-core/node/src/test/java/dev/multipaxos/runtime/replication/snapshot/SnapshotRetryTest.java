package dev.multipaxos.runtime.replication.snapshot;

import static dev.multipaxos.runtime.replication.snapshot.SnapshotRetry.PAUSE_NANOS_MIN;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.NodeListener;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.wire.peer.ControlMessage;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** Tests how a failed read of a snapshot is retried. */
class SnapshotRetryTest {

    /** Records the snapshots to install. */
    private static final class Installing implements TransferContext {
        final List<SnapshotStore.Id> installed = new ArrayList<>();

        @Override
        public boolean isReachable(int member) {
            return true;
        }

        @Override
        public void sendMessage(int to, ControlMessage controlMessage) {
            throw new IllegalStateException("unexpected control message");
        }

        @Override
        public boolean sendBulk(int to, ControlMessage.SnapshotChunk chunk) {
            throw new IllegalStateException("unexpected snapshot chunk");
        }

        @Override
        public void takeSnapshot(boolean again) {
            throw new IllegalStateException("unexpected snapshot request");
        }

        @Override
        public void install(SnapshotStore.Id id) {
            installed.add(id);
        }

        @Override
        public void notifyListener(Consumer<NodeListener> event) {
            throw new IllegalStateException("unexpected listener event");
        }
    }

    private final SnapshotsInMemory store = new SnapshotsInMemory();
    private final Installing host = new Installing();
    private long executed;
    private final SnapshotRetry retry = new SnapshotRetry(1, 1, store, () -> executed, host, 0);

    @Test
    void the_store_is_checked_only_once_after_startup_if_no_snapshot_was_unreadable() {
        assertThat(retry.dueNanos()).isEqualTo(PAUSE_NANOS_MIN);
        retry.step(PAUSE_NANOS_MIN - 1);
        assertThat(store.attempts).isZero();
        retry.step(PAUSE_NANOS_MIN);
        assertThat(store.attempts).isEqualTo(1);
        assertThat(retry.dueNanos()).isEqualTo(Long.MAX_VALUE);
    }

    /** Adds a snapshot whose read has failed. If {@code still} is true, further reads fail too. */
    private void unread(long slot, boolean still) {
        store.put(slot, new byte[100]);
        store.unread.add(slot);
        if (still) {
            store.unreadable.add(slot);
        }
    }

    @Test
    void an_unreadable_snapshot_is_retried_with_backoff_and_installed_once_it_can_be_read() {
        unread(20, true);
        List<Long> pauses = new ArrayList<>();
        long now = 0;
        for (int i = 0; i < 8; i++) {
            pauses.add((retry.dueNanos() - now) / PAUSE_NANOS_MIN);
            now = retry.dueNanos();
            retry.step(now);
        }
        assertThat(pauses).containsExactly(1L, 2L, 4L, 8L, 16L, 32L, 64L, 64L);
        assertThat(host.installed).isEmpty();

        store.unreadable.clear();
        retry.step(retry.dueNanos());
        retry.step(retry.dueNanos());
        assertThat(host.installed).extracting(SnapshotStore.Id::slot).containsExactly(20L);
        assertThat(retry.dueNanos()).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void a_snapshot_is_not_restored_if_its_slots_were_executed_in_the_meantime() {
        unread(20, false);
        executed = 20;
        retry.step(retry.dueNanos());
        assertThat(host.installed).isEmpty();
    }

    @Test
    void a_snapshot_that_fails_again_during_the_restore_is_retried_later() {
        unread(20, false);
        retry.step(retry.dueNanos());
        assertThat(host.installed).hasSize(1);
        retry.step(retry.dueNanos()); // No other snapshot is waiting for a retry.
        assertThat(retry.dueNanos()).isEqualTo(Long.MAX_VALUE);

        long now = 5 * PAUSE_NANOS_MIN;
        unread(20, false);
        retry.begin(now);
        assertThat(retry.dueNanos()).isEqualTo(now + 2 * PAUSE_NANOS_MIN);
        retry.begin(now + 1);
        assertThat(retry.dueNanos()).as("a retry is already scheduled").isEqualTo(now + 2 * PAUSE_NANOS_MIN);
        retry.step(retry.dueNanos());
        assertThat(host.installed).hasSize(2);
    }

    @Test
    void the_newest_snapshot_is_still_retried_after_an_older_one_became_readable() {
        unread(10, false);
        unread(20, true);
        retry.step(retry.dueNanos());
        assertThat(host.installed).extracting(SnapshotStore.Id::slot).containsExactly(10L);
        executed = 10; // After a successful restore, begin() is not called.
        assertThat(retry.dueNanos()).isLessThan(Long.MAX_VALUE);

        retry.step(retry.dueNanos());
        store.unreadable.clear();
        assertThat(retry.dueNanos()).isLessThan(Long.MAX_VALUE);
        retry.step(retry.dueNanos());
        assertThat(host.installed).extracting(SnapshotStore.Id::slot).containsExactly(10L, 20L);
    }

    @Test
    void the_backoff_resets_once_the_snapshot_is_restored() {
        unread(20, false);
        retry.step(PAUSE_NANOS_MIN);
        assertThat(retry.dueNanos()).isEqualTo(3 * PAUSE_NANOS_MIN);
        executed = 20;
        retry.step(retry.dueNanos());
        retry.begin(10 * PAUSE_NANOS_MIN);
        assertThat(retry.dueNanos()).isEqualTo(11 * PAUSE_NANOS_MIN);
    }
}
