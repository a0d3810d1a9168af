package dev.multipaxos.tools;

import com.fasterxml.jackson.core.JsonGenerator;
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
                json.writeBooleanField("whole", hosts.isHealthy());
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
                json.writeBooleanField("complete", table.isComplete());
                json.writeBooleanField("whole", isHealthy);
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
    static void write(JsonGenerator json, @Nullable String group, IntUnaryOperator ids, ClusterSurvey survey)
            throws IOException {
        json.writeStartObject();
        if (group != null) {
            json.writeStringField("group", group);
        }
        writeMembers(json, ids, survey, Map.of());
        json.writeBooleanField("whole", Surveys.isHealthy(survey));
        json.writeEndObject();
    }

    private static void write(JsonGenerator json, String name, List<GroupTable.Row> rows) throws IOException {
        json.writeArrayFieldStart(name);
        for (GroupTable.Row row : rows) {
            row.write(json);
        }
        json.writeEndArray();
    }

    private static void writeMembers(
            JsonGenerator json, IntUnaryOperator ids, ClusterSurvey survey, Map<Integer, HostStatus> hosts)
            throws IOException {
        json.writeArrayFieldStart("members");
        for (ClusterSurvey.Entry member : survey.members()) {
            json.writeStartObject();
            json.writeNumberField("id", ids.applyAsInt(member.id()));
            json.writeStringField("address", member.reachedAt());
            NodeStatus status = member.status();
            HostStatus host = hosts.get(member.id());
            json.writeBooleanField("answers", status != null);
            if (status == null) {
                json.writeStringField("trouble", member.failure());
            } else {
                write(json, ids, status, host == null ? status.health() : host.health());
            }
            if (host != null) {
                json.writeNumberField("groups", host.groups());
                json.writeNumberField("leadingGroups", host.leading());
                json.writeNumberField("quiescentGroups", host.resting());
                json.writeNumberField("movingGroups", host.moving());
                json.writeNumberField("stoppedGroups", host.stopped());
                json.writeNumberField("leaderlessGroups", host.leaderless());
            }
            json.writeEndObject();
        }
        json.writeEndArray();
        json.writeNumberField("leader", ids.applyAsInt(survey.leader()));
        json.writeBooleanField("settled", survey.settled());
    }

    private static void write(JsonGenerator json, IntUnaryOperator ids, NodeStatus status, NodeHealth health)
            throws IOException {
        json.writeStringField("role", status.role().name().toLowerCase(Locale.ROOT));
        json.writeNumberField("leader", ids.applyAsInt(status.leader()));
        json.writeBooleanField("ready", health.isReady());
        json.writeArrayFieldStart("problems");
        for (Problem problem : health.problems()) {
            json.writeStartObject();
            json.writeStringField("reason", problem.reason().name());
            json.writeStringField("what", problem.what());
            json.writeStringField("advice", problem.advice());
            json.writeEndObject();
        }
        json.writeEndArray();
        json.writeNumberField("executedSlot", status.log().executedSlot());
        json.writeNumberField("knownUpToSlot", status.log().knownUpTo());
        json.writeBooleanField("rebuilding", status.log().rebuilding());
        json.writeNumberField("snapshotSlot", status.snapshot().slot());
        Instant taken = status.snapshot().time();
        if (taken != null) {
            json.writeStringField("snapshotTime", taken.toString());
        }
        json.writeStringField("disk", status.storage().disk().level().name());
        json.writeNumberField("diskUsableBytes", status.storage().disk().usableBytes());
        json.writeNumberField("pendingCalls", status.load().pendingCalls());
        json.writeNumberField("memoryBytes", status.load().memoryBytes());
        json.writeArrayFieldStart("connected");
        for (int peer : status.peers().connected()) {
            json.writeNumber(ids.applyAsInt(peer));
        }
        json.writeEndArray();
        json.writeNumberField("lagMillis", status.log().lag().toMillis());
        write(json, ids, status.peers());
        json.writeNumberField("version", status.membership().ownVersion());
        if (!status.security().equals(SecurityStatus.NONE)) {
            write(json, status.security());
        }
    }

    private static void write(JsonGenerator json, IntUnaryOperator ids, NodeStatus.Peers peers) throws IOException {
        json.writeArrayFieldStart("peers");
        for (Map.Entry<Integer, Duration> peer : peers.roundTrips().entrySet()) {
            json.writeStartObject();
            json.writeNumberField("id", ids.applyAsInt(peer.getKey()));
            json.writeNumberField("roundTripMillis", millis(peer.getValue()));
            Duration lag = peers.lags().get(peer.getKey());
            if (lag != null) {
                json.writeNumberField("lagMillis", lag.toMillis());
            }
            json.writeEndObject();
        }
        json.writeEndArray();
        json.writeArrayFieldStart("slowdowns");
        for (Slowdown slowdown : peers.slowdowns()) {
            json.writeStartObject();
            json.writeNumberField("member", slowdown.member());
            json.writeStringField("cause", slowdown.cause().name());
            json.writeStringField("detail", slowdown.detail());
            json.writeEndObject();
        }
        json.writeEndArray();
    }

    private static double millis(Duration time) {
        return Math.round(time.toNanos() / 1e3) / 1e3;
    }

    private static void write(JsonGenerator json, SecurityStatus security) throws IOException {
        Instant expiry = security.certificateExpiry();
        if (expiry != null) {
            json.writeStringField("certificateExpiry", expiry.toString());
        }
        EncryptionStatus encryption = security.encryption();
        json.writeStringField("currentKey", encryption.currentKey());
        json.writeNumberField("unencryptedFiles", encryption.unencryptedFiles());
        json.writeNumberField("oldKeyFiles", encryption.oldKeyFiles());
        Output.writeTexts(json, "neededKeys", encryption.neededKeys());
        json.writeBooleanField("rotationFinished", encryption.isRotationFinished());
    }
}
