package dev.multipaxos.testkit.guide;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.testkit.LocalNetwork;
import dev.multipaxos.testkit.MemoryStorage;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs the examples of {@code docs/guide/zones.md}. */
@Timeout(120)
@Tag("slow")
class ZonesGuideTest {

    private static final List<String> THREE = List.of("local:1", "local:2", "local:3");
    private static final List<String> FIVE = List.of("local:1", "local:2", "local:3", "local:4", "local:5");

    private final LocalNetwork network = new LocalNetwork(1);
    private final List<PaxosNode<Lockers.Take, String>> nodes = new ArrayList<>();

    @AfterEach
    void closeNodes() {
        nodes.forEach(PaxosNode::close);
    }

    private PaxosNode<Lockers.Take, String> start(
            List<String> addresses, int machine, String zone, DurableStorage storage) {
        String ownAddress = "local:" + machine;
        Transport transport = network.transport(machine);
        PaxosNode<Lockers.Take, String> node = PaxosNode.builder(new Lockers(), Lockers.COMMANDS, Codec.utf8())
                .cluster("lockers", addresses, ownAddress)
                .zone(zone) // such as "east"
                .storage(storage)
                .transport(transport)
                .start();
        nodes.add(node);
        return node;
    }

    private void startWithoutZone(int machine, DurableStorage storage) {
        nodes.add(PaxosNode.builder(new Lockers(), Lockers.COMMANDS, Codec.utf8())
                .cluster("lockers", THREE, "local:" + machine)
                .storage(storage)
                .transport(network.transport(machine))
                .start());
    }

    private static PaxosNode<Void, Void> witness(
            List<String> addresses, String ownAddress, DurableStorage storage, Transport transport) {
        PaxosNode<Void, Void> witness = PaxosNode.witness()
                .cluster("lockers", addresses, ownAddress)
                .storage(storage)
                .transport(transport)
                .start();
        return witness;
    }

    /** {@return the owner of locker 7 after the given user has tried to take it} */
    private static String take(PaxosNode<Lockers.Take, String> node, String user) {
        return node.propose(new Lockers.Take(7, user, 3_600), Cluster.LONG).join();
    }

    private void awaitFirstCommands() {
        nodes.forEach(node -> take(node, "ann"));
        nodes.forEach(Cluster::awaitBootstrapped);
    }

    @Test
    void a_cluster_survives_the_loss_of_its_largest_zone_and_replaces_it() {
        List<String> zones = List.of("east", "east", "east", "north", "west");
        for (int machine = 1; machine <= 5; machine++) {
            start(FIVE, machine, zones.get(machine - 1), new MemoryStorage());
        }
        awaitFirstCommands();
        nodes.subList(0, 3).forEach(PaxosNode::close);
        PaxosNode<Lockers.Take, String> node = nodes.get(3);
        assertThat(take(node, "bob")).isEqualTo("ann");

        PaxosNode<Lockers.Take, String> south =
                start(List.of("local:4", "local:5", "local:6"), 6, "south", new MemoryStorage());
        int added = south.assignedId().join();
        assertThat(node.members()
                        .change(Set.of(1, 2, 3), Set.of(added))
                        .future()
                        .join())
                .containsExactly(4, 5, added);
        assertThat(take(south, "bob")).isEqualTo("ann");
    }

    @Test
    void a_running_cluster_gets_zones_by_a_rolling_restart() {
        List<MemoryStorage> disks = List.of(new MemoryStorage(), new MemoryStorage(), new MemoryStorage());
        for (int machine = 1; machine <= 3; machine++) {
            startWithoutZone(machine, disks.get(machine - 1));
        }
        awaitFirstCommands();
        for (int machine = 1; machine <= 3; machine++) {
            nodes.remove(0).close();
            take(start(THREE, machine, "zone-" + machine, disks.get(machine - 1)), "bob");
        }
        PaxosNode<Lockers.Take, String> node = nodes.get(0);

        node.members().withZones(true).change(Set.of(), Set.of()).future().join();
        node.members()
                .withZones(true)
                .withQuorums(3, 1)
                .change(Set.of(), Set.of())
                .future()
                .join();

        Cluster.await(() -> node.status().membership().phase2() == 1);
        assertThat(node.status().membership().zones()).hasSize(3);
        assertThat(take(node, "bob")).isEqualTo("ann");
    }

    @Test
    void two_replicas_and_a_witness_stay_available_after_one_replica_stops() {
        startWithoutZone(1, new MemoryStorage());
        startWithoutZone(2, new MemoryStorage());
        try (PaxosNode<Void, Void> witness = witness(THREE, "local:3", new MemoryStorage(), network.transport(3))) {
            awaitFirstCommands();
            Cluster.await(() -> witness.status().leader() != 0);
            Cluster.awaitBootstrapped(witness);
            nodes.get(1).close();
            assertThat(take(nodes.get(0), "bob")).isEqualTo("ann");
            Cluster.await(() -> witness.status().leader() == 1);
        }
    }
}
