package dev.multipaxos.tools;

import com.fasterxml.jackson.core.JsonGenerator;
import dev.multipaxos.NodeHealth.Problem;
import dev.multipaxos.NodeStatus;
import dev.multipaxos.SecurityStatus;
import dev.multipaxos.spi.EncryptionStatus;
import java.io.IOException;
import java.time.Instant;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code paxos status}. */
@Command(
        name = "status",
        sortOptions = false,
        abbreviateSynopsis = true,
        description = "Shows the status of every member, with any problems and advice. Exit code 0: all members"
                + " respond, are ready, and can reach each other.",
        footer = {"", "Example: ${ROOT-COMMAND-NAME} status --at db1:7001,db2:7001"})
@SuppressWarnings({"UnusedVariable", "NullAway.Init"}) // picocli sets the fields
final class StatusCommand implements Callable<Integer> {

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
        ClusterStatusProbe clusterStatusProbe =
                cluster.operate(operator -> ClusterStatusProbe.of(operator.survey(cluster.addresses(), id -> true)));
        if (output.isJson()) {
            output.json(json -> write(json, clusterStatusProbe));
        } else {
            clusterStatusProbe.answers().forEach((member, answer) -> print(clusterStatusProbe, member, answer));
        }
        return clusterStatusProbe.isHealthy() ? 0 : CommandFailed.FAILED;
    }

    // ---- text output ----

    private void print(ClusterStatusProbe clusterStatusProbe, int member, ClusterStatusProbe.Answer answer) {
        NodeStatus status = answer.status();
        if (status == null) {
            output.line(member + "  " + answer.address() + "  does not respond: " + answer.trouble());
            return;
        }
        long lacks = status.log().knownUpTo() - status.log().executedSlot();
        output.line(member + "  " + answer.address() + "  " + role(status) + "  slot "
                + status.log().executedSlot() + (lacks > 0 ? ", lag " + lacks : "") + "  "
                + (status.health().isReady() ? "ready" : "NOT READY")
                + (status.log().rebuilding() ? ", rebuilding" : ""));
        Set<Integer> unreached = clusterStatusProbe.unreached(status);
        if (!unreached.isEmpty()) {
            output.line("   cannot reach " + unreached);
        }
        for (Problem problem : status.health().problems()) {
            output.line("   " + problem.reason() + ": " + problem);
        }
        if (!status.security().equals(SecurityStatus.NONE)) {
            output.line("   " + status.security());
        }
        if (details) {
            output.line("   " + status);
        }
    }

    private static String role(NodeStatus status) {
        return status.isLeader() ? "leads" : status.leader() == 0 ? "knows no leader" : "follows " + status.leader();
    }

    // ---- JSON output ----

    static void write(JsonGenerator json, ClusterStatusProbe clusterStatusProbe) throws IOException {
        json.writeStartObject();
        json.writeArrayFieldStart("members");
        for (Map.Entry<Integer, ClusterStatusProbe.Answer> each :
                clusterStatusProbe.answers().entrySet()) {
            json.writeStartObject();
            json.writeNumberField("id", each.getKey());
            json.writeStringField("address", each.getValue().address());
            NodeStatus status = each.getValue().status();
            json.writeBooleanField("answers", status != null);
            if (status == null) {
                json.writeStringField("trouble", each.getValue().trouble());
            } else {
                write(json, status);
            }
            json.writeEndObject();
        }
        json.writeEndArray();
        json.writeNumberField("leader", clusterStatusProbe.list().leader());
        json.writeBooleanField("settled", clusterStatusProbe.list().settled());
        json.writeBooleanField("whole", clusterStatusProbe.isHealthy());
        json.writeEndObject();
    }

    private static void write(JsonGenerator json, NodeStatus status) throws IOException {
        json.writeStringField("role", status.role().name().toLowerCase(Locale.ROOT));
        json.writeNumberField("leader", status.leader());
        json.writeBooleanField("ready", status.health().isReady());
        json.writeArrayFieldStart("problems");
        for (Problem problem : status.health().problems()) {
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
            json.writeNumber(peer);
        }
        json.writeEndArray();
        json.writeNumberField("version", status.membership().ownVersion());
        if (!status.security().equals(SecurityStatus.NONE)) {
            write(json, status.security());
        }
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
