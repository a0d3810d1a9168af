package dev.multipaxos.tools;

import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code paxos transfer}. */
@Command(
        name = "transfer",
        sortOptions = false,
        abbreviateSynopsis = true,
        description =
                "Transfers leadership to another member, for example before maintenance on the leader's" + " machine.",
        footer = {"", "Example: ${ROOT-COMMAND-NAME} transfer 2 --at db1:7001,db2:7001"})
@SuppressWarnings({"UnusedVariable", "NullAway.Init", "FieldMayBeFinal"}) // picocli sets the fields
final class TransferCommand implements Callable<Integer> {

    @Parameters(
            arity = "0..1",
            paramLabel = "MEMBER",
            description = "the id of the new leader; the default is the most up-to-date member")
    private int member = 0;

    @Mixin
    private Connection connection;

    @Mixin
    private Output output;

    /** Instantiated by picocli. */
    TransferCommand() {}

    @Override
    public Integer call() throws IOException {
        if (member < 0) {
            throw new CommandFailed(CommandFailed.USAGE, "MEMBER: " + member + " is not the id of a member");
        }
        Cluster cluster = connection.cluster();
        int leader = cluster.operate(operator -> operator.transferLeadership(cluster.addresses(), member));
        if (output.isJson()) {
            output.json(json -> {
                json.writeStartObject();
                json.writeNumberField("leader", leader);
                json.writeEndObject();
            });
        } else {
            output.line("member " + leader + " is the leader");
        }
        return 0;
    }
}
