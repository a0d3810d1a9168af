package dev.multipaxos.runtime.status;

import dev.multipaxos.NodeHealth;
import dev.multipaxos.NodeHealth.Problem;
import dev.multipaxos.NodeHealth.Reason;
import dev.multipaxos.NodeStatus;
import dev.multipaxos.StopSafety;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Computes a {@link StopSafety}. The quorums are checked by {@link Redundancy}, as for the verdict on a cluster. */
public final class StopSafetyRule {

    /** A member that lags this much would delay commands noticeably if a quorum needed it. */
    private static final Duration CATCH_UP_MAX = Duration.ofSeconds(2);

    private final NodeStatus furthest;
    private final List<Integer> members;
    private final Map<Integer, NodeStatus> responses = new TreeMap<>();
    private final List<Integer> available = new ArrayList<>();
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
                available.add(member);
            }
        }
    }

    public static StopSafety evaluate(Collection<NodeStatus> statuses, Function<NodeStatus, NodeHealth> health) {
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
        if (status.log().isOutvoted()) {
            return "its state differs from that of the majority";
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
        if (isEveryCopyDamaged()) {
            return "every member that responds and holds the state has lost files, so stop none: they may have the"
                    + " last copies open. Their logs name the files";
        } else if (!furthest.membership().isSettled()) {
            return "a membership change is in progress";
        }
        NodeStatus.Members membership =
                Redundancy.membership(responses.values(), members).orElse(null);
        if (membership == null || membership.phase1() == 0) {
            return "the quorum system is unknown, because no member that responds reports it";
        }
        String needed = Redundancy.of(membership, responses).whyNeeded(member, available);
        return needed != null ? needed : whyNoRestart(member);
    }

    private boolean isEveryCopyDamaged() {
        List<NodeStatus> holders = responses.values().stream()
                .filter(status -> status.role() != NodeStatus.Role.STOPPED
                        && !status.membership().isWitness()
                        && !status.log().rebuilding())
                .toList();
        return !holders.isEmpty()
                && holders.stream().allMatch(status -> status.storage().damaged());
    }

    /**
     * A member can restart only if two conditions hold: it has its data, keys and certificate files, and the other
     * members have valid certificates.
     */
    private @Nullable String whyNoRestart(int member) {
        for (NodeStatus status : responses.values()) {
            if (status.node() == member && !status.storage().missingMarker().isEmpty()) {
                return "its file " + status.storage().missingMarker() + " of requireMarker is missing";
            } else if (status.node() == member && status.storage().damaged()) {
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
