package dev.multipaxos.tools;

import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code paxos init}. */
@Command(
        name = "init",
        sortOptions = false,
        abbreviateSynopsis = true,
        description = "Creates a new cluster from members that wait with empty directories. Run it once, when all"
                + " listed machines have started, and never from a start script. It changes nothing in an existing"
                + " cluster. Exit code 0: the cluster exists.",
        footer = {"", "Example: ${ROOT-COMMAND-NAME} init --at db1:7001"})
@SuppressWarnings({"UnusedVariable", "NullAway.Init"}) // picocli sets the fields
final class InitCommand implements Callable<Integer> {

    @Mixin
    private Connection connection;

    @Mixin
    private Output output;

    /** Instantiated by picocli. */
    InitCommand() {}

    @Override
    public Integer call() throws IOException {
        Cluster cluster = connection.cluster();
        Setting group = cluster.selected();
        if (group != null && !group.isPositive()) {
            throw group.wrong("is not the group id of nodes. For hosts, init applies to the whole cluster");
        }
        boolean isNew = cluster.withOperator(operator -> operator.init(cluster.addresses()));
        if (output.isJson()) {
            output.json(json -> {
                json.writeStartObject();
                json.writeBooleanProperty("created", isNew);
                json.writeEndObject();
            });
        } else {
            output.line(isNew ? "created the cluster" : "the cluster exists already; nothing was changed");
        }
        return 0;
    }
}
