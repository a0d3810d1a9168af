package dev.multipaxos.tools;

import dev.multipaxos.NodeStatus;
import dev.multipaxos.operator.ClusterSurvey;
import dev.multipaxos.transport.netty.MemberList;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The status of each member. The tool tries the addresses in the membership. It also tries the addresses that the user
 * specified, because this machine might reach the members only through a tunnel.
 *
 * @param list the membership
 * @param results the result for each member, by id
 */
record ClusterStatusProbe(MemberList list, SortedMap<Integer, Result> results) {

    /**
     * The result for one member.
     *
     * @param address the address at which the member responded, or was expected to respond
     * @param status the member's status; null if it did not respond
     * @param error the reason why there is no status; empty if there is a status
     */
    record Result(String address, @Nullable NodeStatus status, String error) {}

    static ClusterStatusProbe of(ClusterSurvey found) {
        SortedMap<Integer, Result> results = new TreeMap<>();
        for (ClusterSurvey.Entry member : found.members()) {
            results.put(member.id(), new Result(member.reachedAt(), member.status(), member.failure()));
        }
        return new ClusterStatusProbe(listOf(found), results);
    }

    static MemberList listOf(ClusterSurvey found) {
        return new MemberList(
                found.members().stream().map(ClusterSurvey.Entry::id).collect(Collectors.toSet()),
                found.members().stream()
                        .filter(member -> !member.address().isEmpty())
                        .collect(Collectors.toMap(ClusterSurvey.Entry::id, ClusterSurvey.Entry::address)),
                found.leader(),
                found.settled());
    }

    /**
     * {@return this result, plus the rebuilding nodes that its membership omits} If only rebuilding nodes respond, they
     * may all have lost the changes that added them. Only then does this method wait for the other nodes.
     */
    ClusterStatusProbe withRebuilding(Supplier<List<NonMembers.Node>> others) {
        if (!statuses().stream().allMatch(status -> status.log().rebuilding())) {
            return this;
        }
        SortedMap<Integer, Result> all = new TreeMap<>(results);
        for (NonMembers.Node node : others.get()) {
            if (node.status().log().rebuilding()) {
                all.putIfAbsent(node.status().node(), new Result(node.address(), node.status(), ""));
            }
        }
        return new ClusterStatusProbe(list, all);
    }

    /** {@return the statuses of the members that responded} */
    List<NodeStatus> statuses() {
        return results.values().stream()
                .flatMap(result -> Stream.ofNullable(result.status()))
                .toList();
    }

    /**
     * {@return whether every member responds, is ready, is not rebuilding data that its disk has lost, and can reach
     * all other members}
     */
    boolean isHealthy() {
        return results.values().stream()
                .map(Result::status)
                .allMatch(status -> status != null
                        && status.health().isReady()
                        && !status.log().rebuilding()
                        && unreached(status).isEmpty());
    }

    /** {@return the other members that this member cannot reach} */
    Set<Integer> unreached(NodeStatus status) {
        Set<Integer> unreached = new TreeSet<>(list.members());
        unreached.remove(status.node());
        unreached.removeAll(Set.copyOf(status.peers().connected()));
        return unreached;
    }

    /**
     * {@return the member id for an id that the user entered} For a hosted group, the user enters a host id. Throws
     * {@link CommandFailed} if there is no such member.
     */
    int member(Target target, int id) {
        if (target.group() == null) {
            result(id);
            return id;
        }
        return list.members().stream()
                .filter(member -> target.id(member) == id)
                .max(Integer::compare)
                .orElseThrow(() -> new CommandFailed(
                        CommandFailed.FAILED,
                        "host " + id + " has no replica" + target.ofGroup() + ", which is on hosts "
                                + list.members().stream()
                                        .map(target::id)
                                        .sorted()
                                        .toList()));
    }

    /** {@return the result for a member} Throws {@link CommandFailed} if no member has this id. */
    Result result(int member) {
        Result result = results.get(member);
        if (result == null) {
            throw new CommandFailed(
                    CommandFailed.FAILED, "node " + member + " is not a member; the members are " + list.members());
        }
        return result;
    }

    /**
     * {@return the address at which a member responded} Throws {@link CommandFailed} if the member did not respond or
     * no member has this id.
     */
    String reached(int member) {
        Result result = result(member);
        if (result.status() == null) {
            throw new CommandFailed(
                    CommandFailed.UNAVAILABLE,
                    "member " + member + " at " + result.address() + " does not respond: " + result.error());
        }
        return result.address();
    }
}
