package dev.multipaxos.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Codec;
import dev.multipaxos.Limits;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosException.StorageRefused;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.BootstrapConfig.InitialMember;
import dev.multipaxos.wire.BootstrapConfigCodec;
import dev.multipaxos.wire.stored.PeerStorageRecord;
import dev.multipaxos.wire.stored.RecordCodec;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that a node's bootstrap configuration (initial members, quorums and limits) can be corrected until the node
 * has voted for the first time, and never afterwards ({@code docs/decisions/0032}).
 */
@Timeout(120)
class BootstrapCorrectionTest {

    private final LocalNetwork network = new LocalNetwork(1);
    private final Map<Integer, MemoryStorage> disks = new HashMap<>();
    private final List<PaxosNode<Long, Long>> running = new ArrayList<>();
    private Limits limits = Limits.defaults();

    @AfterEach
    void closeAll() {
        running.forEach(PaxosNode::close);
        running.clear();
    }

    /** Returns members 1 to {@code count}, where each member's port is {@code port} plus the member's id. */
    private static Membership members(int count, int port) {
        return Membership.of(IntStream.rangeClosed(1, count)
                .mapToObj(id -> id + "=db" + id + ":" + (port + id))
                .toArray(String[]::new));
    }

    private PaxosNode<Long, Long> start(int id, Membership founders) {
        return start(id, founders, disks.computeIfAbsent(id, none -> new MemoryStorage()));
    }

    private PaxosNode<Long, Long> start(int id, Membership founders, DurableStorage storage) {
        PaxosNode<Long, Long> node = PaxosNode.builder(new Counter(), Codec.int64(), Codec.int64())
                .member(id, founders)
                .storage(storage)
                .transport(network.transport(id))
                .limits(limits)
                .start();
        running.add(node);
        return node;
    }

    private static void assertServes(PaxosNode<Long, Long> node, long sum) {
        assertThat(node.propose(1L, Cluster.LONG).join()).isEqualTo(sum);
    }

    private static void awaitMissingFounders(PaxosNode<Long, Long> node, Integer... founders) {
        Cluster.await(() -> node.status().membership().awaitedFounders().equals(List.of(founders)));
    }

    @Test
    void a_wrong_address_is_corrected_on_the_same_storages() {
        Membership wrong = members(3, 7_100);
        PaxosNode<Long, Long> one = start(1, wrong);
        start(2, wrong);
        start(3, members(3, 7_000));
        awaitMissingFounders(one, 3);
        long storage = one.status().storage().id();
        closeAll();

        PaxosNode<Long, Long> corrected = start(1, members(3, 7_000));
        start(2, members(3, 7_000));
        assertServes(start(3, members(3, 7_000)), 1);
        assertThat(corrected.status().storage().id()).isEqualTo(storage);
    }

    @Test
    void the_number_of_members_the_quorums_and_the_limits_are_corrected_too() {
        PaxosNode<Long, Long> one = start(1, members(3, 7_000));
        start(2, members(3, 7_000));
        awaitMissingFounders(one, 3);
        closeAll();

        limits = Limits.defaults().withAlpha(64).withValueBytes(2 << 20);
        Membership five = members(5, 7_000).withQuorums(4, 2);
        PaxosNode<Long, Long> corrected = start(1, five);
        for (int id = 2; id <= 4; id++) {
            start(id, five);
        }
        assertServes(start(5, five), 1);
        assertThat(corrected.status().membership().members())
                .as("the membership that the node uses and writes to snapshots")
                .containsExactly(1, 2, 3, 4, 5);
    }

    @Test
    void the_bootstrap_configuration_cannot_change_after_the_storage_has_voted(@TempDir Path place) {
        assertServes(start(1, members(1, 7_000), FileStorage.at(place)), 1);
        closeAll();

        limits = Limits.defaults().withValueBytes(3 << 20);
        assertThatThrownBy(() -> start(1, members(2, 7_000), FileStorage.at(place)))
                .isInstanceOf(PaxosException.StartFailed.class)
                .hasMessageContaining("Limits.valueBytes 1048576 at bootstrap, 3145728 now; "
                        + "member 2 none at bootstrap, db2:7002 now. ")
                .hasMessageContaining("Start the node with the original configuration");

        limits = Limits.defaults();
        assertServes(start(1, members(1, 7_000), FileStorage.at(place)), 2);
    }

    /** Follows the advice in the error message. An application may reuse one storage object for all attempts. */
    @Test
    void after_a_rejected_start_the_same_storage_object_opens_with_the_original_configuration(@TempDir Path place) {
        FileStorage storage = FileStorage.at(place);
        assertServes(start(1, members(1, 7_000), storage), 1);
        closeAll();

        assertThatThrownBy(() -> start(1, members(2, 7_000), storage))
                .hasMessageContaining("Start the node with the original configuration");
        assertServes(start(1, members(1, 7_000), storage), 2);
    }

    /**
     * The stored configuration has host names in mixed case, as an earlier library version wrote them. Nodes 1 and 2
     * are serving. Node 3 has connected to both, but stopped before it was allowed to vote. Node 3 is then started with
     * another configuration, and finally with the original one.
     */
    @Test
    void a_member_can_revert_to_a_configuration_that_an_earlier_version_stored() throws Exception {
        Membership originalSpelling = Membership.of("1=Db1:7001", "2=Db2:7002", "3=Db3:7003");
        List<InitialMember> founders = originalSpelling.members().stream()
                .map(member -> new InitialMember(member.id(), member.address()))
                .toList();
        BootstrapConfig asWritten = new BootstrapConfig(
                1, limits.alpha(), limits.valueBytes(), limits.frameBytes(), "majority", 2, 2, founders);
        for (int id = 1; id <= 3; id++) {
            MemoryStorage disk = new MemoryStorage();
            disk.open(id, BootstrapConfigCodec.encode(asWritten));
            disk.close();
            disks.put(id, disk);
        }
        PaxosNode<Long, Long> one = start(1, originalSpelling);
        PaxosNode<Long, Long> three = start(3, originalSpelling);
        awaitMissingFounders(one, 2);
        awaitMissingFounders(three, 2);
        three.close();
        PaxosNode<Long, Long> two = start(2, originalSpelling);
        awaitMissingFounders(one);
        awaitMissingFounders(two, 3);
        one.close();
        three = start(3, originalSpelling);
        awaitMissingFounders(two);
        awaitMissingFounders(three, 1);
        three.close();
        assertServes(start(1, originalSpelling), 1);

        PaxosNode<Long, Long> away = start(3, members(3, 7_000));
        awaitMissingFounders(away, 1, 2);
        away.close();
        PaxosNode<Long, Long> back = start(3, originalSpelling);
        awaitMissingFounders(back);
        assertServes(back, 2);
    }

    /**
     * A storage id identifies a node's disk. Node 1 is allowed to vote, because a majority of the other nodes have
     * durably recorded its storage id. Those nodes then switch to another member list and back. If the switch made them
     * forget that id, a second node 1 with a different disk could vote too.
     */
    @Test
    @Tag("slow")
    void a_member_that_reverts_to_a_member_list_remembers_the_storage_ids_recorded_under_that_list() {
        for (int count : new int[] {3, 5}) {
            Membership list = members(count, 7_000);
            PaxosNode<Long, Long> one = start(1, list);
            int needed = (count - 1) / 2 + 1;
            for (int id = 2; id <= 1 + needed; id++) { // The others run one at a time, so none is allowed to vote.
                PaxosNode<Long, Long> other = start(id, list);
                int last = id;
                Cluster.await(() -> !one.status().membership().awaitedFounders().contains(last)
                        && !other.status().membership().awaitedFounders().contains(1));
                other.close();
            }
            Cluster.await(() -> one.status().membership().awaitedFounders().isEmpty());
            closeAll();

            for (int id = 2; id <= count; id++) {
                start(id, members(count, 7_100)).close();
                start(id, list).close();
            }
            // With five members, nodes 3 to 5 suffice to let a second node 1 vote.
            for (int id = 3; id <= count; id++) {
                start(id, list);
            }
            if (count == 3) {
                start(2, list);
            }
            PaxosNode<Long, Long> twin = start(1, list, new MemoryStorage());
            Cluster.await(() -> twin.status().failure() != null);
            assertThat(twin.status().failure()).isInstanceOf(StorageRefused.class);
            closeAll();
            disks.clear();
        }
    }

    /**
     * A storage id identifies a node's disk. Earlier library versions record a peer's storage id, but do not record
     * which cluster the peer belongs to.
     */
    @Test
    void a_storage_id_recorded_by_an_earlier_version_is_kept_after_a_correction_is_reverted() throws Exception {
        Membership list = members(3, 7_000);
        MemoryStorage disk = new MemoryStorage();
        disks.put(1, disk);
        start(1, list).close();
        disk.open(1, disk.foundingRecord());
        Bytes pinned = RecordCodec.encode(new PeerStorageRecord(2, 0xb2, 1, 0, 0, 0, null));
        disk.append(1, RecordCodec.PINNED, 0, 0, 0, 0, pinned, Bytes.EMPTY);
        disk.sync();
        disk.close();

        start(1, members(3, 7_100)).close();
        start(1, members(3, 7_200)).close();
        start(1, list);
        PaxosNode<Long, Long> twin = start(2, list);
        Cluster.await(() -> twin.status().failure() != null);
        assertThat(twin.status().failure())
                .isInstanceOf(StorageRefused.class)
                .hasMessageContaining("known here by storage id b2");
    }

    /**
     * The data directory was written by an earlier version of the library (commit a9db4e1). The directory holds 120
     * commands, a snapshot that covers some of them, and the pinned storage ids of two peers.
     */
    @Test
    void a_directory_of_an_earlier_version_opens_with_its_snapshot_and_the_storage_ids_of_its_peers(@TempDir Path place)
            throws Exception {
        Path stored = Path.of(Objects.requireNonNull(getClass().getResource("/earlier-version/node-1"))
                .toURI());
        try (Stream<Path> files = Files.list(stored)) {
            for (Path file : files.toList()) {
                Files.copy(file, place.resolve(file.getFileName()));
            }
        }
        Membership list = Membership.of("1=localhost:7401", "2=localhost:7402", "3=localhost:7403");
        assertThatThrownBy(() -> start(1, members(3, 7_000), FileStorage.at(place)))
                .hasMessageContaining("member 1 127.0.0.1:7401 at bootstrap, db1:7001 now");

        PaxosNode<Long, Long> one = start(1, list, FileStorage.at(place));
        assertThat(one.status().snapshot().slot()).isEqualTo(107);
        assertThat(one.status().membership().awaitedFounders()).isEmpty();
        assertThat(one.status().log().executedSlot()).isEqualTo(107);
        PaxosNode<Long, Long> forgetful = start(2, list);
        Cluster.await(() -> forgetful.status().failure() != null);
        assertThat(forgetful.status().failure()).isInstanceOf(StorageRefused.class);
    }

    /** A storage id identifies a node's disk. Each member records the storage ids of its peers. */
    @Test
    void a_storage_id_recorded_under_a_wrong_member_list_is_ignored_under_the_corrected_list() {
        Membership wrong = members(3, 7_100);
        PaxosNode<Long, Long> one = start(1, wrong);
        start(2, wrong, new MemoryStorage()); // A different machine has that address.
        awaitMissingFounders(one, 3);
        closeAll();

        start(1, members(3, 7_000));
        start(2, members(3, 7_000));
        assertServes(start(3, members(3, 7_000)), 1);
    }

    @Test
    void different_spellings_of_one_member_list_are_equivalent_for_peers_and_storages() {
        Membership names = Membership.of("1=localhost:7001", "2=LOCALHOST:7002", "3=Db3.example:07003");
        Membership numbers = Membership.of("1=[::1]:7001", " 2 = 127.0.0.1:7002 ", "3=db3.example:7003");
        start(1, names);
        start(2, numbers);
        assertServes(start(3, names), 1);
        closeAll();

        start(1, numbers);
        start(2, numbers);
        assertServes(start(3, numbers), 2);
    }

    @Test
    void the_address_of_a_single_member_may_change() {
        assertServes(start(1, Membership.of("1=db1:7001")), 1);
        closeAll();
        assertServes(start(1, Membership.of("1=elsewhere:7009")), 2);
    }
}
