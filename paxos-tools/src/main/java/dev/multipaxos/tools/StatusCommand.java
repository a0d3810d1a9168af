package dev.multipaxos.tools;

import dev.multipaxos.HostStatus;
import dev.multipaxos.NodeHealth;
import dev.multipaxos.NodeHealth.Problem;
import dev.multipaxos.NodeStatus;
import dev.multipaxos.PaxosException;
import dev.multipaxos.SecurityStatus;
import dev.multipaxos.Slowdown;
import dev.multipaxos.operator.ClusterSurvey;
import dev.multipaxos.operator.Operator;
import dev.multipaxos.runtime.status.Verdict;
import dev.multipaxos.spi.EncryptionStatus;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.IntUnaryOperator;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import tools.jackson.core.JsonGenerator;

/** {@code paxos status}. */
@Command(
        name = "status",
        sortOptions = false,
        abbreviateSynopsis = true,
        description =
                "Shows the cluster's condition, how many more failures it tolerates, and the status of every member,"
                        + " with any problems and advice. Exit code 0: all members"
                        + " respond, are ready and up to date, and can reach each other. For hosts, it also shows the"
                        + " groups that have problems.",
        footer = {
            "",
            "Example: ${ROOT-COMMAND-NAME} status --at db1:7001,db2:7001",
            "         ${ROOT-COMMAND-NAME} status --group alice --at h1:7101"
        })
@SuppressWarnings({"UnusedVariable", "NullAway.Init"}) // picocli sets the fields
final class StatusCommand implements Callable<Integer> {

    /** The text output shows at most this many groups that have problems. */
    private static final int PROBLEM_GROUPS_MAX = 20;

    @Option(names = "--groups", description = "for hosts: list all groups instead of the hosts")
    private boolean groups;

    @Option(names = "--details", description = "print the complete status of each member")
    private boolean details;

    @Mixin
    private Connection connection;

    @Mixin
    private Output output;

    /** Instantiated by picocli. */
    StatusCommand() {}

    @Override
    public Integer call() throws IOException {
        Cluster cluster = connection.cluster();
        return cluster.withOperator(operator -> {
            NonMembers others = new NonMembers(operator, cluster.addresses());
            Target target;
            try {
                target = cluster.target(operator);
            } catch (PaxosException.Unavailable noMember) {
                if (output.isJson() || !showWaiting(cluster, operator, others)) {
                    throw noMember;
                }
                return CommandFailed.UNAVAILABLE;
            }
            return show(cluster, target, others) ? 0 : CommandFailed.FAILED;
        });
    }

    /** Prints the verdict if no member responds. {@return whether nodes are waiting for their cluster} */
    private boolean showWaiting(Cluster cluster, Operator operator, NonMembers others) throws IOException {
        List<NonMembers.Node> waiting = others.besides(List.of());
        String name = waiting.isEmpty() ? "" : cluster.nameAt(waiting.get(0).address());
        StatusPrinter printer = new StatusPrinter(output, new Target(operator, false, null), details);
        printer.addNonMembers(waiting);
        printer.print(Verdict.ofNodes(waiting.stream()
                .map(node -> node.status().toBuilder().cluster(name).build())
                .toList()));
        return !waiting.isEmpty();
    }

    // Each of the following four methods returns whether everything that it shows is healthy.

    private boolean show(Cluster cluster, Target target, NonMembers others) throws IOException {
        if (groups) {
            target.requireHosts("--groups");
            target.requireNoGroup("--groups");
            return showGroups(target, HostSurvey.of(target.operator(), cluster.addresses()));
        }
        return target.isWholeHostCluster()
                ? showHosts(target, HostSurvey.of(target.operator(), cluster.addresses()), others)
                : showMembers(target, target.operator().survey(cluster.addresses(), id -> true), others);
    }

    private boolean showMembers(Target target, ClusterSurvey listed, NonMembers others) throws IOException {
        ClusterSurvey survey =
                target.isHosts() ? listed : Surveys.withRebuilding(listed, () -> others.besides(listed.members()));
        if (output.isJson()) {
            output.json(json -> write(json, target.group(), target::id, survey));
            return Surveys.isHealthy(survey);
        }
        Verdict verdict = target.isHosts()
                ? Verdict.ofGroup(Surveys.statuses(survey), target::id)
                : Verdict.ofNodes(Surveys.statuses(survey));
        StatusPrinter printer = new StatusPrinter(output, target, details);
        printer.addMembers(verdict, survey, Surveys.ids(listed), Map.of());
        printer.addNonMembers(target.isHosts() ? List.of() : others.besides(survey.members()));
        printer.print(verdict);
        return Surveys.isHealthy(survey);
    }

    private boolean showHosts(Target target, HostSurvey hosts, NonMembers others) throws IOException {
        List<GroupTable.Row> unhealthy = hosts.isHealthy() || hosts.statuses().isEmpty()
                ? List.of()
                : GroupTable.of(target.operator(), hosts).withProblems();
        if (output.isJson()) {
            output.json(json -> {
                json.writeStartObject();
                writeMembers(json, target::id, hosts.catalog(), hosts.statuses());
                json.writeBooleanProperty("whole", hosts.isHealthy());
                write(json, "groupsWithProblems", unhealthy);
                json.writeEndObject();
            });
            return hosts.isHealthy();
        }
        Verdict verdict = Verdict.ofHosts(hosts.statuses().values());
        StatusPrinter printer = new StatusPrinter(output, target, details);
        printer.addMembers(verdict, hosts.catalog(), Surveys.ids(hosts.catalog()), hosts.statuses());
        printer.addNonMembers(others.besides(hosts.catalog().members()));
        printer.print(verdict);
        if (!unhealthy.isEmpty()) {
            printer.printSection(List.of("Groups with problems: " + unhealthy.size()));
            GroupTable.lines(unhealthy.stream().limit(PROBLEM_GROUPS_MAX).toList())
                    .forEach(output::line);
        }
        if (unhealthy.size() > PROBLEM_GROUPS_MAX) {
            output.line("and " + (unhealthy.size() - PROBLEM_GROUPS_MAX) + " more; --groups lists all groups");
        }
        return hosts.isHealthy();
    }

    private boolean showGroups(Target target, HostSurvey hosts) throws IOException {
        GroupTable table = GroupTable.of(target.operator(), hosts);
        boolean isHealthy = table.withProblems().isEmpty();
        if (output.isJson()) {
            output.json(json -> {
                json.writeStartObject();
                write(json, "groups", table.rows());
                json.writeBooleanProperty("complete", table.isComplete());
                json.writeBooleanProperty("whole", isHealthy);
                json.writeEndObject();
            });
        } else {
            StatusPrinter printer = new StatusPrinter(output, target, details);
            printer.printVerdict(Verdict.ofHosts(hosts.statuses().values()));
            printer.printSection(GroupTable.lines(table.rows()));
        }
        if (!table.isComplete()) {
            output.progress("the list omits the groups that this client may not operate");
        } else if (table.rows().isEmpty()) {
            output.progress("there are no groups");
        }
        return isHealthy;
    }

    // ---- JSON output ----

    /**
     * Writes the status of standalone nodes or of one group. {@code ids} maps member ids to the ids that users know,
     * which for a group are host ids.
     */
    static void write(JsonGenerator json, @Nullable String group, IntUnaryOperator ids, ClusterSurvey survey) {
        json.writeStartObject();
        if (group != null) {
            json.writeStringProperty("group", group);
        }
        writeMembers(json, ids, survey, Map.of());
        json.writeBooleanProperty("whole", Surveys.isHealthy(survey));
        json.writeEndObject();
    }

    private static void write(JsonGenerator json, String name, List<GroupTable.Row> rows) {
        json.writeArrayPropertyStart(name);
        for (GroupTable.Row row : rows) {
            row.write(json);
        }
        json.writeEndArray();
    }

    private static void writeMembers(
            JsonGenerator json, IntUnaryOperator ids, ClusterSurvey survey, Map<Integer, HostStatus> hosts) {
        json.writeArrayPropertyStart("members");
        for (ClusterSurvey.Entry member : survey.members()) {
            json.writeStartObject();
            json.writeNumberProperty("id", ids.applyAsInt(member.id()));
            json.writeStringProperty("address", member.reachedAt());
            NodeStatus status = member.status();
            HostStatus host = hosts.get(member.id());
            json.writeBooleanProperty("answers", status != null);
            if (status == null) {
                json.writeStringProperty("trouble", member.failure());
            } else {
                write(json, ids, status, host == null ? status.health() : host.health());
            }
            if (host != null) {
                json.writeNumberProperty("groups", host.groups());
                json.writeNumberProperty("leadingGroups", host.leading());
                json.writeNumberProperty("quiescentGroups", host.resting());
                json.writeNumberProperty("movingGroups", host.moving());
                json.writeNumberProperty("stoppedGroups", host.stopped());
                json.writeNumberProperty("leaderlessGroups", host.leaderless());
            }
            json.writeEndObject();
        }
        json.writeEndArray();
        json.writeNumberProperty("leader", ids.applyAsInt(survey.leader()));
        json.writeBooleanProperty("settled", survey.settled());
    }

    private static void write(JsonGenerator json, IntUnaryOperator ids, NodeStatus status, NodeHealth health) {
        json.writeStringProperty("role", status.role().name().toLowerCase(Locale.ROOT));
        json.writeNumberProperty("leader", ids.applyAsInt(status.leader()));
        json.writeBooleanProperty("ready", health.isReady());
        json.writeArrayPropertyStart("problems");
        for (Problem problem : health.problems()) {
            json.writeStartObject();
            json.writeStringProperty("reason", problem.reason().name());
            json.writeStringProperty("what", problem.what());
            json.writeStringProperty("advice", problem.advice());
            json.writeEndObject();
        }
        json.writeEndArray();
        json.writeNumberProperty("executedSlot", status.log().executedSlot());
        json.writeNumberProperty("knownUpToSlot", status.log().knownUpTo());
        json.writeBooleanProperty("rebuilding", status.log().rebuilding());
        json.writeNumberProperty("snapshotSlot", status.snapshot().slot());
        Instant taken = status.snapshot().time();
        if (taken != null) {
            json.writeStringProperty("snapshotTime", taken.toString());
        }
        json.writeStringProperty("disk", status.storage().disk().level().name());
        json.writeNumberProperty("diskUsableBytes", status.storage().disk().usableBytes());
        json.writeNumberProperty("pendingCalls", status.load().pendingCalls());
        json.writeNumberProperty("memoryBytes", status.load().memoryBytes());
        json.writeArrayPropertyStart("connected");
        for (int peer : status.peers().connected()) {
            json.writeNumber(ids.applyAsInt(peer));
        }
        json.writeEndArray();
        json.writeNumberProperty("lagMillis", status.log().lag().toMillis());
        write(json, ids, status.peers());
        json.writeNumberProperty("version", status.membership().ownVersion());
        if (!status.security().equals(SecurityStatus.NONE)) {
            write(json, status.security());
        }
    }

    private static void write(JsonGenerator json, IntUnaryOperator ids, NodeStatus.Peers peers) {
        json.writeArrayPropertyStart("peers");
        for (Map.Entry<Integer, Duration> peer : peers.roundTrips().entrySet()) {
            json.writeStartObject();
            json.writeNumberProperty("id", ids.applyAsInt(peer.getKey()));
            json.writeNumberProperty("roundTripMillis", millis(peer.getValue()));
            Duration lag = peers.lags().get(peer.getKey());
            if (lag != null) {
                json.writeNumberProperty("lagMillis", lag.toMillis());
            }
            json.writeEndObject();
        }
        json.writeEndArray();
        json.writeArrayPropertyStart("slowdowns");
        for (Slowdown slowdown : peers.slowdowns()) {
            json.writeStartObject();
            json.writeNumberProperty("member", slowdown.member());
            json.writeStringProperty("cause", slowdown.cause().name());
            json.writeStringProperty("detail", slowdown.detail());
            json.writeEndObject();
        }
        json.writeEndArray();
    }

    private static double millis(Duration time) {
        return Math.round(time.toNanos() / 1e3) / 1e3;
    }

    private static void write(JsonGenerator json, SecurityStatus security) {
        Instant expiry = security.certificateExpiry();
        if (expiry != null) {
            json.writeStringProperty("certificateExpiry", expiry.toString());
        }
        EncryptionStatus encryption = security.encryption();
        json.writeStringProperty("currentKey", encryption.currentKey());
        json.writeNumberProperty("unencryptedFiles", encryption.unencryptedFiles());
        json.writeNumberProperty("oldKeyFiles", encryption.oldKeyFiles());
        Output.writeTexts(json, "neededKeys", encryption.neededKeys());
        json.writeBooleanProperty("rotationFinished", encryption.isRotationFinished());
    }
}
