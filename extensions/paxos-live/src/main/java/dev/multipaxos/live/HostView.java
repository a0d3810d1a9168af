package dev.multipaxos.live;

import dev.multipaxos.GroupStatus;
import dev.multipaxos.HostStatus;
import dev.multipaxos.NodeHealth;
import dev.multipaxos.NodeStatus;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.runtime.base.monitoring.StatusText;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Reports the state of one host. A report lists a limited number of groups, starting with the least healthy and the
 * busiest. However many browsers request reports, the groups are inspected at most twice a second. A health probe, in
 * contrast, always inspects the groups. An inspection never wakes a quiescent group. Thread-safe.
 */
final class HostView implements ProcessView {

    private static final int GROUPS_MAX = 50;
    private static final long CACHE_NANOS = 500_000_000;

    /** A group that is this many slots behind is shown as lagging. A smaller gap might only be slots in flight. */
    private static final int LAG_SLOTS = 100;

    /** What is wrong with a group on this host. The constants are ordered from most to least severe. */
    private enum Problem {
        STOPPED,
        STALLED,
        LEADERLESS,
        LAGGING,
        MOVING,
        OPENING,
        NONE
    }

    private record Row(GroupStatus group, Problem problem, boolean hasAllReplicas) {}

    private record Survey(HostStatus status, List<Row> rows, long atNanos) {}

    private static final Comparator<Row> ORDER = Comparator.comparing(Row::problem)
            .thenComparingLong(
                    row -> row.problem() == Problem.LAGGING ? -row.group().behindSlots() : 0)
            .thenComparing(Row::hasAllReplicas)
            .thenComparingLong(row -> -row.group().slotsPerSecond());

    private final PaxosHost host;
    private @Nullable Survey last; // guarded by this

    HostView(PaxosHost host) {
        this.host = host;
    }

    @Override
    public String statusText() {
        return StatusText.write(survey().status());
    }

    @Override
    public NodeHealth health() {
        return host.status().health();
    }

    private synchronized Survey survey() {
        if (last == null || System.nanoTime() - last.atNanos() >= CACHE_NANOS) {
            HostStatus status = host.status();
            List<String> lagging = status.affected().stream()
                    .filter(groups -> groups.reason() == NodeHealth.Reason.GROUPS_LAGGING)
                    .flatMap(groups -> groups.names().stream())
                    .toList();
            List<Integer> unreachable = status.unreachable();
            List<Row> rows = host.groups().stream()
                    .map(group ->
                            new Row(group, problem(group, lagging), Collections.disjoint(group.hosts(), unreachable)))
                    .sorted(ORDER)
                    .toList();
            last = new Survey(status, rows, System.nanoTime());
        }
        return last;
    }

    private static Problem problem(GroupStatus group, List<String> lagging) {
        if (group.state() == GroupStatus.State.STOPPED) {
            return Problem.STOPPED;
        } else if (group.executing().toSeconds() > 0) {
            return Problem.STALLED;
        } else if (group.leaderless().toSeconds() > 0) {
            return Problem.LEADERLESS;
        } else if (group.behindSlots() >= LAG_SLOTS || lagging.contains(group.name())) {
            return Problem.LAGGING;
        } else if (group.moving()) {
            return Problem.MOVING;
        }
        return group.state() == GroupStatus.State.OPENING ? Problem.OPENING : Problem.NONE;
    }

    @Override
    public Map<String, Object> report(GroupQuery query) {
        Survey survey = survey();
        HostStatus status = survey.status();
        String search = query.search().toLowerCase(Locale.ROOT);
        // The list is limited, so a group whose name equals the search text comes first. Otherwise it might be cut off.
        List<Row> matches = search.isEmpty()
                ? survey.rows()
                : survey.rows().stream()
                        .filter(row ->
                                row.group().name().toLowerCase(Locale.ROOT).contains(search))
                        .sorted(Comparator.comparing(row -> !row.group().name().equals(query.search())))
                        .toList();
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("host", status.host());
        fields.put("address", VerdictReport.ownAddress(status.catalog()));
        fields.put("hosts", status.hosts());
        fields.put("inTouch", status.inTouch());
        fields.put("catalogLeader", status.catalogLeader());
        fields.put("health", HealthReport.fields(status.health()));
        fields.put("groups", status.groups());
        fields.put("leading", status.leading());
        fields.put("resting", status.resting());
        fields.put("stopped", status.stopped());
        fields.put("pendingCalls", status.pendingCalls());
        fields.put("usableBytes", status.disk().usableBytes());
        fields.put(
                "slotsPerSecond",
                survey.rows().stream()
                        .mapToLong(row -> row.group().slotsPerSecond())
                        .sum());
        fields.put("matches", matches.size());
        fields.put(
                "rows", matches.stream().limit(GROUPS_MAX).map(HostView::fields).toList());
        survey.rows().stream()
                .filter(row -> row.group().name().equals(query.group()))
                .findFirst()
                .ifPresent(row -> fields.put("detail", detail(row)));
        return fields;
    }

    private static Map<String, Object> fields(Row row) {
        GroupStatus group = row.group();
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("name", group.name());
        fields.put("type", group.type());
        fields.put("state", group.state());
        fields.put("trouble", row.problem());
        fields.put("hosts", group.hosts());
        fields.put("leader", group.leader());
        fields.put("chosenUpTo", group.chosenUpTo());
        fields.put("behindSlots", group.behindSlots());
        fields.put("slotsPerSecond", group.slotsPerSecond());
        return fields;
    }

    private Map<String, Object> detail(Row row) {
        Map<String, Object> fields = fields(row);
        fields.put("failure", Objects.toString(row.group().failure(), ""));
        NodeStatus replica = host.replicaStatus(row.group().name());
        if (replica != null) {
            fields.put("role", replica.role());
            fields.put("ballot", replica.ballot());
            fields.put("executedSlot", replica.log().executedSlot());
            fields.put("snapshotSlot", replica.snapshot().slot());
            fields.put("sessions", replica.load().sessions());
            fields.put("pendingCalls", replica.load().pendingCalls());
        }
        return fields;
    }
}
