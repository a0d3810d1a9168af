package dev.multipaxos.runtime.replication.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.SnapshotTransfer;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.wire.peer.ControlMessage;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests which parts a snapshot receiver requests, from which member (the provider), and when. */
class SnapshotReceiverTest {
    private static final long SECOND = 1_000_000_000;
    private static final int PART = 1_000;
    private static final int BYTES = 19_500;

    private final SnapshotsInMemory theirs = new SnapshotsInMemory();
    private final SnapshotStore.Id id = theirs.put(50, new byte[BYTES]);
    private final ControlMessage.SnapshotId name = TransferJob.named(id);
    private final SnapshotsInMemory store = new SnapshotsInMemory();
    private final RecordingTransferContext host = new RecordingTransferContext();
    private long executed;
    private long now = 100 * SECOND;
    private final SnapshotReceiver receiver = new SnapshotReceiver(3, 1, store, PART, () -> executed, host, 0);

    private void offer(int from, SnapshotStore.Id offered) {
        receiver.onOffer(from, new ControlMessage.SnapshotOffer(TransferJob.named(offered)), 50, false, now);
    }

    private void part(int from, long offset, byte[] bytes) {
        receiver.onChunk(from, new ControlMessage.SnapshotChunk(name, offset, Bytes.wrap(bytes)), now);
    }

    private void pass(long nanos) {
        now += nanos;
        receiver.step(now);
    }

    private ControlMessage request(long offset, int bytes) {
        return new ControlMessage.SnapshotRequest(name, offset, bytes);
    }

    /** {@return the member from which a snapshot is being fetched; 0 if no fetch is in progress} */
    private int provider() {
        return receiver.view().stream().mapToInt(SnapshotTransfer::from).sum();
    }

    @Test
    void an_offer_that_covers_the_needed_slot_is_accepted_once_execution_has_stalled_for_a_second() {
        executed = 10;
        offer(1, id);
        now += SnapshotReceiver.STALLED_NANOS - 1;
        offer(1, id);
        now++;
        offer(2, theirs.put(49, new byte[10]));
        assertThat(provider()).isZero();
        offer(1, id);
        assertThat(provider()).isOne();
    }

    @Test
    void the_request_window_grows_and_each_part_is_requested_once_up_to_the_end() {
        offer(1, id);
        List<Integer> ahead = new ArrayList<>();
        for (int parts = 0; parts < 19; parts++) {
            ahead.add(host.controlMessages.size() - parts);
            part(1, (long) parts * PART, new byte[PART]);
        }
        assertThat(ahead).startsWith(1, 2, 4, 8, 8);
        assertThat(host.controlMessages).hasSize(20).endsWith(request(19_000, 500));
        assertThat(host.tenths).containsExactly(1, 2, 3, 4, 5, 6, 7, 8, 9);
    }

    @Test
    void smaller_parts_from_the_provider_leave_no_gap() {
        offer(1, id);
        part(1, 0, new byte[300]);
        assertThat(host.controlMessages).containsExactly(request(0, PART), request(300, 300));
    }

    @Test
    void a_missing_part_is_requested_again_once_a_probe_has_overtaken_it() {
        offer(1, id);
        pass(receiver.dueNanos() - now - 1);
        assertThat(host.controlMessages).hasSize(1);
        pass(1);
        assertThat(host.controlMessages).containsExactly(request(0, PART), request(0, 1));
        part(1, 0, new byte[1]);
        assertThat(host.controlMessages).hasSize(3).endsWith(request(1, PART));
    }

    @Test
    void a_late_response_to_a_probe_does_not_shrink_the_parts() {
        offer(1, id);
        part(1, 0, new byte[1]);
        assertThat(host.controlMessages).containsExactly(request(0, PART), request(1, PART));
    }

    @Test
    void a_part_that_is_merely_slow_is_not_requested_again() {
        offer(1, id);
        pass(receiver.dueNanos() - now);
        part(1, 0, new byte[PART]);
        part(1, 0, new byte[1]);
        assertThat(host.controlMessages)
                .containsExactly(request(0, PART), request(0, 1), request(PART, PART), request(2 * PART, PART));
    }

    @Test
    void the_provider_is_notified_when_the_fetch_completes_and_then_periodically_during_the_restore() {
        offer(1, id);
        part(1, 0, new byte[BYTES]);
        assertThat(host.toInstall).containsExactly(id);
        pass(receiver.dueNanos() - now);
        assertThat(host.controlMessages).endsWith(request(BYTES, 0), request(BYTES, 0));
    }

    @Test
    void the_receiver_switches_provider_after_ten_seconds_without_a_response() {
        offer(1, id);
        offer(2, id);
        pass(SnapshotReceiver.PROVIDER_NANOS_MAX - 1);
        assertThat(provider()).isOne();
        pass(1);
        assertThat(provider()).isEqualTo(2);
    }

    @Test
    void an_unreachable_provider_is_left_once_it_has_been_silent_for_as_long_as_the_transfer_ran() {
        offer(1, id);
        pass(3 * SECOND);
        part(1, 0, new byte[PART]);
        offer(2, theirs.put(60, new byte[BYTES]));
        host.unreachable.add(1);

        pass(3 * SECOND - 1);
        assertThat(provider()).isOne();
        pass(1);
        assertThat(provider()).isEqualTo(2);
    }

    @Test
    void the_wait_doubles_if_each_provider_becomes_unreachable_while_it_sends() {
        SnapshotStore.Id other = theirs.put(60, new byte[BYTES]);
        offer(1, id);
        offer(2, other);
        host.unreachable.add(1);
        pass(SECOND);
        assertThat(provider()).isEqualTo(2);

        for (int seconds : List.of(1, 2, 4)) {
            int silent = provider();
            int next = 3 - silent;
            offer(next, next == 1 ? id : other);
            host.unreachable.remove(next);
            host.unreachable.add(silent);
            pass(seconds * SECOND - 1);
            assertThat(provider()).isEqualTo(silent);
            pass(1);
            assertThat(provider()).isEqualTo(next);
        }
    }

    @Test
    void an_unreachable_provider_is_left_only_for_a_reachable_one() {
        offer(1, id);
        offer(2, id);
        host.unreachable.addAll(List.of(1, 2));
        pass(SECOND);
        assertThat(provider()).isOne();

        offer(4, id);
        pass(0);
        assertThat(provider()).isEqualTo(4);
    }

    @Test
    void a_silent_provider_is_retried_while_there_is_no_other() {
        offer(1, id);
        pass(SnapshotReceiver.PROVIDER_NANOS_MAX);
        assertThat(host.controlMessages).containsExactly(request(0, PART), request(0, 1));
    }

    @Test
    void a_silent_provider_is_asked_again_as_soon_as_it_is_heard() {
        offer(1, id);
        for (int seconds : List.of(1, 2, 4, 1)) {
            pass(seconds * SECOND);
        }
        host.controlMessages.clear();

        offer(1, id);
        assertThat(host.controlMessages).containsExactly(request(0, 1));

        for (int offers = 0; offers < 4; offers++) {
            pass(SECOND / 5);
            offer(1, id);
        }
        assertThat(host.controlMessages)
                .as("a provider that is heard may be slow")
                .hasSize(1);
    }

    @Test
    void a_fetch_in_progress_is_not_abandoned_for_a_stale_or_obsolete_offer() {
        offer(1, theirs.put(70, new byte[BYTES]));
        offer(2, theirs.put(60, new byte[10]));
        now += 25 * SECOND;
        offer(4, id);
        executed = 50;
        pass(5 * SECOND);
        assertThat(provider()).isOne();
        assertThat(host.listenerEvents).containsExactly("started 70");
    }

    @Test
    void a_deleted_snapshot_is_fetched_from_another_provider_or_replaced_by_another_offer() {
        SnapshotStore.Id other = theirs.put(60, new byte[10]);
        offer(1, id);
        offer(2, id);
        offer(4, other);
        receiver.onGone(1, new ControlMessage.SnapshotGone(name), now);
        assertThat(provider()).isEqualTo(2);
        receiver.onGone(2, new ControlMessage.SnapshotGone(name), now);
        assertThat(provider()).isEqualTo(4);
        receiver.onGone(4, new ControlMessage.SnapshotGone(TransferJob.named(other)), now);
        assertThat(host.listenerEvents).containsExactly("started 50", "given up 50", "started 60", "given up 60");
        assertThat(store.openWriters).isZero();

        offer(1, id);
        assertThat(provider()).isOne();
    }

    @Test
    void every_provider_that_sent_a_corrupt_snapshot_is_avoided_for_a_minute() {
        byte[] wrong = new byte[BYTES];
        wrong[7] = 1;
        for (int from = 1; from <= 2; from++) {
            offer(from, id);
            part(from, 0, wrong);
        }
        now += SnapshotReceiver.AVOIDED_NANOS - 1;
        offer(1, id);
        offer(2, id);
        assertThat(provider()).isZero();
        now++;
        offer(1, id);
        assertThat(provider()).isOne();
    }

    @Test
    void the_retry_delay_after_a_full_disk_doubles() {
        store.full = true;
        offer(1, id);
        now += 5 * SECOND;
        offer(1, id);
        store.full = false;
        now += 10 * SECOND - 1;
        offer(1, id);
        assertThat(provider()).isZero();
        now++;
        offer(1, id);
        assertThat(provider()).isOne();
    }
}
