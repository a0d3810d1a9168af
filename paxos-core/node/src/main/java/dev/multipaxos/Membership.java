package dev.multipaxos;

import dev.multipaxos.runtime.replication.peer.Address;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * The initial members of a cluster and their quorum sizes. The initial membership must be the same on every member,
 * because nodes that were bootstrapped with different memberships reject each other. When nodes compare their
 * memberships, they ignore case and treat {@code localhost} as {@code 127.0.0.1}. As long as no member has voted, a
 * mistake can be corrected by restarting the members on the same data directories with a corrected list. After the
 * first vote, the initial membership never changes.
 *
 * @param members the members, in ascending order of id
 * @param phase1 the number of members needed to elect a leader, or the number of zones if the members have zones; 0 for
 *     a majority
 * @param phase2 the number of members (or zones) needed to choose a value; 0 for a majority
 */
public record Membership(List<Member> members, int phase1, int phase2) {

    /** The maximum number of members in a cluster. */
    public static final int MEMBERS_MAX = 64;

    /**
     * Creates a membership from a list in any order. Prefer {@link #of} and {@link #withQuorums}, because this
     * constructor may gain components.
     */
    public Membership {
        List<Member> sorted = new ArrayList<>(members);
        sorted.sort(Comparator.comparingInt(Member::id));
        members = List.copyOf(sorted);
    }

    /**
     * Creates an initial membership with majority quorums.
     *
     * @param members one string of the form {@code id=host:port} per member, in any order
     * @throws PaxosException.InvalidConfiguration if any string is malformed; the exception lists all such strings
     */
    public static Membership of(String... members) {
        List<Member> parsed = new ArrayList<>();
        List<String> problems = new ArrayList<>();
        for (String text : members) {
            int equals = text.indexOf('=');
            if (equals > 0 && text.substring(0, equals).strip().matches("[0-9]{1,9}")) {
                parsed.add(new Member(
                        Integer.parseInt(text.substring(0, equals).strip()),
                        text.substring(equals + 1).strip()));
            } else {
                String unseen = Address.invisibleCharacterProblem(text);
                problems.add("member '" + text + "' " + (unseen.isEmpty() ? "must look like 1=host:port" : unseen));
            }
        }
        if (!problems.isEmpty()) {
            throw new PaxosException.InvalidConfiguration(problems);
        }
        return of(parsed);
    }

    /**
     * Creates an initial membership with majority quorums.
     *
     * @param members the members, in any order
     */
    public static Membership of(List<Member> members) {
        return new Membership(members, 0, 0);
    }

    /**
     * Sets flexible quorums instead of majorities. Every command waits for {@code phase2} members. A larger {@code
     * phase1} allows a smaller {@code phase2}, but elections then need more members. If the members have zones, the
     * sizes count zones instead of members ({@link #withZones}).
     *
     * @param phase1 the number of members that elect a leader
     * @param phase2 the number of members that choose a value; the two sizes must add up to more than the number of
     *     members
     * @return the membership with these quorums
     */
    public Membership withQuorums(int phase1, int phase2) {
        return new Membership(members, phase1, phase2);
    }

    /**
     * Assigns the members to zones, which are failure domains such as sites or racks. A zone counts as having voted
     * when more than half of its members have voted. A majority of the zones forms a quorum, regardless of how many
     * members each zone has. For example, a cluster with three zones of three members each tolerates the loss of one
     * entire zone plus one member in each of the other two zones. With zones, {@link #withQuorums} counts zones.
     *
     * @param zones one string of the form {@code name=1,2,3} per zone, with the ids of its members. Every member must
     *     be in a zone, and names are case-insensitive. With no arguments, quorums count individual members
     * @return the membership with these zones
     * @throws PaxosException.InvalidConfiguration if a string is malformed, or contains the id of an unknown member or
     *     of a member that was already assigned to a zone; the exception lists all problems
     */
    public Membership withZones(String... zones) {
        Map<Integer, String> zoneOf = new HashMap<>();
        List<String> problems = new ArrayList<>();
        for (String text : zones) {
            int equals = text.indexOf('=');
            String[] ids = text.substring(equals + 1).strip().split("\\s*,\\s*", -1);
            if (equals < 1 || !Stream.of(ids).allMatch(id -> id.matches("[0-9]{1,9}"))) {
                problems.add("zone '" + text + "' must look like name=1,2,3, with the ids of its members");
                continue;
            }
            for (String id : ids) {
                int member = Integer.parseInt(id);
                if (members.stream().noneMatch(other -> other.id() == member)) {
                    problems.add(
                            "zone '" + text + "' lists node " + member + ", which is not among the members " + members);
                } else if (zoneOf.put(member, text.substring(0, equals)) != null) {
                    problems.add("node " + member + " is listed twice in the zones");
                }
            }
        }
        if (!problems.isEmpty()) {
            throw new PaxosException.InvalidConfiguration(problems);
        }
        return new Membership(
                members.stream()
                        .map(member -> new Member(member.id(), member.address(), zoneOf.getOrDefault(member.id(), "")))
                        .toList(),
                phase1,
                phase2);
    }

    /** {@return the names of the zones in ascending order, or an empty set if quorums count individual members} */
    public Set<String> zones() {
        Set<String> zones = new TreeSet<>();
        members.forEach(member -> zones.add(member.zone()));
        zones.remove("");
        return Collections.unmodifiableSet(zones);
    }

    /**
     * Validates the membership. {@link PaxosNode.Builder#start} reports these problems.
     *
     * @return one sentence per problem, or an empty list if the membership is valid
     */
    public List<String> problems() {
        List<String> problems = new ArrayList<>();
        int count = members.size();
        if (count == 0 || count > MEMBERS_MAX) {
            problems.add("a cluster has 1 to " + MEMBERS_MAX + " members, not " + count);
        }
        Set<Integer> ids = new HashSet<>();
        Set<String> addresses = new HashSet<>();
        for (Member member : members) {
            if (member.id() <= 0) {
                problems.add("member " + member + ": node ids must be positive");
            } else if (!ids.add(member.id())) {
                problems.add("node id " + member.id() + " is assigned to two members");
            }
            String address = Address.remoteProblem(member.address());
            if (!address.isEmpty()) {
                problems.add("member " + member + ": " + address);
            } else if (!addresses.add(Address.plain(member.address()))) {
                problems.add("address " + member.address()
                        + " is assigned to two members, possibly with different spellings: each member needs"
                        + " its own address");
            }
        }
        Set<String> zones = zones();
        if (zones.isEmpty()) {
            addQuorumProblem(problems, "members", count);
        } else {
            addZoneProblems(problems, zones);
            addQuorumProblem(problems, "zones", zones.size());
        }
        return problems;
    }

    private void addZoneProblems(List<String> problems, Set<String> zones) {
        for (Member member : members) {
            if (member.zone().isEmpty()) {
                problems.add("member " + member
                        + " has no zone, but other members do: assign a zone to every member or to none");
            }
        }
        for (String zone : zones) {
            String problem = Member.zoneProblem(zone);
            if (!problem.isEmpty()) {
                problems.add(problem);
            }
        }
        if (zones.size() == 1 && members.size() > 1) {
            problems.add("all members are in zone " + zones.iterator().next()
                    + ": use three or more zones that fail independently, or no zones");
        }
    }

    private void addQuorumProblem(List<String> problems, String voters, int count) {
        boolean majority = phase1 == 0 && phase2 == 0;
        if (!majority && (phase1 < 1 || phase2 < 1 || phase1 > count || phase2 > count)) {
            problems.add("quorums of " + phase1 + " (phase 1) and " + phase2
                    + " (phase 2) must each be between 1 and the number of " + voters + ", " + count);
        } else if (!majority && phase1 + phase2 <= count) {
            problems.add("quorums of " + phase1 + " " + voters + " (phase 1) and " + phase2 + " " + voters
                    + " (phase 2) out of " + count + " do not always intersect: the two sizes must add up to more than "
                    + count);
        }
    }

    /** Returns the problem with a listen address, or an empty string if it is valid. */
    static String addressProblem(String address) {
        return Address.problem(address);
    }
}
