package dev.multipaxos.tools;

import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;

/** The subcommands of {@code paxos members} that change the membership. */
@SuppressWarnings({"UnusedVariable", "NullAway.Init"}) // picocli sets the fields
final class ChangeCommands {

    private ChangeCommands() {}

    @Command(
            name = "add",
            sortOptions = false,
            abbreviateSynopsis = true,
            description = "Adds nodes as members. Each node must already be running, and must have been"
                    + " started with join on an empty directory. A node that starts with cluster normally adds itself.",
            footer = {"", "Example: ${ROOT-COMMAND-NAME} members add 4 --at db1:7001,db2:7001"})
    static final class Add implements Callable<Integer> {
        @ParentCommand
        private MembersCommand members;

        @Mixin
        private Change change;

        @Parameters(
                arity = "1..*",
                paramLabel = "NEW",
                split = ",",
                description = "the ids of the new nodes, which must never have been used before")
        private List<Integer> added;

        @Override
        public Integer call() throws IOException {
            return change.run(members, current -> current.change(Set.of(), new TreeSet<>(added)));
        }
    }

    @Command(
            name = "remove",
            sortOptions = false,
            abbreviateSynopsis = true,
            description =
                    "Permanently removes members, whether they are running or not. Their ids can never be reused.",
            footer = {"", "Example: ${ROOT-COMMAND-NAME} members remove 3 --at db1:7001,db2:7001"})
    static final class Remove implements Callable<Integer> {
        @ParentCommand
        private MembersCommand members;

        @Mixin
        private Change change;

        @Parameters(arity = "1..*", paramLabel = "OLD", split = ",", description = "the ids of the members to remove")
        private List<Integer> removed;

        @Override
        public Integer call() throws IOException {
            return change.run(members, current -> current.change(new TreeSet<>(removed), Set.of()));
        }
    }

    @Command(
            name = "replace",
            sortOptions = false,
            abbreviateSynopsis = true,
            description = "Replaces members with new nodes in one step. The old members do not have to be"
                    + " running. The new nodes must already be running, and must have been started"
                    + " with cluster or join on an empty directory.",
            footer = {
                "",
                "Example: ${ROOT-COMMAND-NAME} members replace 3 4 --at db1:7001,db2:7001",
                "         ${ROOT-COMMAND-NAME} members replace 2,3 4,5 --at db1:7001"
            })
    static final class Replace implements Callable<Integer> {
        @ParentCommand
        private MembersCommand members;

        @Mixin
        private Change change;

        @Parameters(index = "0", paramLabel = "OLD", split = ",", description = "the ids of the members to remove")
        private List<Integer> removed;

        @Parameters(index = "1", paramLabel = "NEW", split = ",", description = "the ids of the new nodes")
        private List<Integer> added;

        @Override
        public Integer call() throws IOException {
            return change.run(members, current -> current.change(new TreeSet<>(removed), new TreeSet<>(added)));
        }
    }

    /** Whether quorums count zones. */
    enum Counted {
        ON,
        OFF
    }

    @Command(
            name = "zones",
            sortOptions = false,
            abbreviateSynopsis = true,
            description = "Switches between quorums that count zones and quorums that count members. Each member"
                    + " must already be configured with its zone.",
            footer = {"", "Example: ${ROOT-COMMAND-NAME} members zones on --at db1:7001,db2:7001"})
    static final class Zones implements Callable<Integer> {
        @ParentCommand
        private MembersCommand members;

        @Mixin
        private Change change;

        @Parameters(paramLabel = "on|off", description = "whether quorums count zones")
        private Counted counted;

        @Override
        public Integer call() throws IOException {
            return change.run(
                    members, current -> current.withZones(counted == Counted.ON).change(Set.of(), Set.of()));
        }
    }
}
