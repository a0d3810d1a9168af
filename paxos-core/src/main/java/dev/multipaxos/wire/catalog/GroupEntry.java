package dev.multipaxos.wire.catalog;

import dev.multipaxos.core.Quorums;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The catalog's entry for a group.
 *
 * @param id the group id, which is never reused
 * @param type the name of the group's type
 * @param name the group's name
 * @param founders the hosts on which the group was created, ascending
 * @param placements the group's replicas, oldest first
 * @param preferred the preferred leader's host; 0 if there is no preference
 * @param ending whether the group is being removed; if so, {@code placements} lists only the replicas that may still be
 *     running
 */
public record GroupEntry(
        int id,
        String type,
        String name,
        List<Integer> founders,
        List<Placement> placements,
        int preferred,
        boolean ending) {

    /**
     * One assignment of a group's replica to a host.
     *
     * @param member the member id, computed as host id + 10,000 × moves. Here, moves is the number of times that the
     *     group has been moved, including the move that created this placement. Member ids are never reused, but with
     *     this formula a group can return to an earlier host under a new member id
     * @param number the number that identifies the placement in the host's data directory; it is unique on that host
     * @param leaving whether another placement is replacing this one
     */
    public record Placement(int member, int number, boolean leaving) {

        private static final int IDS = HostEntry.ID_MAX + 1;

        /** The maximum number of times that a group can be moved. */
        public static final int MOVES_MAX = Integer.MAX_VALUE / IDS - 1;

        /** {@return the host of a member} */
        public static int hostOf(int member) {
            return member % IDS;
        }

        public int host() {
            return hostOf(member);
        }

        /** {@return how many times the group had been moved when this placement was created} */
        public int moves() {
            return member / IDS;
        }
    }

    public GroupEntry {
        founders = List.copyOf(founders);
        placements = List.copyOf(placements);
    }

    /** {@return the newest placement on a host; null if there is none} */
    public @Nullable Placement on(int host) {
        for (int i = placements.size() - 1; i >= 0; i--) {
            if (placements.get(i).host() == host) {
                return placements.get(i);
            }
        }
        return null;
    }

    /** {@return the most recently created placement} */
    public Placement newest() {
        return placements.get(placements.size() - 1);
    }

    public boolean isMoving() {
        return !ending && placements.size() > founders.size();
    }

    /** {@return the placements that are not being replaced} */
    public List<Placement> staying() {
        return placements.stream().filter(placement -> !placement.leaving()).toList();
    }

    /** {@return the hosts of the placements that are not being replaced, in ascending order} */
    public List<Integer> hosts() {
        if (!ending && newest().moves() == 0) {
            return founders;
        }
        return staying().stream().map(Placement::host).sorted().toList();
    }

    /** {@return the group's quorum sizes} */
    public Quorums quorums() {
        return Quorums.majority(founders.size());
    }

    public GroupEntry with(List<Placement> others) {
        return new GroupEntry(id, type, name, founders, others, preferred, ending);
    }

    /**
     * {@return a copy in which the group is moving from one host to another} The placement on the new host has the
     * given number.
     */
    public GroupEntry moved(int from, int to, int number) {
        List<Placement> all = new ArrayList<>(placements);
        all.replaceAll(one -> one.host() == from ? new Placement(one.member(), one.number(), true) : one);
        all.add(new Placement(to + Placement.IDS * (newest().moves() + 1), number, false));
        return with(all).preferring(preferred == from ? to : preferred);
    }

    public GroupEntry preferring(int host) {
        return new GroupEntry(id, type, name, founders, placements, host, ending);
    }

    public GroupEntry asEnding() {
        return new GroupEntry(id, type, name, founders, placements, preferred, true);
    }
}
