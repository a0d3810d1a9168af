package dev.multipaxos.runtime.host.catalog;

import dev.multipaxos.core.Quorums;
import dev.multipaxos.core.Register;
import dev.multipaxos.runtime.cluster.membership.HostedReplicas;
import dev.multipaxos.wire.catalog.CatalogCommand;
import dev.multipaxos.wire.catalog.GroupEntry;
import dev.multipaxos.wire.catalog.HostEntry;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntPredicate;

/**
 * Reads from the catalog what the replacement of a host must know. Thread-safe.
 *
 * @param submit submits a command to the catalog
 */
public record CatalogReplicas(Catalog catalog, Consumer<CatalogCommand> submit) implements HostedReplicas {

    /** A removed host can never connect again, so it must remain a member while a group needs its vote or its data. */
    @Override
    public String whyNeeded(int host, IntPredicate isReachable) {
        List<GroupEntry> stuck = catalog.groups().stream()
                .filter(group -> !group.ending())
                .filter(group -> needs(group.hosts(), host, isReachable)
                        || needs(group.change().formerHosts(), host, isReachable))
                .toList();
        return stuck.isEmpty()
                ? ""
                : "groups " + Catalog.names(stuck)
                        + " have no reachable majority without host " + host
                        + ". Start their hosts with the original directories. If those are lost, delete the groups"
                        + " with forceRemove";
    }

    private static boolean needs(List<Integer> hosts, int host, IntPredicate isReachable) {
        return hosts.contains(host)
                && hosts.stream().filter(isReachable::test).count()
                        < Quorums.majority(hosts.size()).phase1();
    }

    /** Once a host is removed, the members forget its address, and nothing else tells who has replaced it. */
    @Override
    public boolean recordSuccessor(int host, int successor) {
        boolean isRecorded = catalog.hosts().stream()
                .filter(one -> one.successor() == host || (one.id() == host && one.successor() != successor))
                .allMatch(one -> catalog.placedOn(one.id()).isEmpty());
        if (!isRecorded) {
            submit.accept(new CatalogCommand.Replace(host, successor));
        }
        return isRecorded;
    }

    @Override
    public boolean isAnnounced(int host) {
        return catalog.host(host) != null;
    }

    @Override
    public List<Integer> beingReplaced(Register register) {
        return catalog.hosts().stream()
                .filter(host -> register.isRemoved(host.id()) && (!host.retired() || catalog.leaving(host.id()) > 0))
                .map(HostEntry::id)
                .toList();
    }
}
