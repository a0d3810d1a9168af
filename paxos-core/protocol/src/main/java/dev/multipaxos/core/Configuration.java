package dev.multipaxos.core;

import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.IntToLongFunction;
import java.util.stream.IntStream;

/**
 * The members and quorums that decide a slot. Members are kept in ascending order of id. A set of members is a {@code
 * long} in which bit {@code i} represents {@code members[i]}.
 *
 * <p>Either all members have a zone or none has. With zones, quorum sizes count zones instead of members, and a zone
 * counts as having voted when more than half of its members have voted ({@code docs/internals/membership.md} §6).
 */
public final class Configuration {

    /** The maximum number of members in a group. */
    public static final int MEMBERS_MAX = 64;

    private final int[] members;
    // The storage id of each member, which identifies its data directory. An entry is 0 if the log does not record the
    // id.
    private final long[] storages;
    private final String[] zones; // Indexed by member. All entries are empty if quorums count individual members.
    private final List<Long> sets; // Each element is the set of members of one zone.
    private final Quorums quorums;

    /**
     * Creates a configuration in which every member votes. No storage ids are recorded, so each member votes with the
     * data directory that it had at bootstrap.
     *
     * @param quorums the quorum system, with one voter per member
     * @param members the node ids, positive and distinct, in any order
     */
    public Configuration(Quorums quorums, int... members) {
        this(quorums, IntStream.of(members).mapToObj(node -> new Voter(node, 0)).toList());
    }

    /**
     * Creates a configuration in which every member votes.
     *
     * @param quorums the quorum system. Its number of voters must equal the number of members, or the number of zones
     *     if the members have zones
     * @param voters the members, with positive and distinct node ids, in any order
     */
    public Configuration(Quorums quorums, List<Voter> voters) {
        this.members = new int[voters.size()];
        Set<String> zoneNames = new TreeSet<>();
        for (int i = 0; i < members.length; i++) {
            members[i] = voters.get(i).node();
            zoneNames.add(voters.get(i).zone());
        }
        Arrays.sort(members);
        this.storages = new long[members.length];
        this.zones = new String[members.length];
        this.quorums = quorums;
        int counted = zoneNames.size();
        boolean zoned = !zoneNames.contains("");
        if (!zoned && counted > 1) {
            throw new IllegalArgumentException("some members have a zone, and some have none: " + voters);
        }
        if (members.length == 0
                || members.length > MEMBERS_MAX
                || (zoned ? counted : members.length) != quorums.voters()) {
            throw new IllegalArgumentException(
                    members.length + " members" + (zoned ? " in " + counted + " zones" : "") + ", " + quorums.voters()
                            + " voters: there must be as many voters as " + (zoned ? "zones" : "members")
                            + ", and 1 to " + MEMBERS_MAX + " members");
        }
        for (int i = 0; i < this.members.length; i++) {
            if (this.members[i] <= 0 || (i > 0 && this.members[i] == this.members[i - 1])) {
                throw new IllegalArgumentException(
                        "node ids must be positive and distinct, but are " + Arrays.toString(this.members));
            }
        }
        for (Voter voter : voters) {
            storages[indexOf(voter.node())] = voter.storage();
            zones[indexOf(voter.node())] = voter.zone();
        }
        this.sets = zones(this::bit);
    }

    /**
     * Creates a configuration with majority quorums.
     *
     * @param members the node ids, positive and distinct, in any order
     */
    public static Configuration majority(int... members) {
        return new Configuration(Quorums.majority(members.length), members);
    }

    /** {@return the number of members} */
    public int size() {
        return members.length;
    }

    /**
     * Returns the member at an index.
     *
     * @param index the index, in ascending order of ids
     * @return the member's node id
     */
    public int member(int index) {
        return members[index];
    }

    /**
     * Returns a member's storage id.
     *
     * @param node a node id
     * @return the storage id, or 0 if the log does not record it or the node is not a member
     */
    public long storage(int node) {
        int index = indexOf(node);
        return index < 0 ? 0 : storages[index];
    }

    /** {@return the members, in ascending order of ids} */
    public List<Voter> voters() {
        Voter[] voters = new Voter[members.length];
        for (int i = 0; i < members.length; i++) {
            voters[i] = new Voter(members[i], storages[i], zones[i]);
        }
        return List.of(voters);
    }

    /** {@return the members' ids, ascending} */
    public Set<Integer> nodes() {
        Set<Integer> nodes = new TreeSet<>();
        for (int member : members) {
            nodes.add(member);
        }
        return nodes;
    }

    /** {@return whether the members have zones, in which case quorums count zones} */
    public boolean hasZones() {
        return !zones[0].isEmpty();
    }

    /**
     * Returns a member's zone.
     *
     * @param node a node id
     * @return the zone, or an empty string if the node has none or is not a member
     */
    public String zone(int node) {
        int index = indexOf(node);
        return index < 0 ? "" : zones[index];
    }

    /**
     * Returns the members of each zone as a bit mask. The given function maps a node id to that member's bit in the
     * mask. The list is empty if there are no zones.
     */
    List<Long> zones(IntToLongFunction bit) {
        TreeMap<String, Long> all = new TreeMap<>();
        for (int i = 0; hasZones() && i < members.length; i++) {
            all.merge(zones[i], bit.applyAsLong(members[i]), (some, one) -> some | one);
        }
        return List.copyOf(all.values());
    }

    /** {@return the quorum sizes, in members or in zones} */
    public Quorums quorums() {
        return quorums;
    }

    /**
     * Returns the index of a member.
     *
     * @param node a node id
     * @return the index, or a negative number if the node is not a member
     */
    public int indexOf(int node) {
        return Arrays.binarySearch(members, node);
    }

    /**
     * Checks whether a node is a member.
     *
     * @param node a node id
     * @return true if the node is a member
     */
    public boolean contains(int node) {
        return indexOf(node) >= 0;
    }

    /**
     * Returns the set that contains only the given node.
     *
     * @param node a node id
     * @return the node's bit, or 0 if it is not a member
     */
    public long bit(int node) {
        int index = indexOf(node);
        return index < 0 ? 0 : 1L << index;
    }

    /**
     * Checks whether a set of voters can elect a leader for a slot of this configuration.
     *
     * @param votes the set of voters
     * @return true if the set intersects every phase-2 quorum
     */
    public boolean isPhase1Quorum(long votes) {
        if (hasZones()) {
            return VoterSet.count(sets, votes) >= quorums.phase1();
        }
        return Long.bitCount(votes) >= quorums.phase1();
    }

    /**
     * Checks whether a set of voters can choose a value in a slot of this configuration.
     *
     * @param votes the set of voters
     * @return true if the set is a phase-2 quorum
     */
    public boolean isPhase2Quorum(long votes) {
        if (hasZones()) {
            return VoterSet.count(sets, votes) >= quorums.phase2();
        }
        return Long.bitCount(votes) >= quorums.phase2();
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Configuration that
                && quorums.equals(that.quorums)
                && Arrays.equals(members, that.members)
                && Arrays.equals(storages, that.storages)
                && Arrays.equals(zones, that.zones);
    }

    @Override
    public int hashCode() {
        int hash = 31 * (31 * quorums.hashCode() + Arrays.hashCode(members)) + Arrays.hashCode(storages);
        return hasZones() ? 31 * hash + Arrays.hashCode(zones) : hash;
    }

    @Override
    public String toString() {
        return Arrays.toString(members) + (hasZones() ? " in zones " + Arrays.toString(zones) : "") + ", phase 1: "
                + quorums.phase1() + ", phase 2: " + quorums.phase2();
    }
}
