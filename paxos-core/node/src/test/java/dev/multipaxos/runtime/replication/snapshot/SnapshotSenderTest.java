package dev.multipaxos.runtime.replication.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.wire.peer.ControlMessage;
import org.junit.jupiter.api.Test;

/** Tests how a member that has a snapshot responds to a member that needs a snapshot. */
class SnapshotSenderTest {
    private static final long NOW = 100_000_000_000L;
    private static final int PART = 1_000;

    private final SnapshotsInMemory store = new SnapshotsInMemory();
    private final SnapshotStore.Id id = store.put(50, new byte[20_000]);
    private final RecordingTransferContext host = new RecordingTransferContext();
    private SnapshotSender sender = sender(1L << 30);

    private SnapshotSender sender(long rate) {
        return new SnapshotSender(1, 1, store, new Throttle(rate, NOW), rate, 1 << 20, host);
    }

    private void request(SnapshotStore.Id of, long offset, int bytes) {
        sender.onRequest(3, new ControlMessage.SnapshotRequest(TransferJob.named(of), offset, bytes), NOW);
        sender.step(NOW);
    }

    @Test
    void a_snapshot_that_covers_the_missing_slot_is_offered_and_no_newer_one_is_offered_during_the_transfer() {
        sender.onMissing(3, 50);
        request(id, 0, PART);
        store.put(70, new byte[10]);
        sender.onMissing(3, 50);
        ControlMessage offer = new ControlMessage.SnapshotOffer(TransferJob.named(id));
        assertThat(host.controlMessages).containsExactly(offer, offer);
        assertThat(host.wanted).isEmpty();
    }

    @Test
    void a_snapshot_that_was_taken_for_a_witness_is_offered_once_without_another_request() {
        sender.onWanted(3, 60, true);
        sender.onWanted(4, 80, true);
        sender.onWanted(5, 60, false);
        assertThat(host.controlMessages).isEmpty();
        assertThat(sender.isAwaited()).isTrue();

        SnapshotStore.Id taken = store.put(70, new byte[10]);
        sender.onTaken(taken);
        sender.onTaken(store.put(90, new byte[10]));

        assertThat(host.controlMessages).containsExactly(new ControlMessage.SnapshotOffer(TransferJob.named(taken)));
        assertThat(sender.isAwaited()).isFalse();
    }

    @Test
    void the_sender_reports_a_corrupt_snapshot_as_gone_and_keeps_asking_its_node_for_a_new_one() {
        store.damaged = true;
        request(id, 15_000, PART);
        assertThat(host.controlMessages).containsExactly(new ControlMessage.SnapshotGone(TransferJob.named(id)));
        sender.onMissing(3, 9);
        assertThat(host.wanted).containsExactly(true, true);
    }

    @Test
    void a_snapshot_is_released_when_its_receiver_requests_another_or_times_out() {
        request(id, 0, PART);
        sender.onServed(3, 50, NOW);
        assertThat(sender.view())
                .as("the receiver still needs a slot of the snapshot")
                .hasSize(1);

        request(store.put(70, new byte[20_000]), 0, PART);
        assertThat(store.openReaders).isOne();
        sender.step(NOW + SnapshotSender.SILENT_NANOS_MAX);
        assertThat(store.openReaders).isZero();
        assertThat(host.listenerEvents).containsExactly("started 50", "given up 50", "started 70", "given up 70");
    }

    @Test
    void a_part_that_the_transport_rejected_is_sent_after_a_delay() {
        host.isFull = true;
        request(id, 0, PART);
        host.isFull = false;
        long due = sender.dueNanos(NOW);
        assertThat(due).isGreaterThan(NOW);
        sender.step(due - 1);
        assertThat(host.sent).isEmpty();
        sender.step(due);
        assertThat(host.sent).hasSize(1);
    }

    @Test
    void a_low_rate_limit_reduces_the_part_size() {
        sender = sender(16_000);
        request(id, 0, 20_000);
        assertThat(host.sent.get(0).bytes().length()).isEqualTo(2_000);
    }

    @Test
    void the_listener_is_notified_once_per_tenth_of_the_transfer() {
        for (int offset = 0; offset < 20_000; offset += PART) {
            request(id, offset, PART);
        }
        assertThat(host.tenths).containsExactly(1, 2, 3, 4, 5, 6, 7, 8, 9);
    }
}
