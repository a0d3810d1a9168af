package dev.multipaxos.wire;

import dev.multipaxos.core.Quorums;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What the catalog says of a group.
 *
 * @param id its id, which never returns
 * @param type the name of its type
 * @param name its name
 * @param founders the hosts on which it was created, ascending
 * @param placements where it runs, the eldest first
 * @param preferred the host that shall lead; 0 if any may
 * @param ending whether it is being removed; then the placements are those that may still run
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
     * One stay of a group on a host.
     *
     * @param member its id in the group: that of the host, plus 10,000 for each move of the group up to the one that
     *     made it. So a group can come back to a host, though the id of a member never returns
     * @param number under which the storage of that host keeps it; no other stay there has the same
     * @param leaving whether another one is to take its place
     */
    public record Placement(int member, int number, boolean leaving) {

        private static final int IDS = HostEntry.ID_MAX + 1;

        /** A group can be moved so often. */
        public static final int MOVES_MAX = Integer.MAX_VALUE / IDS - 1;

        /** {@return the host of a member} */
        public static int hostOf(int member) {
            return member % IDS;
        }

        public int host() {
            return hostOf(member);
        }

        /** {@return how often the group had been moved when this was made} */
        public int moves() {
            return member / IDS;
        }
    }

    public GroupEntry {
        founders = List.copyOf(founders);
        placements = List.copyOf(placements);
    }

    /** {@return what a host runs of it; null if nothing} */
    public @Nullable Placement on(int host) {
        for (int i = placements.size() - 1; i >= 0; i--) {
            if (placements.get(i).host() == host) {
                return placements.get(i);
            }
        }
        return null;
    }

    /** {@return the placement that was made last} */
    public Placement newest() {
        return placements.get(placements.size() - 1);
    }

    public boolean isMoving() {
        return !ending && placements.size() > founders.size();
    }

    /** {@return the placements that are to stay} */
    public List<Placement> staying() {
        return placements.stream().filter(placement -> !placement.leaving()).toList();
    }

    /** {@return the hosts of those, ascending} */
    public List<Integer> hosts() {
        if (!ending && newest().moves() == 0) {
            return founders;
        }
        return staying().stream().map(Placement::host).sorted().toList();
    }

    /** {@return how many members decide} */
    public Quorums quorums() {
        return Quorums.majority(founders.size());
    }

    public GroupEntry with(List<Placement> others) {
        return new GroupEntry(id, type, name, founders, others, preferred, ending);
    }

    /** {@return the same, on its way from one host to another, where it has a new number} */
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
