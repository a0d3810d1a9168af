package dev.multipaxos.runtime.replication.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.wire.peer.ControlMessage;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/**
 * Checks the retry delays and the use of resources when reading, fetching or repairing a snapshot fails hundreds of
 * times.
 */
class SnapshotBackoffTest {

    private static final Logger LOG = (Logger) LoggerFactory.getLogger(Snapshots.class.getPackageName());
    private static final int FAILURES = 200;
    private static final long SECOND = 1_000_000_000;
    private static final int PART = 1_000;

    private final SnapshotsInMemory store = new SnapshotsInMemory();
    private final SnapshotsInMemory remote = new SnapshotsInMemory();
    private final RecordingTransferContext host = new RecordingTransferContext();
    private long now = -3_600 * SECOND; // The clock may be negative.
    private long executed;
    private final SnapshotReceiver receiver =
            new SnapshotReceiver(3, 1, store, PART, () -> executed, host, now - SECOND);

    /** Silences the log, because each failure would otherwise log a stack trace. */
    @BeforeAll
    static void silenceLog() {
        LOG.setLevel(Level.ERROR);
    }

    @AfterAll
    static void restoreLog() {
        LOG.setLevel(null);
    }

    /** {@return 1, 2, 4 and so on, up to a maximum} */
    private static int factor(int failures, int max) {
        return (int) Math.min(Math.pow(2, failures), max);
    }

    private ControlMessage.SnapshotId offer(long slot, int parts) {
        SnapshotStore.Id id = remote.put(slot, new byte[parts * PART]);
        receiver.onOffer(1, new ControlMessage.SnapshotOffer(TransferJob.named(id)), slot, false, now);
        return TransferJob.named(id);
    }

    private void sendPart(ControlMessage.SnapshotId id, int part) {
        receiver.onChunk(1, new ControlMessage.SnapshotChunk(id, (long) part * PART, Bytes.wrap(new byte[PART])), now);
    }

    @Test
    void the_backoff_for_an_unreadable_snapshot_is_capped_at_64_seconds_and_resets_after_a_restore() {
        SnapshotRetry retry = new SnapshotRetry(1, 1, store, () -> executed, host, now);
        store.put(20, new byte[100]);
        store.unread.add(20L);
        store.unreadable.add(20L);

        for (int failures = 0; failures < FAILURES; failures++) {
            assertThat(retry.dueNanos() - now).isEqualTo(factor(failures, 64) * SECOND);
            now = retry.dueNanos();
            retry.step(now);
        }

        store.unreadable.clear();
        retry.step(retry.dueNanos());
        assertThat(host.toInstall).hasSize(1);
        executed = 20;
        now = retry.dueNanos();
        retry.step(now);
        retry.begin(now);
        assertThat(retry.dueNanos() - now).isEqualTo(SECOND);
    }

    @Test
    void the_backoff_for_a_fetch_onto_a_full_disk_is_capped_at_320_seconds_and_resets_on_success() {
        for (long slot : new long[] {50, 60}) {
            for (int failures = 0; failures < FAILURES; failures++) {
                store.full = true;
                offer(slot, 1);
                store.full = false;
                now += factor(failures, 64) * 5L * SECOND - 1;
                offer(slot, 1);
                assertThat(receiver.view()).as("after %d failures", failures).isEmpty();
                now++;
            }

            sendPart(offer(slot, 1), 0);

            assertThat(host.toInstall).extracting(SnapshotStore.Id::slot).endsWith(slot);
            receiver.installed(slot);
        }
    }

    @Test
    void the_backoff_for_a_lost_part_is_capped_at_8_seconds_and_resets_when_a_part_arrives() {
        ControlMessage.SnapshotId id = offer(50, 3);

        for (int failures = 0; failures < FAILURES; failures++) {
            assertThat(receiver.dueNanos() - now).isEqualTo(factor(failures, 8) * SECOND);
            now = receiver.dueNanos();
            receiver.step(now);
        }

        assertThat(host.controlMessages).hasSize(1 + FAILURES);
        sendPart(id, 0);
        assertThat(receiver.dueNanos() - now).isEqualTo(SECOND);
    }

    @Test
    void after_hundreds_of_abandoned_fetches_no_writer_is_open_and_the_window_is_still_eight_parts() {
        for (int slot = 1; slot <= FAILURES; slot++) {
            host.controlMessages.clear();
            ControlMessage.SnapshotId id = offer(slot, 20);
            for (int part = 0; part < 5; part++) {
                sendPart(id, part);
            }
            assertThat(host.controlMessages).hasSize(5 + 8);
            assertThat(store.openWriters).isOne();

            receiver.onGone(1, new ControlMessage.SnapshotGone(id), now);

            assertThat(store.openWriters).isZero();
        }
    }

    @Test
    void abandoned_transfers_leave_no_reader_open_and_a_full_transport_is_retried_at_a_steady_rate() {
        SnapshotSender sender = new SnapshotSender(1, 1, store, new Throttle(1 << 30, now), 1 << 30, 1 << 20, host);
        ControlMessage.SnapshotId id = TransferJob.named(store.put(50, new byte[20 * PART]));

        for (int transfer = 0; transfer < FAILURES; transfer++) {
            host.isFull = true;
            sender.onRequest(3, new ControlMessage.SnapshotRequest(id, 0, PART), now);
            for (int failures = 0; failures < transfer; failures++) {
                sender.step(now);
                assertThat(sender.dueNanos(now) - now).isBetween(1L, SECOND / 10);
                now = sender.dueNanos(now);
            }
            host.isFull = false;
            sender.step(now);
            assertThat(host.sent).hasSize(transfer + 1);

            now += SnapshotSender.SILENT_NANOS_MAX;
            sender.step(now);

            assertThat(store.openReaders).isZero();
        }
    }

    @Test
    void the_backoff_for_a_failed_repair_is_capped_at_3200_sweeps_and_resets_on_success() throws Exception {
        InitialSnapshotState damaged = new InitialSnapshotState(Snapshots.View.NONE, 0, 0, 0, 7, 0);
        SnapshottingNode node = new SnapshottingNode(store, SnapshottingNode.RETENTION, damaged);
        node.executeUpTo(7);

        failRepairs(node, FAILURES);
        node.sweep();
        assertThat(node.taken).containsExactly(7L);

        node.taken.clear();
        node.executeUpTo(8);
        node.snapshots().onSnapshotDamaged(7);
        failRepairs(node, 1);
        node.sweep();
        assertThat(node.taken).containsExactly(8L);
    }

    private void failRepairs(SnapshottingNode node, int count) throws Exception {
        for (int failures = 0; failures < count; failures++) {
            store.full = true;
            node.sweep();
            store.full = false;
            for (int sweeps = 50 * factor(failures, 64); sweeps > 0; sweeps--) {
                node.check();
            }
            node.work();
            assertThat(node.taken).as("after %d failures", failures).isEmpty();
        }
    }
}
