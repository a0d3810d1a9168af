package dev.multipaxos.tools;

import dev.multipaxos.operator.Operator;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code paxos snapshot}. */
@Command(
        name = "snapshot",
        sortOptions = false,
        abbreviateSynopsis = true,
        description =
                "Makes members take a snapshot, one member at a time, and waits until each snapshot is" + " durable.",
        footer = {"", "Example: ${ROOT-COMMAND-NAME} snapshot 2 --at db1:7001,db2:7001"})
@SuppressWarnings({"UnusedVariable", "NullAway.Init"}) // picocli sets the fields
final class SnapshotCommand implements Callable<Integer> {

    @Parameters(arity = "1..*", paramLabel = "MEMBER", split = ",", description = "the ids of the members")
    private List<Integer> members;

    @Mixin
    private Connection connection;

    @Mixin
    private Output output;

    /** Instantiated by picocli. */
    SnapshotCommand() {}

    @Override
    public Integer call() throws IOException {
        Cluster cluster = connection.cluster();
        return cluster.operate(operator -> {
            ClusterStatusProbe clusterStatusProbe =
                    ClusterStatusProbe.of(operator.survey(cluster.addresses(), members::contains));
            members.forEach(clusterStatusProbe::reached); // Check all members before taking any snapshot.
            for (int member : members) {
                printResult(member, take(operator, member, clusterStatusProbe.reached(member)));
            }
            return 0;
        });
    }

    private static long take(Operator operator, int member, String address) {
        try {
            return operator.snapshot(address).join();
        } catch (CompletionException e) {
            throw new CommandFailed(
                    CommandFailed.FAILED,
                    "member " + member + " failed to take a snapshot: " + Cluster.failureReason(address, e));
        }
    }

    private void printResult(int member, long slot) throws IOException {
        if (output.isJson()) {
            output.json(json -> {
                json.writeStartObject();
                json.writeNumberField("member", member);
                json.writeNumberField("slot", slot);
                json.writeEndObject();
            });
        } else {
            output.line("member " + member + " has a snapshot up to slot " + slot);
        }
    }
}
