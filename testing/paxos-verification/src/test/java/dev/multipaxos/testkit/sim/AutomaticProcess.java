package dev.multipaxos.testkit.sim;

import static java.util.Objects.requireNonNull;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.GroupType;
import dev.multipaxos.Limits;
import dev.multipaxos.Timing;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.runtime.host.HostedGroup;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A {@link DiscoveredProcess} that runs a counter. */
final class AutomaticProcess extends DiscoveredProcess<Long, Long> {
    static final GroupType<Counter, Long, Long> COUNTERS =
            GroupType.of("counter", name -> new Counter(), Codec.int64(), Codec.int64());
    static final String GROUP = "counter";
    static final Duration DEADLINE = Duration.ofSeconds(10);

    private static final Limits LIMITS = Limits.defaults().withAlpha(16).withRing(64);

    /** What an operator configures. */
    record Config(String address, List<String> list, String zone, SimulatedDisk disk, boolean allowsBootstrap) {
        Config at(String other) {
            return new Config(other, list, zone, disk, allowsBootstrap);
        }

        Config listing(List<String> other) {
            return new Config(address, other, zone, disk, allowsBootstrap);
        }

        Config inZone(String other) {
            return new Config(address, list, other, disk, allowsBootstrap);
        }

        Config on(SimulatedDisk other) {
            return new Config(address, list, zone, other, allowsBootstrap);
        }

        /** {@return a copy with another address, which also replaces the old address in the list} */
        Config renamed(String other) {
            return at(other)
                    .listing(list.stream()
                            .map(each -> each.equals(address) ? other : each)
                            .toList());
        }

        Config withoutBootstrap() {
            return new Config(address, list, zone, disk, false);
        }

        Config wiped() {
            return on(new SimulatedDisk("disk"));
        }
    }

    AutomaticProcess(
            Config config,
            String bind,
            boolean isHost,
            boolean forgetsRefusal,
            Timing timing,
            AddressNetwork network,
            SplittableRandom random) {
        super(
                config,
                bind,
                new Application<>(COUNTERS, isHost ? null : new Counter(), LIMITS, timing),
                forgetsRefusal,
                network,
                random);
    }

    private Counter nodeCounter() {
        return (Counter) requireNonNull(application.machine());
    }

    /** {@return why the node, or the host's replica of the group, has stopped; null if it has not} */
    @Nullable
    Throwable replicaFailure() {
        HostedGroup<Counter, Long, Long> group = isHost ? host().calls().find(COUNTERS, GROUP) : null;
        return group == null ? refusal() : group.failure();
    }

    /** {@return the state machine of the node, or of the host's replica; null if that replica is not running} */
    @Nullable
    Counter counter() {
        if (!isHost) {
            return nodeCounter();
        }
        HostedGroup<Counter, Long, Long> group = host().calls().find(COUNTERS, GROUP);
        HostedGroup.Open<Counter, Long, Long> open = group == null ? null : group.running();
        return open == null ? null : open.machine();
    }

    CompletableFuture<Long> increment() {
        return !isHost
                ? node().propose(1L, DEADLINE)
                : host().calls()
                        .whenOpen(
                                COUNTERS,
                                GROUP,
                                DEADLINE,
                                (open, left) -> open.node().propose(1L, left));
    }

    /** Makes a linearizable read of a node's state, or of a host's catalog. */
    CompletableFuture<?> read() {
        return !isHost
                ? node().read(Consistency.LINEARIZABLE, () -> true, DEADLINE)
                : host().calls().liveStores();
    }

    /** Reads a node's counter under the leader's lease. */
    CompletableFuture<Long> readUnderLease() {
        return node().read(Consistency.LEASE, () -> nodeCounter().sum, DEADLINE);
    }
}
