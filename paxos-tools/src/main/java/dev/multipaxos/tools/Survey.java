package dev.multipaxos.tools;

import dev.multipaxos.NodeStatus;
import dev.multipaxos.operator.ClusterSurvey;
import dev.multipaxos.transport.netty.MemberList;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * How each member is. They are asked at their own addresses, and at those that were typed, in case this machine reaches
 * them through a tunnel.
 *
 * @param list who the members are
 * @param answers what came of each, by ids
 */
record Survey(MemberList list, SortedMap<Integer, Answer> answers) {

    /**
     * What came of a member.
     *
     * @param address where it has answered, or should have
     * @param status how it is; null if it has not answered
     * @param trouble why not, else empty
     */
    record Answer(String address, @Nullable NodeStatus status, String trouble) {}

    static Survey of(ClusterSurvey found) {
        SortedMap<Integer, Answer> answers = new TreeMap<>();
        for (ClusterSurvey.Entry member : found.members()) {
            answers.put(member.id(), new Answer(member.reachedAt(), member.status(), member.failure()));
        }
        return new Survey(listOf(found), answers);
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

    /** {@return the statuses of the members that answered} */
    List<NodeStatus> statuses() {
        return answers.values().stream()
                .flatMap(answer -> Stream.ofNullable(answer.status()))
                .toList();
    }

    /** {@return whether each member answers, does its work, and reaches all others} */
    boolean isWhole() {
        return answers.values().stream()
                .map(Answer::status)
                .allMatch(status -> status != null
                        && status.health().isReady()
                        && !status.log().rebuilding()
                        && unreached(status).isEmpty());
    }

    /** {@return the other members that one does not reach} */
    Set<Integer> unreached(NodeStatus status) {
        Set<Integer> unreached = new TreeSet<>(list.members());
        unreached.remove(status.node());
        unreached.removeAll(Set.copyOf(status.peers().connected()));
        return unreached;
    }

    /** {@return what came of a member; {@link CommandFailed} if there is none with this id} */
    Answer answer(int member) {
        Answer answer = answers.get(member);
        if (answer == null) {
            throw new CommandFailed(
                    CommandFailed.FAILED, "node " + member + " is no member; the members are " + list.members());
        }
        return answer;
    }

    /** {@return where a member has answered; {@link CommandFailed} if it has not, or if there is none with this id} */
    String reached(int member) {
        Answer answer = answer(member);
        if (answer.status() == null) {
            throw new CommandFailed(
                    CommandFailed.UNAVAILABLE,
                    "member " + member + " at " + answer.address() + " does not answer: " + answer.trouble());
        }
        return answer.address();
    }
}
