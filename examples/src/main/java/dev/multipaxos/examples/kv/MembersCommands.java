package dev.multipaxos.examples.kv;

import dev.multipaxos.Members;
import dev.multipaxos.MembershipChange;
import dev.multipaxos.MembershipChange.Progress;
import dev.multipaxos.MembershipChange.Stage;
import dev.multipaxos.PaxosException;
import dev.multipaxos.transport.netty.MemberList;
import dev.multipaxos.transport.netty.PaxosClient;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionException;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Lists and changes the members of the store. */
@Command(
        name = "members",
        description = "Lists the members, or changes them.",
        subcommands = {MembersCommands.Add.class, MembersCommands.Remove.class, MembersCommands.Replace.class})
@SuppressWarnings("NullAway.Init") // picocli sets the fields.
final class MembersCommands implements Callable<Integer> {

    @Mixin
    private Connection connection;

    @Spec
    private CommandSpec spec;

    @Override
    public Integer call() {
        PrintWriter out = spec.commandLine().getOut();
        try (PaxosClient<KvCommand, KvAnswer> client = connection.open(connection.servers())) {
            MemberList list = connection.await(client.listMembers());
            for (int member : list.members()) {
                out.printf(
                        Locale.ROOT,
                        "%d  %s%s%n",
                        member,
                        list.addresses().getOrDefault(member, "address not known"),
                        member == list.leader() ? "  leads" : "");
            }
            if (!list.settled()) {
                out.println("The last change is not settled yet: the removed members are still needed.");
            }
        }
        return Kv.OK;
    }

    /** The options and logic that all membership changes share. */
    static final class Change {
        private static final long POLL_MILLIS = 100;
        // Progress is printed at most once per this many polls, unless the change reaches a new stage or starts waiting
        // for a different node.
        private static final long POLLS_PER_LINE = 10;

        @Mixin
        private Connection connection;

        @Option(
                names = "--within",
                paramLabel = "SECONDS",
                defaultValue = "600",
                description = "The deadline for the change to reach the log (default: ${DEFAULT-VALUE}).")
        private long withinSeconds;

        @Option(
                names = "--again",
                paramLabel = "CHANGE",
                defaultValue = "0",
                description = "The id of an earlier attempt at this change whose outcome is unknown.")
        private long change;

        int run(PrintWriter out, Set<Integer> removed, Set<Integer> added) throws InterruptedException {
            try (PaxosClient<KvCommand, KvAnswer> client = connection.open(connection.servers())) {
                Members members = client.members().withDeadline(Duration.ofSeconds(withinSeconds));
                MembershipChange wanted = (change == 0 ? members : members.withId(change)).change(removed, added);
                Progress said = new Progress(Stage.WAITING, 0, 0, "");
                for (long looks = 1; !wanted.future().isDone(); looks++) {
                    Progress now = wanted.progress();
                    boolean isNews = now.stage() != said.stage() || now.node() != said.node();
                    if (isNews || (!now.equals(said) && looks % POLLS_PER_LINE == 0)) {
                        out.println(describe(now));
                        said = now;
                    }
                    Thread.sleep(POLL_MILLIS);
                }
                out.println("Done: the members are " + joinIds(wanted.future().join())
                        + (removed.isEmpty() ? "" : ". The data of server " + joinIds(removed) + " can be deleted"));
                return Kv.OK;
            } catch (IllegalArgumentException e) {
                throw new CommandFailed(Kv.USAGE, String.valueOf(e.getMessage()));
            } catch (CompletionException e) {
                throw failure(e);
            }
        }

        private CommandFailed failure(CompletionException e) {
            if (e.getCause() instanceof PaxosException.NotExecuted refused) {
                return new CommandFailed(Kv.FAILED, String.valueOf(refused.getMessage()));
            } else if (e.getCause() instanceof PaxosException other) {
                return new CommandFailed(Kv.UNAVAILABLE, other.getMessage() + "; use --again to retry the same change");
            }
            throw e;
        }

        private static String describe(Progress progress) {
            return switch (progress.stage()) {
                case WAITING -> "Waiting: " + progress.why();
                case CATCHING_UP ->
                    "Server " + progress.node() + " is catching up; " + progress.slots() + " slots to go";
                case PROPOSED -> "The change has been proposed";
                case GOVERNS -> "The new membership is in effect";
                case SETTLED -> "The new members hold all data";
            };
        }

        private static String joinIds(Set<Integer> nodes) {
            return new TreeSet<>(nodes).stream().map(String::valueOf).collect(Collectors.joining(", "));
        }
    }

    @Command(name = "add", description = "Adds members. Start each new server with --join first.")
    static final class Add implements Callable<Integer> {
        @Mixin
        private Change change;

        @Parameters(arity = "1..*", paramLabel = "ID")
        private List<Integer> added;

        @Spec
        private CommandSpec spec;

        @Override
        public Integer call() throws InterruptedException {
            return change.run(spec.commandLine().getOut(), Set.of(), new TreeSet<>(added));
        }
    }

    @Command(name = "remove", description = "Removes members permanently, whether or not they are running.")
    static final class Remove implements Callable<Integer> {
        @Mixin
        private Change change;

        @Parameters(arity = "1..*", paramLabel = "ID")
        private List<Integer> removed;

        @Spec
        private CommandSpec spec;

        @Override
        public Integer call() throws InterruptedException {
            return change.run(spec.commandLine().getOut(), new TreeSet<>(removed), Set.of());
        }
    }

    @Command(name = "replace", description = "Replaces a member with a server that was started with --join.")
    static final class Replace implements Callable<Integer> {
        @Mixin
        private Change change;

        @Parameters(index = "0", paramLabel = "OLD", description = "The id of the member to remove. It may be down.")
        private int removed;

        @Parameters(index = "1", paramLabel = "NEW", description = "The new server's id.")
        private int added;

        @Spec
        private CommandSpec spec;

        @Override
        public Integer call() throws InterruptedException {
            return change.run(spec.commandLine().getOut(), Set.of(removed), Set.of(added));
        }
    }
}
