package dev.multipaxos.runtime.replication.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.NodeListener;
import dev.multipaxos.SnapshotTransfer;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.wire.peer.ControlMessage;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/**
 * Tests snapshot transfers with a fake clock and a fake network. Two members (the providers) have a snapshot, and a
 * third member needs it.
 */
class SnapshotTransferTest {
    private static final long SECOND = 1_000_000_000;
    private static final int RECEIVER = 3;
    private static final int PART = 1_000;
    private static final long RATE = 1L << 30;

    private record SentMessage(int from, int to, ControlMessage controlMessage) {}

    /** The fake node of one member. It records calls and routes messages through the test. */
    private final class Host implements TransferContext {
        final int node;
        final List<Boolean> wanted = new ArrayList<>();
        final List<SnapshotStore.Id> toInstall = new ArrayList<>();
        final List<String> listenerEvents = new ArrayList<>();

        Host(int node) {
            this.node = node;
        }

        @Override
        public boolean isReachable(int member) {
            return true;
        }

        @Override
        public void sendMessage(int to, ControlMessage controlMessage) {
            post(new SentMessage(node, to, controlMessage));
        }

        @Override
        public boolean sendBulk(int to, ControlMessage.SnapshotChunk chunk) {
            if (bulkIsFull) {
                return false;
            }
            post(new SentMessage(node, to, chunk));
            return true;
        }

        @Override
        public void takeSnapshot(boolean again) {
            wanted.add(again);
        }

        @Override
        public void install(SnapshotStore.Id id) {
            toInstall.add(id);
        }

        @Override
        public void notifyListener(Consumer<NodeListener> event) {
            event.accept(new NodeListener() {
                @Override
                public void snapshotTransferStarted(SnapshotTransfer transfer) {
                    listenerEvents.add("started " + transfer.from());
                }

                @Override
                public void snapshotTransferProgress(SnapshotTransfer transfer) {
                    listenerEvents.add(transfer.tenths() + " tenths");
                }

                @Override
                public void snapshotTransferEnded(SnapshotTransfer transfer, boolean whole) {
                    listenerEvents.add("ended " + transfer.from() + (whole ? " whole" : ""));
                }
            });
        }
    }

    private final ArrayDeque<SentMessage> post = new ArrayDeque<>();
    private final List<SentMessage> delivered = new ArrayList<>();
    private Predicate<SentMessage> lost = sentMessage -> false;
    private boolean bulkIsFull;
    private long now = 100 * SECOND;
    private long executed;

    private final SnapshotsInMemory[] stores = {
        new SnapshotsInMemory(), new SnapshotsInMemory(), new SnapshotsInMemory(), new SnapshotsInMemory()
    };
    private final Host[] hosts = {new Host(0), new Host(1), new Host(2), new Host(3)};
    private final @Nullable SnapshotSender[] senders = {null, sender(1, RATE), sender(2, RATE), sender(3, RATE)};
    private final SnapshotReceiver receiver =
            new SnapshotReceiver(RECEIVER, 1, stores[RECEIVER], PART, () -> executed, hosts[RECEIVER], now);

    private SnapshotSender sender(int node, long rate) {
        return new SnapshotSender(node, 1, stores[node], new Throttle(rate, now), rate, PART, hosts[node]);
    }

    private void post(SentMessage sentMessage) {
        if (!lost.test(sentMessage)) {
            post.add(sentMessage);
        }
    }

    private static byte[] content(long seed, int bytes) {
        byte[] content = new byte[bytes];
        new SplittableRandom(seed).nextBytes(content);
        return content;
    }

    /** Simulates a catch-up request to a member whose journal no longer has the requested slots. */
    private void requestLog(int member) {
        SnapshotSender sender = senders[member];
        if (sender != null) {
            sender.onMissing(RECEIVER, executed + 1);
        }
        settle();
    }

    /** Delivers messages and runs all members until no message is pending. */
    private void settle() {
        do {
            for (SentMessage sentMessage = post.poll(); sentMessage != null; sentMessage = post.poll()) {
                delivered.add(sentMessage);
                deliver(sentMessage);
            }
            for (SnapshotSender sender : senders) {
                if (sender != null) {
                    sender.step(now);
                }
            }
            receiver.step(now);
        } while (!post.isEmpty());
    }

    private void deliver(SentMessage sentMessage) {
        SnapshotSender sender = senders[sentMessage.to()];
        if (sentMessage.controlMessage() instanceof ControlMessage.SnapshotOffer offer) {
            receiver.onOffer(sentMessage.from(), offer, executed + 1, false, now);
        } else if (sentMessage.controlMessage() instanceof ControlMessage.SnapshotChunk chunk) {
            receiver.onChunk(sentMessage.from(), chunk, now);
        } else if (sentMessage.controlMessage() instanceof ControlMessage.SnapshotGone gone) {
            receiver.onGone(sentMessage.from(), gone, now);
        } else if (sentMessage.controlMessage() instanceof ControlMessage.SnapshotRequest request && sender != null) {
            sender.onRequest(sentMessage.from(), request, now);
        }
    }

    private void pass(long nanos) {
        now += nanos;
        settle();
    }

    /** Advances the time and sends a catch-up request to both providers every second. */
    private void passAsking(int seconds) {
        for (int i = 0; i < seconds; i++) {
            pass(SECOND);
            requestLog(1);
            requestLog(2);
        }
    }

    private List<SnapshotStore.Id> installed() {
        return hosts[RECEIVER].toInstall;
    }

    private long bytesFrom(int member) {
        return delivered.stream()
                .filter(sentMessage -> sentMessage.from() == member)
                .mapToLong(sentMessage -> sentMessage.controlMessage() instanceof ControlMessage.SnapshotChunk chunk
                        ? chunk.bytes().length()
                        : 0)
                .sum();
    }

    @Test
    void a_snapshot_of_any_size_arrives_unchanged() {
        for (int bytes : new int[] {0, 1, PART - 1, PART, PART + 1, 25_400}) {
            SnapshotStore.Id id = stores[1].put(executed + 50, content(bytes, bytes));
            pass(0); // Let the receiver notice that execution has advanced.
            pass(2 * SECOND);
            requestLog(1);

            assertThat(installed()).endsWith(id);
            assertThat(stores[RECEIVER].contents.get(id)).isEqualTo(stores[1].contents.get(id));
            executed = id.slot();
            receiver.installed(id.slot());
        }
        assertThat(hosts[RECEIVER].listenerEvents)
                .containsSubsequence("started 1", "1 tenths", "5 tenths", "9 tenths", "ended 1 whole");
        assertThat(hosts[1].listenerEvents).containsSubsequence("started 1", "1 tenths", "9 tenths", "ended 1 whole");
        assertThat(bytesFrom(1)).as("each byte is sent once").isEqualTo(3 * PART + 1 + 25_400);
    }

    @Test
    void an_interrupted_transfer_resumes_at_its_offset() {
        SnapshotStore.Id id = stores[1].put(50, content(1, 12_345));
        int[] parts = {0};
        // Every second part is lost.
        lost = sentMessage ->
                sentMessage.controlMessage() instanceof ControlMessage.SnapshotChunk && ++parts[0] % 2 == 0;
        pass(2 * SECOND);
        requestLog(1);
        for (int i = 0; i < 60 && installed().isEmpty(); i++) {
            senders[1] = sender(1, RATE); // The provider also restarts every second.
            pass(SECOND);
        }
        assertThat(installed()).containsExactly(id);
        assertThat(stores[RECEIVER].contents.get(id)).isEqualTo(stores[1].contents.get(id));
        assertThat(hosts[RECEIVER].listenerEvents).containsOnlyOnce("started 1");
    }

    @Test
    void a_transfer_resumes_from_another_provider_with_the_same_snapshot_if_the_first_dies() {
        SnapshotStore.Id id = stores[1].put(50, content(1, 20_000));
        stores[2].put(50, content(1, 20_000));
        int[] parts = {0};
        lost = sentMessage -> sentMessage.from() == 1
                && sentMessage.controlMessage() instanceof ControlMessage.SnapshotChunk
                && ++parts[0] > 5;
        pass(2 * SECOND);
        requestLog(1);
        assertThat(bytesFrom(1)).isEqualTo(5 * PART);
        requestLog(2);
        for (int i = 0; i < 12; i++) {
            pass(SECOND);
        }
        assertThat(installed()).containsExactly(id);
        assertThat(bytesFrom(2)).as("only the remaining bytes are sent").isEqualTo(15 * PART);
    }

    @Test
    void a_transfer_starts_from_scratch_if_the_new_provider_has_a_different_snapshot() {
        stores[1].put(50, content(1, 20_000));
        SnapshotStore.Id other = stores[2].put(50, content(2, 20_000));
        int[] parts = {0};
        lost = sentMessage -> sentMessage.from() == 1
                && sentMessage.controlMessage() instanceof ControlMessage.SnapshotChunk
                && ++parts[0] > 5;
        pass(2 * SECOND);
        requestLog(1);
        passAsking(15);
        assertThat(installed()).containsExactly(other);
        assertThat(bytesFrom(2)).isEqualTo(20_000);
        assertThat(stores[RECEIVER].openWriters).isZero();
    }

    @Test
    void a_corrupt_snapshot_is_reported_and_fetched_from_another_member() {
        stores[1].put(50, content(1, 20_000));
        stores[1].damaged = true;
        SnapshotStore.Id sound = stores[2].put(50, content(1, 20_000));
        pass(2 * SECOND);
        requestLog(1);
        assertThat(hosts[1].wanted).as("the provider takes a new snapshot").containsExactly(true);
        requestLog(1);
        assertThat(hosts[1].wanted)
                .as("the provider keeps requesting a replacement")
                .isNotEmpty()
                .doesNotContain(false);
        passAsking(3);
        assertThat(installed()).containsExactly(sound);
        assertThat(stores[1].openReaders).isZero();
    }

    @Test
    void a_snapshot_that_fails_its_checksum_is_dropped_and_not_fetched_again() {
        stores[1].put(50, content(1, 20_000));
        SnapshotStore.Id sound = stores[2].put(60, content(1, 20_000));
        pass(2 * SECOND);
        byte[] rotten = stores[1].contents.values().iterator().next();
        rotten[10_000]++;
        requestLog(1);
        assertThat(installed()).isEmpty();
        assertThat(stores[RECEIVER].contents).isEmpty();
        passAsking(3);
        assertThat(installed()).containsExactly(sound);
        assertThat(bytesFrom(1)).isEqualTo(20_000);
    }

    @Test
    void a_snapshot_corrupted_in_transit_is_fetched_again_later_if_no_other_is_offered() {
        SnapshotStore.Id only = stores[1].put(50, content(1, 20_000));
        pass(2 * SECOND);
        byte[] bytes = stores[1].contents.values().iterator().next();
        bytes[10_000]++;
        requestLog(1);
        bytes[10_000]--;
        passAsking(30);
        assertThat(installed()).isEmpty();
        passAsking((int) (SnapshotReceiver.AVOIDED_NANOS / SECOND));
        assertThat(installed()).containsExactly(only);
    }

    @Test
    void a_transfer_restarts_with_a_newer_snapshot_if_the_original_snapshot_was_deleted() {
        SnapshotStore.Id old = stores[1].put(50, content(1, 20_000));
        bulkIsFull = true;
        pass(2 * SECOND);
        requestLog(1);
        stores[1].forget(old);
        SnapshotStore.Id next = stores[1].put(70, content(2, 5_000));
        senders[1] = sender(1, RATE);
        bulkIsFull = false;
        passAsking(5);
        assertThat(installed()).containsExactly(next);
    }

    /**
     * The receiver has fetched slots after the snapshot, but then asks again for slot 9, which the snapshot covers.
     * Such a request occurs when a member fetches slots that its disk has lost.
     */
    @Test
    void a_deleted_snapshot_is_not_offered_again_to_its_earlier_receiver() {
        SnapshotStore.Id old = stores[1].put(50, content(1, 20_000));
        SnapshotSender sender = sender(1, RATE);
        sender.onMissing(RECEIVER, 9);
        sender.onRequest(RECEIVER, new ControlMessage.SnapshotRequest(TransferJob.named(old), 0, PART), now);
        sender.onServed(RECEIVER, 60, now);
        stores[1].forget(old);
        SnapshotStore.Id next = stores[1].put(70, content(2, 20_000));
        post.clear();
        sender.onMissing(RECEIVER, 9);
        assertThat(post)
                .containsExactly(
                        new SentMessage(1, RECEIVER, new ControlMessage.SnapshotOffer(TransferJob.named(next))));
    }

    @Test
    void a_receiver_is_offered_the_snapshot_that_is_being_transferred_even_if_a_newer_one_exists() {
        SnapshotStore.Id id = stores[1].put(50, content(1, 20_000));
        bulkIsFull = true;
        pass(2 * SECOND);
        requestLog(1);
        stores[1].put(70, content(2, 20_000));
        passAsking(3);
        bulkIsFull = false;
        passAsking(1);
        assertThat(installed()).containsExactly(id);
    }

    @Test
    void no_snapshot_is_fetched_while_execution_advances_or_after_the_receiver_has_caught_up() {
        stores[1].put(50, content(1, 20_000));
        for (int i = 0; i < 20; i++) {
            executed++; // Another member serves the log.
            pass(SECOND / 2);
            requestLog(1);
        }
        assertThat(bytesFrom(1)).isZero();

        bulkIsFull = true;
        pass(2 * SECOND);
        requestLog(1);
        assertThat(receiver.view()).hasSize(1);
        executed = 50;
        pass(SECOND);
        assertThat(receiver.view()).isEmpty();
        assertThat(stores[RECEIVER].openWriters).isZero();
        requestLog(1);
        assertThat(receiver.view())
                .as("the snapshot does not cover the next slot")
                .isEmpty();
    }

    @Test
    void a_fetch_onto_a_full_disk_is_retried_later() {
        SnapshotStore.Id id = stores[1].put(50, content(1, 20_000));
        stores[RECEIVER].full = true;
        passAsking(4);
        assertThat(receiver.view()).isEmpty();
        assertThat(bytesFrom(1)).isZero();
        stores[RECEIVER].full = false;
        requestLog(1);
        assertThat(receiver.view()).as("the retry is delayed").isEmpty();
        passAsking(20);
        assertThat(installed()).containsExactly(id);
    }

    @Test
    void all_receivers_share_one_rate_limit() {
        long rate = 100_000;
        stores[1].put(50, content(1, 10_000_000));
        senders[1] = sender(1, rate);
        long begun = now;
        pass(2 * SECOND);
        requestLog(1);
        ControlMessage.SnapshotId name = receiverName();
        for (int i = 0; i < 1_000; i++) {
            SnapshotSender sender = senders[1];
            if (sender != null) {
                for (int ahead = 0; ahead < 4; ahead++) { // A second receiver requests parts continuously.
                    sender.onRequest(2, new ControlMessage.SnapshotRequest(name, (i * 4L + ahead) * PART, PART), now);
                }
            }
            pass(SECOND / 100);
        }
        double seconds = (now - begun) / (double) SECOND;
        assertThat(bytesFrom(1)).isBetween((long) (rate * (seconds - 3)), (long) (rate * (seconds + 1)));
        long toFirst = delivered.stream()
                .filter(sentMessage -> sentMessage.to() == RECEIVER
                        && sentMessage.controlMessage() instanceof ControlMessage.SnapshotChunk)
                .count();
        long toSecond = delivered.stream()
                .filter(sentMessage ->
                        sentMessage.to() == 2 && sentMessage.controlMessage() instanceof ControlMessage.SnapshotChunk)
                .count();
        assertThat(toFirst).isBetween(toSecond * 9 / 10, toSecond * 11 / 10);
    }

    private ControlMessage.SnapshotId receiverName() {
        return delivered.stream()
                .map(SentMessage::controlMessage)
                .filter(ControlMessage.SnapshotOffer.class::isInstance)
                .map(offer -> ((ControlMessage.SnapshotOffer) offer).id())
                .findFirst()
                .orElseThrow();
    }

    @Test
    void the_log_after_a_snapshot_is_kept_until_the_receiver_has_fetched_that_log_or_timed_out() {
        SnapshotSender sender = sender(1, RATE);
        senders[1] = sender;
        SnapshotStore.Id id = stores[1].put(50, content(1, 20_000));
        assertThat(sender.lowestNeeded(0)).isEqualTo(Long.MAX_VALUE);
        pass(2 * SECOND);
        requestLog(1);
        assertThat(installed()).containsExactly(id);
        assertThat(sender.lowestNeeded(0)).isEqualTo(51);

        for (int i = 0; i < 20; i++) { // The restore takes a long time.
            pass(5 * SECOND);
        }
        assertThat(sender.lowestNeeded(0)).isEqualTo(51);
        executed = 50;
        receiver.installed(50);
        sender.onServed(RECEIVER, 51, now);
        assertThat(sender.lowestNeeded(0)).isEqualTo(51);
        sender.onServed(RECEIVER, 80, now);
        assertThat(sender.lowestNeeded(0)).isEqualTo(80);
        assertThat(sender.lowestNeeded(80)).isEqualTo(80);
        assertThat(sender.lowestNeeded(81))
                .as("a receiver below the lowest retained slot is ignored")
                .isEqualTo(Long.MAX_VALUE);
        assertThat(stores[1].openReaders).isZero();

        pass(SnapshotSender.SILENT_NANOS_MAX - 1);
        assertThat(sender.lowestNeeded(0)).isEqualTo(80);
        pass(1);
        assertThat(sender.lowestNeeded(0)).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void a_transfer_ends_when_its_receiver_catches_up_from_the_log_instead() {
        SnapshotSender sender = sender(1, RATE);
        senders[1] = sender;
        SnapshotStore.Id id = stores[1].put(50, content(1, 20_000));
        lost = sentMessage ->
                sentMessage.controlMessage() instanceof ControlMessage.SnapshotChunk chunk && chunk.offset() > 0;
        pass(2 * SECOND);
        requestLog(1);
        assertThat(sender.view()).hasSize(1);

        executed = id.slot(); // The slots came from another member.
        sender.onServed(RECEIVER, 51, now);
        assertThat(sender.view()).isEmpty();
        assertThat(stores[1].openReaders).isZero();
        assertThat(hosts[1].listenerEvents).endsWith("ended 1");
        for (int i = 0; i < 10; i++) {
            pass(10 * SECOND);
            sender.onServed(RECEIVER, 80 + i, now);
        }
        assertThat(hosts[1].listenerEvents).containsOnlyOnce("ended 1");
    }

    @Test
    void a_member_without_a_recent_enough_snapshot_takes_one() {
        requestLog(1);
        assertThat(hosts[1].wanted).containsExactly(false);
        stores[1].put(50, content(1, 10));
        executed = 60;
        requestLog(1);
        assertThat(hosts[1].wanted).containsExactly(false, false);
        assertThat(delivered).isEmpty();
    }

    @Test
    void parts_with_the_wrong_sender_offset_or_snapshot_are_ignored() {
        SnapshotStore.Id id = stores[1].put(50, content(1, 5_000));
        bulkIsFull = true;
        pass(2 * SECOND);
        requestLog(1);
        ControlMessage.SnapshotId name = receiverName();
        Bytes part = Bytes.wrap(new byte[PART]);
        receiver.onChunk(2, new ControlMessage.SnapshotChunk(name, 0, part), now);
        receiver.onChunk(1, new ControlMessage.SnapshotChunk(name, PART, part), now);
        receiver.onChunk(
                1, new ControlMessage.SnapshotChunk(new ControlMessage.SnapshotId(50, 5_000, 1), 0, part), now);
        assertThat(receiver.view().get(0).bytes()).isZero();
        bulkIsFull = false;
        pass(SECOND);
        assertThat(installed()).containsExactly(id);
    }
}
