package dev.multipaxos.runtime.replication.peer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.runtime.replication.journal.JournalMetadata;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.BootstrapConfig.InitialMember;
import dev.multipaxos.wire.BootstrapConfigCodec;
import dev.multipaxos.wire.peer.ControlMessage;
import dev.multipaxos.wire.peer.HelloCodec;
import dev.multipaxos.wire.stored.PeerStorageRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests random bootstrap schedules. Member lists are changed and later changed back, and node 1 has two data
 * directories. Node 1 must never vote from both directories in the same cluster (see decision 32 in {@code
 * docs/decisions}).
 */
@Tag("slow")
class BootstrapSchedulesTest {
    private static final int SCHEDULES = 3_000;
    private static final int STEPS = 120;

    /** The durable state of a data directory, and the node that runs on that directory. */
    private static final class Disk {
        private final int node;
        private final long storageId;
        private JournalMetadata journalMetadata = new JournalMetadata();
        private BootstrapConfig list;
        private int boots;
        private NodeIdentity identity;
        private Handshake handshake;
        private BootstrapBarrier wait;

        Disk(int node, long storageId, BootstrapConfig list) {
            this.node = node;
            this.storageId = storageId;
            start(list);
        }

        final void start(BootstrapConfig told) {
            list = told;
            boots++;
            identity = NodeIdentity.of(node, told, BootstrapConfigCodec.encode(told), storageId, boots, boots);
            handshake = Handshakes.of(identity);
            journalMetadata.pinned().forEach(handshake::pinned);
            wait = new BootstrapBarrier(identity, founder -> {}, journalMetadata.isConfirmed(), 1, 0);
        }

        /**
         * Performs a handshake with another node. The other node durably records this disk's storage id, and then
         * acknowledges the id.
         */
        void handshakeWith(Disk other) {
            var verdict = other.handshake.judge(0, "there", HelloCodec.encode(identity.hello(other.node, 0, 0, 0)));
            if (verdict.refusal() != null) {
                return;
            }
            PeerStorageRecord news = other.handshake.recordToPersist(node);
            if (news != null) {
                other.journalMetadata.note(news);
                other.handshake.pinned(news);
            }
            if (wait.agrees(other.node, new ControlMessage.PinReply(storageId))) {
                journalMetadata.note(wait.record());
                wait.confirmed();
            }
        }
    }

    private static BootstrapConfig list(int founders, int port) {
        List<InitialMember> members = IntStream.rangeClosed(1, founders)
                .mapToObj(node -> new InitialMember(node, "db" + node + ":" + port))
                .toList();
        int majority = founders / 2 + 1;
        return new BootstrapConfig(1, 1_024, 1 << 20, 4 << 20, "majority", majority, majority, members);
    }

    /** {@return whether node 1 can vote from both of its data directories in the same cluster} */
    private static boolean goesWrong(long seed, boolean forgets) {
        SplittableRandom random = new SplittableRandom(seed);
        int founders = 2 + random.nextInt(4);
        List<BootstrapConfig> lists = List.of(list(founders, 7_000), list(founders, 7_100));
        List<Disk> disks = new ArrayList<>();
        disks.add(new Disk(1, 99, lists.get(0)));
        for (int node = 1; node <= founders; node++) {
            disks.add(new Disk(node, node, lists.get(0)));
        }
        for (int step = 0; step < STEPS; step++) {
            Disk one = disks.get(random.nextInt(disks.size()));
            Disk other = disks.get(random.nextInt(disks.size()));
            if (random.nextInt(5) > 0) {
                if (one.node != other.node) {
                    one.handshakeWith(other);
                }
            } else if (one.journalMetadata.isConfirmed()) {
                one.start(one.list);
            } else {
                if (forgets) {
                    one.journalMetadata = new JournalMetadata();
                }
                one.start(lists.get(random.nextInt(2)));
            }
        }
        Disk second = disks.get(0);
        Disk first = disks.get(1);
        return first.journalMetadata.isConfirmed()
                && second.journalMetadata.isConfirmed()
                && first.list.equals(second.list);
    }

    @Test
    @Tag("extended")
    @Tag("long")
    void two_storages_of_one_node_never_vote_in_one_cluster_however_often_member_lists_change() {
        for (long seed = 0; seed < SCHEDULES; seed++) {
            assertThat(goesWrong(seed, false)).as("seed %d", seed).isFalse();
        }
    }

    @Test
    void both_storages_could_vote_if_a_change_of_the_member_list_erased_the_peer_records() {
        assertThat(IntStream.range(0, SCHEDULES).anyMatch(seed -> goesWrong(seed, true)))
                .isTrue();
    }
}
