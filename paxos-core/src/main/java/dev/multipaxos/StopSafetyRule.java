package dev.multipaxos;

import dev.multipaxos.NodeHealth.Problem;
import dev.multipaxos.NodeHealth.Reason;
import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Quorums;
import dev.multipaxos.core.Voter;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Computes a {@link StopSafety}. This class checks quorums with {@link Configuration}, the same class that the protocol
 * uses.
 */
final class StopSafetyRule {

    /** A member that lags this much would delay commands noticeably if a quorum needed it. */
    private static final Duration CATCH_UP_MAX = Duration.ofSeconds(2);

    private final NodeStatus furthest;
    private final List<Integer> members;
    private final Map<Integer, NodeStatus> responses = new TreeMap<>();
    private final Map<Integer, NodeStatus> available = new TreeMap<>();
    private final Map<Integer, String> unavailable = new TreeMap<>();

    private StopSafetyRule(
            NodeStatus furthest, Collection<NodeStatus> statuses, Function<NodeStatus, NodeHealth> health) {
        this.furthest = furthest;
        this.members = furthest.membership().members();
        statuses.stream()
                .filter(status -> members.contains(status.node()))
                .forEach(status -> responses.put(status.node(), status));
        for (int member : members) {
            NodeStatus status = responses.get(member);
            String reason = status == null ? "it does not respond" : whyUnavailable(status, health.apply(status));
            if (reason != null) {
                unavailable.put(member, reason);
            } else {
                available.put(member, status);
            }
        }
    }

    static StopSafety evaluate(Collection<NodeStatus> statuses, Function<NodeStatus, NodeHealth> health) {
        return statuses.stream()
                .max(Comparator.comparingLong(status -> status.log().executedSlot()))
                .map(furthest -> new StopSafetyRule(furthest, statuses, health).result())
                .orElseGet(() -> new StopSafety(List.of(), Map.of(), Map.of()));
    }

    private @Nullable String whyUnavailable(NodeStatus status, NodeHealth health) {
        long lag = furthest.log().executedSlot() - status.log().executedSlot();
        if (!health.isReady()) {
            return health.problems().get(0).what();
        }
        if (lag > Diagnosis.LAG_MAX) {
            return "it is " + lag + " slots behind member " + furthest.node();
        }
        // A member with a slow link does not know how far behind it is, but the other members do.
        Duration behind = responses.values().stream()
                .map(other -> other.peers().lags().getOrDefault(status.node(), Duration.ZERO))
                .reduce(status.log().lag(), BinaryOperator.maxBy(Comparator.naturalOrder()));
        return lag > 0 && behind.compareTo(CATCH_UP_MAX) >= 0 ? "it is " + behind.toSeconds() + " s behind" : null;
    }

    private StopSafety result() {
        Map<Integer, String> unsafe = new TreeMap<>();
        for (int member : members) {
            String reason = whyUnsafe(member);
            if (reason != null) {
                unsafe.put(member, reason);
            }
        }
        return new StopSafety(members, unavailable, unsafe);
    }

    private @Nullable String whyUnsafe(int member) {
        if (!furthest.membership().isSettled()) {
            return "a membership change is in progress";
        }
        Configuration configuration = configuration();
        if (configuration == null) {
            return "the quorum system is unknown, because the members that respond run an earlier library version";
        }
        List<NodeStatus> remaining = available.values().stream()
                .filter(status -> status.node() != member)
                .toList();
        if (!isQuorum(configuration, remaining)) {
            return "the remaining members would not form a quorum";
        }
        List<NodeStatus> candidates = remaining.stream()
                .filter(status -> !status.membership().isWitness())
                .toList();
        if (candidates.isEmpty()) {
            return "only witnesses would remain";
        }
        if (candidates.stream().noneMatch(candidate -> isQuorum(configuration, reachedBy(candidate, remaining)))) {
            return "no remaining member that can lead is connected to a quorum";
        }
        return whyNoRestart(member);
    }

    /**
     * Returns the current members and their quorums, or null if no member reports the quorum sizes. Members that run an
     * earlier library version do not report their quorum sizes. This method therefore considers only members that
     * report the sizes and have the current member list, and takes the sizes from the most up-to-date of those members.
     */
    private @Nullable Configuration configuration() {
        return responses.values().stream()
                .filter(status -> status.membership().phase1() > 0
                        && status.membership().members().equals(members))
                .max(Comparator.comparingLong(status -> status.log().executedSlot()))
                .map(status -> configuration(status.membership()))
                .orElse(null);
    }

    private static Configuration configuration(NodeStatus.Members membership) {
        Map<Integer, String> zones = membership.zones();
        List<Voter> voters = membership.members().stream()
                .map(member -> new Voter(member, 0, zones.getOrDefault(member, "")))
                .toList();
        int count = zones.isEmpty() ? voters.size() : Set.copyOf(zones.values()).size();
        return new Configuration(new Quorums(count, membership.phase1(), membership.phase2()), voters);
    }

    /**
     * Checks the quorums of both phases. Phase 1 matters because an election is needed if the stopped member is the
     * leader, or if the leader fails while that member is down.
     */
    private static boolean isQuorum(Configuration configuration, List<NodeStatus> voters) {
        long votes = 0;
        for (NodeStatus voter : voters) {
            votes |= configuration.bit(voter.node());
        }
        return configuration.isPhase1Quorum(votes) && configuration.isPhase2Quorum(votes);
    }

    private static List<NodeStatus> reachedBy(NodeStatus candidate, List<NodeStatus> remaining) {
        return remaining.stream()
                .filter(other -> other.node() == candidate.node()
                        || (candidate.peers().connected().contains(other.node())
                                && other.peers().connected().contains(candidate.node())))
                .toList();
    }

    /**
     * A member can restart only if two conditions hold: it has its data, keys and certificate files, and the other
     * members have valid certificates.
     */
    private @Nullable String whyNoRestart(int member) {
        for (NodeStatus status : responses.values()) {
            if (status.node() == member && status.storage().damaged()) {
                return "it has lost files, and has not replaced them yet";
            }
            for (Problem problem : status.security().problems()) {
                if (status.node() == member
                        ? problem.reason().preventsRestart()
                        : problem.reason() == Reason.CERTIFICATE_INVALID) {
                    return "at member " + status.node() + ", " + problem.what();
                }
            }
        }
        return null;
    }
}
