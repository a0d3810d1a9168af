package dev.multipaxos.tools;

import dev.multipaxos.operator.ClusterSurvey;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import tools.jackson.core.JsonGenerator;

/** {@code paxos members}, which lists the members. Its subcommands change the membership. */
@Command(
        name = "members",
        sortOptions = false,
        abbreviateSynopsis = true,
        description =
                "Lists the members, or changes the membership. For hosts, it lists all hosts, or the hosts of one group.",
        subcommands = {
            ChangeCommands.Add.class,
            ChangeCommands.Remove.class,
            ChangeCommands.Replace.class,
            ChangeCommands.Zones.class,
            PlacementCommands.Retire.class,
            PlacementCommands.Spread.class,
            PlacementCommands.Create.class,
            PlacementCommands.Place.class,
            PlacementCommands.Move.class,
            PlacementCommands.Cancel.class,
            PlacementCommands.Replicas.class
        },
        footer = {
            "",
            "Example: ${ROOT-COMMAND-NAME} members --at db1:7001,db2:7001",
            "         ${ROOT-COMMAND-NAME} members replace 3 4 --at db1:7001,db2:7001"
        })
@SuppressWarnings("NullAway.Init") // picocli sets the fields
final class MembersCommand implements Callable<Integer> {

    @Mixin
    private Connection connection;

    @Mixin
    private Output output;

    /** Instantiated by picocli. */
    MembersCommand() {}

    Connection connection() {
        return connection;
    }

    Output output() {
        return output;
    }

    @Override
    public Integer call() throws IOException {
        Cluster cluster = connection.cluster();
        return cluster.onTarget(target -> print(target, target.operator().listMembers(cluster.addresses())));
    }

    private int print(Target target, ClusterSurvey list) throws IOException {
        if (output.isJson()) {
            output.json(json -> write(json, target, list));
            return 0;
        }
        for (ClusterSurvey.Entry member : list.members()) {
            output.line(target.id(member.id()) + "  "
                    + (member.address().isEmpty() ? "address not known" : member.address())
                    + (member.id() == list.leader() ? "  leads" : ""));
        }
        if (list.leader() == 0) {
            output.line("no responding member knows a leader, so this list may be out of date");
        }
        if (!list.settled()) {
            output.line("the last change is not settled yet: the removed members are still needed");
        }
        return 0;
    }

    private static void write(JsonGenerator json, Target target, ClusterSurvey list) {
        json.writeStartObject();
        json.writeArrayPropertyStart("members");
        for (ClusterSurvey.Entry member : list.members()) {
            json.writeStartObject();
            json.writeNumberProperty("id", target.id(member.id()));
            if (!member.address().isEmpty()) {
                json.writeStringProperty("address", member.address());
            }
            json.writeEndObject();
        }
        json.writeEndArray();
        json.writeNumberProperty("leader", target.id(list.leader()));
        json.writeBooleanProperty("settled", list.settled());
        json.writeEndObject();
    }
}
