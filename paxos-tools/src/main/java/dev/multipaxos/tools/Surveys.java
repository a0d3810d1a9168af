package dev.multipaxos.tools;

import dev.multipaxos.NodeStatus;
import dev.multipaxos.operator.ClusterSurvey;
import dev.multipaxos.operator.ClusterSurvey.Entry;
import dev.multipaxos.runtime.status.Verdict;
import java.util.Comparator;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** The queries that the commands make on a {@link ClusterSurvey}. */
final class Surveys {

    private Surveys() {}

    /** {@return the ids of the members, in ascending order} */
    static List<Integer> ids(ClusterSurvey survey) {
        return survey.members().stream().map(Entry::id).toList();
    }

    /** {@return the statuses of the members that responded} */
    static List<NodeStatus> statuses(ClusterSurvey survey) {
        return survey.members().stream()
                .flatMap(member -> Stream.ofNullable(member.status()))
                .toList();
    }

    /**
     * {@return the survey, plus the rebuilding nodes that its membership omits} If only rebuilding nodes respond, they
     * may all have lost the changes that added them. Only then does this method wait for the other nodes.
     */
    static ClusterSurvey withRebuilding(ClusterSurvey survey, Supplier<List<NonMembers.Node>> others) {
        if (!statuses(survey).stream().allMatch(status -> status.log().rebuilding())) {
            return survey;
        }
        SortedMap<Integer, Entry> all = new TreeMap<>();
        survey.members().forEach(member -> all.put(member.id(), member));
        for (NonMembers.Node node : others.get()) {
            NodeStatus status = node.status();
            if (status.log().rebuilding()) {
                boolean isWitness = status.membership().isWitness();
                all.putIfAbsent(status.node(), new Entry(status.node(), "", node.address(), isWitness, status, ""));
            }
        }
        return new ClusterSurvey(List.copyOf(all.values()), survey.leader(), survey.settled());
    }

    /**
     * {@return whether every member responds, is ready, is neither outvoted nor rebuilding lost data, and can reach
     * all other members, and the verdict reports no failure}
     */
    static boolean isHealthy(ClusterSurvey survey) {
        if (Verdict.ofNodes(statuses(survey)).reportsFailure()) {
            return false;
        }
        return survey.members().stream()
                .map(Entry::status)
                .allMatch(status -> status != null
                        && status.health().isReady()
                        && !status.log().rebuilding()
                        && !status.log().isOutvoted()
                        && unreached(ids(survey), status).isEmpty());
    }

    /** {@return the other members that a member cannot reach} */
    static List<Integer> unreached(List<Integer> members, NodeStatus status) {
        return members.stream()
                .filter(id -> id != status.node() && !status.peers().connected().contains(id))
                .toList();
    }

    /**
     * {@return the member for an id that the user entered} For a hosted group, the user enters a host id. Throws
     * {@link CommandFailed} if there is no such member.
     */
    static Entry member(ClusterSurvey survey, Target target, int id) {
        if (target.group() == null) {
            return member(survey, id);
        }
        return survey.members().stream()
                .filter(member -> target.id(member.id()) == id)
                .max(Comparator.comparingInt(Entry::id))
                .orElseThrow(() -> new CommandFailed(
                        CommandFailed.FAILED,
                        "host " + id + " has no replica" + target.ofGroup() + ", which is on hosts "
                                + ids(survey).stream().map(target::id).sorted().toList()));
    }

    /** {@return the member with an id} Throws {@link CommandFailed} if there is none. */
    static Entry member(ClusterSurvey survey, int id) {
        return survey.members().stream()
                .filter(member -> member.id() == id)
                .findFirst()
                .orElseThrow(() -> new CommandFailed(
                        CommandFailed.FAILED, "node " + id + " is not a member; the members are " + ids(survey)));
    }

    /** {@return the address at which a member responded} Throws {@link CommandFailed} if it did not respond. */
    static String reached(Entry member) {
        if (member.status() == null) {
            throw CommandFailed.withoutStatus("member " + member.id() + " at " + member.reachedAt() + " "
                    + CommandFailed.whyNoStatus(member.failure()));
        }
        return member.reachedAt();
    }
}
