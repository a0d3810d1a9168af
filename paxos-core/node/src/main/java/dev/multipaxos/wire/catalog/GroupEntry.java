package dev.multipaxos.wire.catalog;

import dev.multipaxos.core.Quorums;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A group's entry in the catalog.
 *
 * @param id the group id, which is never reused
 * @param type the name of the group's type
 * @param name the group's name
 * @param initialMembers the hosts on which the group was created, ascending. They determine the group's bootstrap
 *     configuration, but not its current size
 * @param placements the group's replicas, oldest first
 * @param preferred the preferred leader's host; 0 if there is no preference
 * @param ending whether the group is being removed; if so, {@code placements} lists only the replicas that may still be
 *     running
 * @param replicas the wanted number of replicas, {@link #UNSTATED} or {@link #PLACED}
 * @param moves how many changes of the group's hosts have been requested
 * @param change the change of the group's hosts that is in progress
 * @param seed the data that the group starts with
 * @param failure why the last requested move has failed
 */
public record GroupEntry(
        int id,
        String type,
        String name,
        List<Integer> initialMembers,
        List<Placement> placements,
        int preferred,
        boolean ending,
        int replicas,
        int moves,
        Change change,
        Seed seed,
        Failure failure) {

    /** The prefix of the group types of {@code paxos-ranges}, whose transactions span groups. */
    public static final String RANGES_TYPE_PREFIX = "ranges/";

    /**
     * Identifies the data of a group that is restored into a running cluster. An initial replica of such a group does
     * not open until an operator has uploaded that data to its host.
     *
     * @param slot the slot that the replica's log must reach. If it is the last slot of the data plus the shortest
     *     {@link dev.multipaxos.core.RestoreGap}, the hosts append a gap. Earlier versions name the last slot itself
     * @param digest distinguishes the data from other data; 0 only in {@link #NONE}
     */
    public record Seed(long slot, long digest) {
        /** The seed of a group that starts empty. */
        public static final Seed NONE = new Seed(0, 0);
    }

    /**
     * The failure of a replica that a move has created. The catalog keeps it until the next request to move the group,
     * or until the replica's host restarts.
     *
     * @param member the replica's member id; 0 only in {@link #NONE}
     */
    public record Failure(int member, String reason) {
        public static final Failure NONE = new Failure(0, "");

        public int host() {
            return Placement.hostOf(member);
        }

        public boolean exists() {
            return member != 0;
        }

        /** {@return a clause for messages} */
        public String describe() {
            return "its new replica on host " + host() + " has stopped: " + reason;
        }
    }

    /** The number of replicas that a group gets if the application specifies none. */
    public static final int REPLICAS_DEFAULT = 3;

    /** The maximum number of replicas that an application can request. */
    public static final int REPLICAS_MAX = 9;

    /**
     * The value of {@code replicas} if the wanted number is unknown. Format 1 of the catalog did not store that number.
     * The wanted number cannot be inferred from the actual number: a group may have fewer replicas than the default
     * because the application requested that size, or because there were too few hosts.
     */
    public static final int UNSTATED = 0;

    /** The value of {@code replicas} for a placed group: one whose hosts the application has named. */
    public static final int PLACED = -1;

    /**
     * A change of a group's hosts, which is also called a move. If another move is requested before the change is
     * complete, the new request amends the change. The group's log may then contain the membership that any of these
     * requests asked for.
     *
     * @param number the id of the membership change that carries out the latest request; 0 if there is no change
     * @param formerHosts the hosts before the first request, ascending
     * @param formerReplicas the value of {@code replicas} before the first request
     * @param smallest the smallest number of members that any of the requests asked for. If a group is being removed
     *     and was not moving, this is the size that the group had
     */
    public record Change(int number, List<Integer> formerHosts, int formerReplicas, int smallest) {

        public static final Change NONE = new Change(0, List.of(), 0, 0);

        public Change {
            formerHosts = List.copyOf(formerHosts);
        }
    }

    /**
     * One assignment of a group's replica to a host.
     *
     * @param member the replica's member id in the group, which is host id + 10,000 × {@link #moves()}. The formula
     *     ensures that a member id is never reused, even if the group returns to a host that it has left
     * @param number the number that identifies the placement in the host's data directory; it is unique on that host
     * @param leaving whether the placement is deleted once the change in progress is complete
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

        /** {@return how many times the group had been moved, including the move that created this placement} */
        public int moves() {
            return member / IDS;
        }
    }

    public GroupEntry {
        initialMembers = List.copyOf(initialMembers);
        placements = List.copyOf(placements);
    }

    /** Creates an entry of format 1, in which a group always has as many replicas as initial members. */
    public GroupEntry(
            int id,
            String type,
            String name,
            List<Integer> initialMembers,
            List<Placement> placements,
            int preferred,
            boolean ending) {
        this(
                id,
                type,
                name,
                initialMembers,
                placements,
                preferred,
                ending,
                initialMembers.size(),
                placements.stream().mapToInt(Placement::moves).max().orElse(0),
                impliedChange(initialMembers.size(), placements, ending),
                Seed.NONE,
                Failure.NONE);
    }

    private static Change impliedChange(int size, List<Placement> placements, boolean ending) {
        if (ending) {
            return new Change(0, List.of(), 0, size);
        }
        return placements.size() <= size
                ? Change.NONE
                : new Change(
                        placements.get(placements.size() - 1).number(),
                        hostsOf(placements.subList(0, size)),
                        size,
                        size);
    }

    private static List<Integer> hostsOf(List<Placement> some) {
        return some.stream().map(Placement::host).sorted().toList();
    }

    /**
     * {@return the hosts of a placed group, in ascending order}
     *
     * @throws IllegalArgumentException if no group can have these hosts
     */
    public static List<Integer> checkHosts(Collection<Integer> hosts) {
        if (hosts.isEmpty() || hosts.size() > REPLICAS_MAX) {
            throw new IllegalArgumentException(
                    "a group needs between 1 and " + REPLICAS_MAX + " hosts, not " + hosts.size());
        }
        List<Integer> sorted = List.copyOf(new TreeSet<>(hosts));
        if (sorted.size() < hosts.size()) {
            throw new IllegalArgumentException("the hosts " + hosts + " must all be different");
        } else if (sorted.getFirst() < 1 || sorted.getLast() > HostEntry.ID_MAX) {
            throw new IllegalArgumentException(
                    "the ids of the hosts " + hosts + " must be from 1 to " + HostEntry.ID_MAX);
        }
        return sorted;
    }

    /** {@return the entry of a new group} */
    public static GroupEntry bootstrapped(int id, String type, String name, List<Integer> hosts, int replicas) {
        List<Integer> initialMembers = hosts.stream().sorted().toList();
        List<Placement> placements = initialMembers.stream()
                .map(host -> new Placement(host, id, false))
                .toList();
        return new GroupEntry(
                id,
                type,
                name,
                initialMembers,
                placements,
                0,
                false,
                replicas,
                0,
                Change.NONE,
                Seed.NONE,
                Failure.NONE);
    }

    /** {@return a copy without the information that format 1 cannot store} */
    public GroupEntry inFirstFormat() {
        return new GroupEntry(id, type, name, initialMembers, placements, preferred, ending);
    }

    /**
     * {@return the newest placement on a host; null if there is none} The host deletes the data of the group's older
     * placements immediately.
     */
    public @Nullable Placement on(int host) {
        for (int i = placements.size() - 1; i >= 0; i--) {
            if (placements.get(i).host() == host) {
                return placements.get(i);
            }
        }
        return null;
    }

    /** {@return whether a member's host has a newer placement, and therefore no longer runs that member} */
    public boolean isReplaced(int member) {
        Placement newest = on(Placement.hostOf(member));
        return newest != null && newest.member() > member;
    }

    /** {@return the most recently created placement} */
    public Placement newest() {
        return placements.get(placements.size() - 1);
    }

    public boolean isMoving() {
        return !ending && change.number() != 0;
    }

    /** {@return the placements that remain after the change in progress} */
    public List<Placement> staying() {
        return placements.stream().filter(placement -> !placement.leaving()).toList();
    }

    /** {@return the hosts of the placements that remain after the change in progress, in ascending order} */
    public List<Integer> hosts() {
        return !ending && moves == 0 ? initialMembers : hostsOf(staying());
    }

    /** {@return the hosts that receive a new replica in the change in progress, in ascending order} */
    public List<Integer> arriving() {
        return hostsOf(
                placements.stream().skip(actual()).filter(one -> !one.leaving()).toList());
    }

    /** {@return the wanted number of replicas} */
    public int wanted() {
        return isPlaced() ? hosts().size() : replicas == UNSTATED ? REPLICAS_DEFAULT : replicas;
    }

    /** {@return whether the group moves only when it is told to} */
    public boolean isPlaced() {
        return replicas == PLACED;
    }

    /** {@return the hosts that are known to have the group's data} The destination of a move may not have it yet. */
    public List<Integer> holders() {
        return isMoving() ? change.formerHosts() : hosts();
    }

    /** {@return whether the change in progress waits for a replica that has failed} */
    public boolean awaitsFailedReplica() {
        return failure.exists() && isArriving(failure.member());
    }

    /** {@return whether the change in progress has created a member, and still wants it} */
    public boolean isArriving(int member) {
        return isMoving()
                && placements.stream().skip(actual()).anyMatch(one -> one.member() == member && !one.leaving());
    }

    /** {@return whether format 2 of the catalog cannot store this entry} */
    public boolean needsThirdFormat() {
        return isPlaced() || change.formerReplicas() == PLACED || failure.exists();
    }

    /** {@return the number of replicas after the last change that is complete} */
    public int actual() {
        return isMoving() ? change.formerHosts().size() : placements.size();
    }

    /** {@return the group's quorum sizes after the change in progress} */
    public Quorums quorums() {
        return Quorums.majority(hosts().size());
    }

    /**
     * {@return whether a group that is being removed might still have a quorum of replicas} The catalog does not know
     * which configuration is in effect, so it considers the former configuration and all requested ones.
     */
    public boolean mayHaveQuorum() {
        // A host that replaces its replica with an empty one has an old and a new placement, but runs only one of them.
        List<Integer> left = hostsOf(placements).stream().distinct().toList();
        long former = left.stream().filter(change.formerHosts()::contains).count();
        return 2 * left.size() > change.smallest()
                || 2 * former > change.formerHosts().size();
    }

    /**
     * {@return a copy in which the group is moving to the given hosts} If the group was about to leave one of these
     * hosts, that host keeps its existing placement.
     *
     * @param number the number of the change and of the new placements
     */
    public GroupEntry movingTo(List<Integer> hosts, int number) {
        return changing(hosts, 0, number);
    }

    /** {@return a copy in which one of the group's hosts replaces its replica with a new, empty one} */
    public GroupEntry rebuildingOn(int host, int number) {
        return changing(hosts(), host, number);
    }

    private GroupEntry changing(List<Integer> hosts, int rebuilding, int number) {
        List<Placement> all = new ArrayList<>();
        for (Placement one : placements) {
            boolean stays = hosts.contains(one.host()) && one.host() != rebuilding && one.equals(on(one.host()));
            all.add(new Placement(one.member(), one.number(), !stays));
        }
        for (int host : hosts) {
            if (host == rebuilding || on(host) == null) {
                all.add(new Placement(host + Placement.IDS * (moves + 1), number, false));
            }
        }
        List<Integer> before = hosts();
        int leader = preferred == 0 || hosts.contains(preferred)
                ? preferred
                : hosts.stream()
                        .filter(host -> !before.contains(host))
                        .findFirst()
                        .orElse(0);
        Change amended = isMoving()
                ? new Change(
                        number,
                        change.formerHosts(),
                        change.formerReplicas(),
                        Math.min(change.smallest(), hosts.size()))
                : new Change(number, before, replicas, hosts.size());
        return new GroupEntry(
                id, type, name, initialMembers, all, leader, ending, replicas, moves + 1, amended, seed, Failure.NONE);
    }

    /** {@return a copy in which the change in progress is complete} */
    public GroupEntry settled() {
        return new GroupEntry(
                id,
                type,
                name,
                initialMembers,
                staying(),
                preferred,
                ending,
                replicas,
                moves,
                Change.NONE,
                seed,
                failure);
    }

    public GroupEntry seeded(Seed with) {
        return new GroupEntry(
                id, type, name, initialMembers, placements, preferred, ending, replicas, moves, change, with, failure);
    }

    public GroupEntry failed(Failure why) {
        return new GroupEntry(
                id, type, name, initialMembers, placements, preferred, ending, replicas, moves, change, seed, why);
    }

    public GroupEntry wanting(int count) {
        return new GroupEntry(
                id, type, name, initialMembers, placements, preferred, ending, count, moves, change, seed, failure);
    }

    public GroupEntry preferring(int host) {
        return new GroupEntry(
                id, type, name, initialMembers, placements, host, ending, replicas, moves, change, seed, failure);
    }

    public GroupEntry asEnding() {
        Change last = ending || isMoving() ? change : new Change(0, List.of(), 0, placements.size());
        return new GroupEntry(
                id, type, name, initialMembers, placements, preferred, true, replicas, moves, last, seed, failure);
    }

    /** {@return a copy without the placements on a host} */
    public GroupEntry endedOn(int host) {
        List<Placement> left =
                placements.stream().filter(one -> one.host() != host).toList();
        return new GroupEntry(
                id, type, name, initialMembers, left, preferred, ending, replicas, moves, change, seed, failure);
    }

    /** {@return whether the group can be restored correctly only if other groups are restored to the same moment} */
    public boolean needsConsistentCut() {
        return type.startsWith(RANGES_TYPE_PREFIX);
    }
}
