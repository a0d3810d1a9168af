package dev.multipaxos.tools;

import dev.multipaxos.HostStatus;
import dev.multipaxos.NodeHealth;
import dev.multipaxos.NodeHealth.Problem;
import dev.multipaxos.NodeStatus;
import dev.multipaxos.SecurityStatus;
import dev.multipaxos.operator.ClusterSurvey;
import dev.multipaxos.runtime.status.MemberState;
import dev.multipaxos.runtime.status.Verdict;
import dev.multipaxos.wire.PeerText;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Prints the text of {@code paxos status}: the verdict, a table of the members, and then the notes on each member. */
final class StatusPrinter {

    private final Output output;
    private final Target target;
    private final boolean withDetails;
    private final TextTable table;
    private final List<String> notes = new ArrayList<>();

    StatusPrinter(Output output, Target target, boolean withDetails) {
        this.output = output;
        this.target = target;
        this.withDetails = withDetails;
        this.table = new TextTable(
                target.isHosts() ? "HOST" : "ID",
                "ADDRESS",
                "STATE",
                "ZONE",
                target.isWholeHostCluster() ? "CATALOG" : "ROLE",
                "LEADER",
                "SLOT",
                "LAG",
                "GROUPS",
                "LEADING",
                "MOVING");
    }

    void printVerdict(Verdict verdict) {
        String group = target.group();
        output.line(group == null ? verdict.headline() : verdict.headline("Group " + PeerText.quoted(group)));
        if (!verdict.reasons().isEmpty()) {
            output.line(verdict.explanation());
        }
    }

    /** Prints lines after an empty line, unless there are none. */
    void printSection(List<String> lines) {
        if (!lines.isEmpty()) {
            output.line("");
            lines.forEach(line -> output.line(PeerText.oneLine(line)));
        }
    }

    /**
     * Adds the members.
     *
     * @param membership the ids that each member is expected to reach
     * @param hosts the statuses of the whole hosts, if the members are hosts
     */
    void addMembers(Verdict verdict, ClusterSurvey survey, List<Integer> membership, Map<Integer, HostStatus> hosts) {
        for (ClusterSurvey.Entry member : survey.members()) {
            int id = member.id();
            MemberState state = verdict.states().getOrDefault(id, MemberState.UNKNOWN);
            NodeStatus status = member.status();
            String zone = Surveys.statuses(survey).stream()
                    .map(any -> any.membership().zones().getOrDefault(id, ""))
                    .reduce("", (first, next) -> first.isEmpty() ? next : first);
            if (status == null) {
                table.add(target.id(id), member.reachedAt(), state, zone);
                notes.add(target.name(id) + ": " + CommandFailed.whyNoStatus(member.failure()));
            } else {
                addRow(member.reachedAt(), state, zone, role(status), status, hosts.get(id));
                addNotes(target.name(id), status, hosts.get(id), Surveys.unreached(membership, status));
            }
        }
    }

    void addNonMembers(List<NonMembers.Node> nodes) {
        for (NonMembers.Node node : nodes) {
            NodeStatus status = node.status();
            MemberState state = MemberState.of(status.health());
            if (status.node() == 0) {
                table.add("", node.address(), state);
            } else {
                // During a change, the node may also be a member that is being removed.
                String role = status.membership().isSettled() ? "learner" : "non-member";
                addRow(node.address(), state, "", role, status, null);
            }
            addNotes(node.address(), status, null, List.of());
        }
    }

    /** Prints the verdict and everything that was added. */
    void print(Verdict verdict) {
        printVerdict(verdict);
        printSection(table.lines());
        printSection(notes);
    }

    private void addRow(
            String address, MemberState state, String zone, String role, NodeStatus status, @Nullable HostStatus host) {
        NodeStatus.Log log = status.log();
        table.add(
                target.id(status.node()),
                address,
                state,
                zone,
                role,
                status.leader() == 0 ? "none" : target.id(status.leader()),
                log.executedSlot(),
                (log.knownUpTo() - log.executedSlot())
                        + (log.lag().toSeconds() > 0 ? " (" + log.lag().toSeconds() + " s)" : ""),
                host == null ? "" : host.groups(),
                host == null ? "" : host.leading(),
                host == null || host.moving() == 0 ? "" : host.moving());
    }

    private static String role(NodeStatus status) {
        return status.membership().isWitness()
                ? "witness"
                : status.role().name().toLowerCase(Locale.ROOT);
    }

    private void addNotes(String name, NodeStatus status, @Nullable HostStatus host, List<Integer> unreached) {
        NodeHealth health = host == null ? status.health() : host.health();
        for (Problem problem : health.problems()) {
            notes.add(name + ": " + problem.reason() + ": " + problem);
        }
        if (!unreached.isEmpty()
                && !health.has(NodeHealth.Reason.HOSTS_UNREACHABLE)
                && !health.has(NodeHealth.Reason.MEMBERS_UNREACHABLE)) {
            notes.add(name + ": cannot reach "
                    + unreached.stream().map(target::id).toList());
        }
        if (!status.peers().roundTrips().isEmpty()) {
            notes.add(name + ": peers: " + peers(status.peers()));
        }
        if (!status.security().equals(SecurityStatus.NONE)) {
            notes.add(name + ": " + status.security());
        }
        status.storage().stores().forEach(store -> notes.add(name + ": " + store));
        if (withDetails && status.node() != 0) {
            notes.add(name + ": " + (host == null ? status : host));
        }
    }

    private String peers(NodeStatus.Peers peers) {
        List<String> all = new ArrayList<>();
        peers.roundTrips().forEach((peer, roundTrip) -> {
            Duration lag = peers.lags().get(peer);
            all.add(String.format(Locale.ROOT, "%d at %.1f ms", target.id(peer), roundTrip.toNanos() / 1e6)
                    + (lag == null ? "" : ", " + lag.toMillis() + " ms behind"));
        });
        return String.join("; ", all);
    }
}
