package dev.multipaxos.testkit.sim;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.NodeStatus;
import dev.multipaxos.wire.BootstrapConfig;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Grows an {@link AutomaticCluster} from one member to three, trims its log, and checks it after a remedy. */
final class GrownSimulation {
    static final Duration LONG = Duration.ofMinutes(10);
    static final List<String> ADDRESSES = List.of("m0:1", "m1:1", "m2:1");

    private GrownSimulation() {}

    /** Checks that the processes are the members, and that each has the count after one more increment. */
    static void assertWhole(AutomaticCluster cluster, List<AutomaticProcess> all, long before) {
        cluster.awaitWhole(all);
        long count = cluster.await(all.get(0).increment());
        assertThat(count).isEqualTo(before + 1);
        cluster.await(
                "all replicas are equal",
                LONG,
                () -> all.stream()
                        .map(AutomaticProcess::counter)
                        .allMatch(counter -> counter != null && counter.sum == count));
    }

    static List<AutomaticProcess> grow(AutomaticCluster cluster) {
        AutomaticProcess alone = cluster.bootstrap(false).get(0);
        cluster.stopLoad();
        List<AutomaticProcess> all = new ArrayList<>();
        all.add(cluster.restart(alone, alone.config.listing(ADDRESSES)));
        for (String address : ADDRESSES.subList(1, 3)) {
            all.add(cluster.start(alone.config.listing(ADDRESSES).at(address).wiped()));
        }
        cluster.awaitWhole(all);
        cluster.await("each process has a replica", LONG, () -> all.stream().allMatch(one -> one.counter() != null));
        trimJournal(cluster, all.get(0));
        return all;
    }

    /** Writes until a process has deleted the segments that it has now. */
    static void trimJournal(AutomaticCluster cluster, AutomaticProcess process) {
        SimulatedDisk disk = process.config.disk();
        List<String> segments =
                disk.list().stream().filter(name -> name.startsWith("journal-")).toList();
        assertThat(segments).isNotEmpty();
        cluster.await("the journal is trimmed", LONG, () -> {
            CompletableFuture<?> unused = process.increment();
            return segments.stream().noneMatch(disk.list()::contains);
        });
    }

    static void work(AutomaticCluster cluster, AutomaticProcess caller) {
        cluster.await(caller.increment());
        cluster.pass(Duration.ofSeconds(5));
    }

    static Duration lagOfLogTime(AutomaticCluster cluster, AutomaticProcess caller) {
        work(cluster, caller);
        cluster.await(caller.increment());
        NodeStatus status = caller.status();
        if (status.group() == BootstrapConfig.CATALOG) {
            var group = requireNonNull(caller.host().calls().find(AutomaticProcess.COUNTERS, AutomaticProcess.GROUP));
            status = requireNonNull(group.running()).node().status();
        }
        return Duration.between(status.log().time(), Instant.ofEpochMilli(cluster.network.currentTimeMillis()));
    }
}
