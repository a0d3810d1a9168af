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

/** The commands below {@code paxos members}, which change who they are. */
@SuppressWarnings({"UnusedVariable", "NullAway.Init"}) // picocli sets the fields
final class ChangeCommands {

    private ChangeCommands() {}

    @Command(
            name = "add",
            sortOptions = false,
            abbreviateSynopsis = true,
            description = "Makes nodes members. Each must run already, started with join on an empty directory.",
            footer = {"", "Example: ${ROOT-COMMAND-NAME} members add 4 --at db1:7001,db2:7001"})
    static final class Add implements Callable<Integer> {
        @ParentCommand
        private MembersCommand members;

        @Mixin
        private Change change;

        @Parameters(arity = "1..*", paramLabel = "NEW", split = ",", description = "their ids, never used before")
        private List<Integer> added;

        @Override
        public Integer call() throws IOException {
            return change.run(members, wish -> wish.change(Set.of(), new TreeSet<>(added)));
        }
    }

    @Command(
            name = "remove",
            sortOptions = false,
            abbreviateSynopsis = true,
            description = "Removes members for good, dead or alive. Their ids never return.",
            footer = {"", "Example: ${ROOT-COMMAND-NAME} members remove 3 --at db1:7001,db2:7001"})
    static final class Remove implements Callable<Integer> {
        @ParentCommand
        private MembersCommand members;

        @Mixin
        private Change change;

        @Parameters(arity = "1..*", paramLabel = "OLD", split = ",", description = "their ids")
        private List<Integer> removed;

        @Override
        public Integer call() throws IOException {
            return change.run(members, wish -> wish.change(new TreeSet<>(removed), Set.of()));
        }
    }

    @Command(
            name = "replace",
            sortOptions = false,
            abbreviateSynopsis = true,
            description =
                    "Puts new nodes in the place of members, in one step. The members may be dead; the new nodes must run"
                            + " already, started with join on an empty directory.",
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

        @Parameters(index = "0", paramLabel = "OLD", split = ",", description = "the id of the member, or several")
        private List<Integer> removed;

        @Parameters(index = "1", paramLabel = "NEW", split = ",", description = "the id of the new node, or several")
        private List<Integer> added;

        @Override
        public Integer call() throws IOException {
            return change.run(members, wish -> wish.change(new TreeSet<>(removed), new TreeSet<>(added)));
        }
    }

    /** What decisions are counted by. */
    enum Counted {
        ON,
        OFF
    }

    @Command(
            name = "zones",
            sortOptions = false,
            abbreviateSynopsis = true,
            description =
                    "Has the cluster count the zones of its members, or the members again. Each must say its zone already.",
            footer = {"", "Example: ${ROOT-COMMAND-NAME} members zones on --at db1:7001,db2:7001"})
    static final class Zones implements Callable<Integer> {
        @ParentCommand
        private MembersCommand members;

        @Mixin
        private Change change;

        @Parameters(paramLabel = "on|off", description = "whether zones are counted")
        private Counted counted;

        @Override
        public Integer call() throws IOException {
            return change.run(
                    members, wish -> wish.withZones(counted == Counted.ON).change(Set.of(), Set.of()));
        }
    }
}
