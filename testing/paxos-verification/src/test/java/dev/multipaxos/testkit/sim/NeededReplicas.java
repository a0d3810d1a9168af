package dev.multipaxos.testkit.sim;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.core.Register;
import dev.multipaxos.runtime.host.HostedGroup;
import dev.multipaxos.runtime.host.catalog.Catalog;
import dev.multipaxos.wire.catalog.GroupEntry;
import dev.multipaxos.wire.catalog.GroupEntry.Placement;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BinaryOperator;

/**
 * Checks two invariants. The catalog (the metadata group) never tells a host to delete a replica that the replica's
 * group still needs. A witness (a member without a state machine) never leads a group. The check runs every two
 * simulated milliseconds.
 */
final class NeededReplicas {

    private static final long INTERVAL_NANOS = 2_000_000;
    private static final BinaryOperator<Register> LATER =
            BinaryOperator.maxBy(Comparator.comparingLong(Register::version).thenComparing(Register::isSettled));

    private final SteppedHosts world;
    private final Map<Integer, Register> latest = new HashMap<>();
    private final Set<List<Object>> rebuilt = new HashSet<>();

    NeededReplicas(SteppedHosts world) {
        this.world = world;
        check();
    }

    /** Exempts the replicas on a host, because the test asks that host to delete and rebuild its replica. */
    void allowRebuild(String name, int host) {
        rebuilt.add(List.of(name, host));
    }

    /** {@return the latest membership that any member of the group has reached} */
    Register register(String name) {
        return requireNonNull(
                latest.get(requireNonNull(world.catalog().group(name)).id()));
    }

    private void check() {
        world.later(INTERVAL_NANOS, this::check);
        for (SteppedHost host : world.up()) {
            for (HostedGroup<?, ?, ?> group : host.runtime().groups()) {
                HostedGroup.Open<?, ?, ?> open = group.running();
                if (open != null) {
                    latest.merge(group.entry().id(), open.node().replica().register(), LATER);
                    if (open.node().replica().isLeader()) {
                        assertThat(world.witnesses)
                                .as("a witness leads %s", group.entry())
                                .doesNotContain(host.id);
                    }
                }
            }
        }
        if (!world.up().isEmpty()) {
            Catalog catalog = world.catalog();
            latest.forEach((id, register) -> {
                GroupEntry entry = catalog.group(id);
                if (entry != null && !entry.ending()) {
                    register.members().nodes().forEach(member -> check(entry, register, member));
                    if (register.former() != null) {
                        register.former().nodes().forEach(member -> check(entry, register, member));
                    }
                }
            });
        }
    }

    private void check(GroupEntry entry, Register register, int member) {
        int host = Placement.hostOf(member);
        Placement kept = entry.on(host);
        // After a crash, the catalogs of the running hosts may not list a new member yet.
        boolean isListed = new Placement(member, 0, false).moves() <= entry.moves();
        if (isListed && (kept == null || kept.member() != member) && !rebuilt.contains(List.of(entry.name(), host))) {
            throw new AssertionError("member " + member + " is deleted by " + entry + ", but needed by " + register);
        }
    }
}
