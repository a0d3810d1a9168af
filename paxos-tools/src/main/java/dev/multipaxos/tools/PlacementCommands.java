package dev.multipaxos.tools;

import dev.multipaxos.operator.PlacementChanges;
import dev.multipaxos.wire.PeerText;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicBoolean;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;

/** The subcommands of {@code paxos members} that change where the groups of a host cluster run. */
@SuppressWarnings({"UnusedVariable", "NullAway.Init"}) // picocli sets the fields
final class PlacementCommands {
    private PlacementCommands() {}

    /** Makes a change, and prints its progress and result. */
    abstract static class Base implements Callable<Integer> {
        @ParentCommand
        private MembersCommand members;

        private List<String> addresses = List.of();

        final List<String> addresses() {
            return addresses;
        }

        /** Makes the change. {@return a description of the result} */
        abstract String change(Target target, PlacementChanges changes) throws IOException;

        @Override
        public final Integer call() throws IOException {
            Output output = members.output();
            Cluster cluster = members.connection().cluster();
            addresses = cluster.addresses();
            AtomicBoolean isFirst = new AtomicBoolean(true);
            String result = cluster.onTarget(target -> {
                try {
                    return change(
                            target,
                            target.operator()
                                    .placement(
                                            addresses,
                                            moves -> output.progress("moves in progress: " + moves
                                                    + (isFirst.getAndSet(false)
                                                            ? ". If this number stops falling, 'paxos status' names the groups that cannot move"
                                                            : ""))));
                } catch (IllegalArgumentException e) {
                    throw new CommandFailed(CommandFailed.USAGE, String.valueOf(e.getMessage()));
                }
            });
            if (output.isJson()) {
                output.json(json -> {
                    json.writeStartObject();
                    json.writeStringProperty("done", result);
                    json.writeEndObject();
                });
            } else {
                output.line("done: " + result);
            }
            return 0;
        }
    }

    @Command(
            name = "retire",
            sortOptions = false,
            abbreviateSynopsis = true,
            description =
                    "For hosts: moves all groups off a host and permanently removes the host, whether it is running or not.",
            footer = {"", "Example: ${ROOT-COMMAND-NAME} members retire 3 --at h1:7101,h2:7101"})
    static final class Retire extends Base {
        @Parameters(index = "0", paramLabel = "HOST", description = "the id of the host")
        private int host;

        @Override
        String change(Target target, PlacementChanges changes) throws IOException {
            target.requireHosts("retire");
            target.requireNoGroup("retire");
            changes.retire(host);
            return "host " + host + " is retired. Its directory can be deleted";
        }
    }

    @Command(
            name = "spread",
            sortOptions = false,
            abbreviateSynopsis = true,
            description = "For hosts: spreads the groups evenly over the hosts, for example after a host has joined.",
            footer = {"", "Example: ${ROOT-COMMAND-NAME} members spread --at h1:7101,h2:7101"})
    static final class Spread extends Base {

        @Override
        String change(Target target, PlacementChanges changes) throws IOException {
            target.requireHosts("spread");
            target.requireNoGroup("spread");
            changes.spread();
            return "the groups are spread over the hosts";
        }
    }

    @Command(
            name = "create",
            sortOptions = false,
            abbreviateSynopsis = true,
            description =
                    "For hosts: creates a group on the given hosts, unless it exists. It then moves only when it is told to.",
            footer = {"", "Example: ${ROOT-COMMAND-NAME} members create 3 4 5 --group alice --type shard --at h1:7101"})
    static final class Create extends Base {
        @Parameters(arity = "1..*", split = ",", paramLabel = "HOST", description = "the ids of the hosts")
        private List<Integer> hosts;

        @Option(names = "--type", required = true, paramLabel = "NAME", description = "the name of the group's type")
        private String type;

        @Override
        String change(Target target, PlacementChanges changes) throws IOException {
            String group = target.requireGroup("create");
            changes.create(type, group, hosts);
            List<Integer> actual = target.operator().listGroups(addresses()).groups().stream()
                    .filter(info -> info.name().equals(group))
                    .flatMap(info -> info.hosts().stream())
                    .toList();
            return "group " + PeerText.quoted(group) + " is on hosts " + actual
                    + (Set.copyOf(actual).equals(Set.copyOf(hosts))
                            ? ""
                            : ", where it existed before. To move it, use 'members place'");
        }
    }

    @Command(
            name = "place",
            sortOptions = false,
            abbreviateSynopsis = true,
            description = "For hosts: moves a group to the given hosts. It then moves only when it is told to.",
            footer = {"", "Example: ${ROOT-COMMAND-NAME} members place 3 4 5 --group alice --at h1:7101,h2:7101"})
    static final class Place extends Base {
        @Parameters(arity = "1..*", split = ",", paramLabel = "HOST", description = "the ids of the hosts")
        private List<Integer> hosts;

        @Override
        String change(Target target, PlacementChanges changes) throws IOException {
            String group = target.requireGroup("place");
            changes.setHosts(group, hosts);
            return "group " + PeerText.quoted(group) + " is placed on hosts "
                    + hosts.stream().sorted().toList();
        }
    }

    @Command(
            name = "move",
            sortOptions = false,
            abbreviateSynopsis = true,
            description =
                    "For hosts: moves a replica of a group to another host. If FROM equals TO, the replica is rebuilt.",
            footer = {"", "Example: ${ROOT-COMMAND-NAME} members move 3 4 --group alice --at h1:7101,h2:7101"})
    static final class Move extends Base {
        @Parameters(index = "0", paramLabel = "FROM", description = "the id of the host that has the replica")
        private int from;

        @Parameters(index = "1", paramLabel = "TO", description = "the id of the new host")
        private int to;

        @Override
        String change(Target target, PlacementChanges changes) throws IOException {
            String group = target.requireGroup("move");
            changes.move(group, from, to);
            return "group " + PeerText.quoted(group) + " has moved from host " + from + " to host " + to;
        }
    }

    @Command(
            name = "cancel",
            sortOptions = false,
            abbreviateSynopsis = true,
            description = "For hosts: cancels the move of a group.",
            footer = {"", "Example: ${ROOT-COMMAND-NAME} members cancel --group alice --at h1:7101,h2:7101"})
    static final class Cancel extends Base {

        @Override
        String change(Target target, PlacementChanges changes) throws IOException {
            String group = target.requireGroup("cancel");
            return changes.cancelMove(group)
                    ? "the move of group " + PeerText.quoted(group) + " is cancelled"
                    : "nothing was cancelled: group " + PeerText.quoted(group)
                            + " was not moving, or has completed its move";
        }
    }

    @Command(
            name = "replicas",
            sortOptions = false,
            abbreviateSynopsis = true,
            description =
                    "For hosts: changes the number of replicas of a group, and lets the hosts choose where it runs.",
            footer = {"", "Example: ${ROOT-COMMAND-NAME} members replicas 5 --group alice --at h1:7101,h2:7101"})
    static final class Replicas extends Base {
        @Parameters(index = "0", paramLabel = "COUNT", description = "the wanted number of replicas")
        private int count;

        @Override
        String change(Target target, PlacementChanges changes) throws IOException {
            String group = target.requireGroup("replicas");
            changes.setReplicas(group, count);
            return "the wanted number of replicas of group " + PeerText.quoted(group) + " is " + count;
        }
    }
}
