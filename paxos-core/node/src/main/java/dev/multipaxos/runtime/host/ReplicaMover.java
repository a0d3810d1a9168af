package dev.multipaxos.runtime.host;

import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Input;
import dev.multipaxos.core.Register;
import dev.multipaxos.core.Replica;
import dev.multipaxos.core.Value;
import dev.multipaxos.core.Voter;
import dev.multipaxos.runtime.host.catalog.Catalog;
import dev.multipaxos.wire.catalog.CatalogCommand;
import dev.multipaxos.wire.catalog.GroupEntry;
import dev.multipaxos.wire.catalog.GroupEntry.Placement;
import dev.multipaxos.wire.catalog.HostEntry;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Changes a group's membership to match the catalog, which lists the group's placements. The group's current leader
 * makes the change, and needs no state of its own to do so. The catalog gives each requested change a higher number
 * than the last, and the group's log records that number with the change. A leader with an outdated catalog therefore
 * sees that the log already has a later change, and does not undo it.
 */
final class ReplicaMover {

    private ReplicaMover() {}

    /**
     * {@return what the leader has to report to the catalog; null if there is nothing} The report is either
     * {@code Moved} (the move is complete) or {@code Dropped} (see {@link #dropped}). Both make the hosts delete
     * replicas, so the leader sends them only when the group's log shows that those replicas are no longer needed.
     */
    static @Nullable CatalogCommand report(GroupEntry entry, Register register) {
        if (register.isSettled() && lastChange(register) == entry.change().number()) {
            return new CatalogCommand.Moved(entry.id(), entry.change().number());
        }
        Placement dropped = dropped(entry, register);
        return dropped == null || lastChange(register) > entry.change().number()
                ? null // If the log is ahead, the local catalog is outdated.
                : new CatalogCommand.Dropped(entry.id(), dropped.member());
    }

    /**
     * {@return a placement that the catalog wants to keep, but whose member the group has already removed; null if
     * there is none} This happens if a move is cancelled too late.
     */
    private static @Nullable Placement dropped(GroupEntry entry, Register register) {
        return entry.staying().stream()
                .filter(one -> register.isRemoved(one.member()))
                .findFirst()
                .orElse(null);
    }

    private static long lastChange(Register register) {
        List<Register.Change> changes = register.changes();
        return changes.isEmpty() ? 0 : changes.get(changes.size() - 1).id();
    }

    /**
     * {@return the change that the leader should request, or null if no change is needed} The result is also null if a
     * new member has not contacted the leader yet, or cannot participate.
     */
    static Input.@Nullable Change next(Catalog catalog, Peers peers, GroupEntry entry, Replica replica) {
        Register register = replica.register();
        if (!register.isSettled()
                || lastChange(register) >= entry.change().number()
                || dropped(entry, register) != null) {
            return null;
        }
        List<Voter> voters = new ArrayList<>();
        List<Integer> unable = new ArrayList<>();
        for (Placement one : entry.staying()) {
            HostEntry known = catalog.host(one.host());
            boolean isEligible = one.host() == Placement.hostOf(replica.self())
                    ? peers.canLead()
                    : peers.get(one.host()).isReachable()
                            && peers.get(one.host()).lastStatus().canLead();
            boolean isNew = !register.isMember(one.member());
            if (known == null || (isNew && (!isEligible || replica.storage(one.member()) == 0))) {
                return null;
            }
            voters.add(new Voter(one.member(), known.storageId()));
            if (!isEligible) {
                unable.add(one.member());
            }
        }
        Configuration members = new Configuration(entry.quorums(), voters);
        return new Input.Change(new Value.Reconfigure(entry.change().number(), register.version(), members), unable);
    }
}
