package dev.multipaxos.tools;

import dev.multipaxos.Members;
import dev.multipaxos.MembershipChange;
import dev.multipaxos.MembershipChange.Progress;
import dev.multipaxos.MembershipChange.Stage;
import dev.multipaxos.PaxosException;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.operator.ClusterSurvey;
import dev.multipaxos.operator.Operator;
import dev.multipaxos.transport.netty.PaxosClient;
import java.io.IOException;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The options of a membership change. This class also requests the change and reports progress until the change
 * completes.
 */
@SuppressWarnings("UnusedVariable") // picocli sets the options
final class Change {
    private static final long POLL_MILLIS = 100;
    private static final long ID_MAX = 1L << 53; // Some JSON parsers would round larger numbers.
    // The command polls the progress of a change. While the change stays in one stage, the command prints at most one
    // line per this many polls.
    private static final int POLLS_PER_LINE = 10;

    @Option(
            names = "--within",
            paramLabel = "TIME",
            description = "the deadline for the change to enter the log: 10m (the default), 90s, 2h")
    private @Nullable String within;

    @Option(
            names = "--quorums",
            paramLabel = "ELECT,CHOOSE",
            description = "the new quorum sizes for electing a leader and for choosing a value; the default is a"
                    + " majority")
    private @Nullable String quorums;

    @Option(
            names = "--again",
            paramLabel = "CHANGE",
            description = "to retry a change whose outcome is unknown: the id of the earlier request")
    private @Nullable Long again;

    /** Requests a change and prints its progress until it completes. */
    int run(MembersCommand command, Function<Members, MembershipChange> changeRequest) throws IOException {
        Output output = command.output();
        Cluster cluster = command.connection().cluster();
        long id = again == null ? ThreadLocalRandom.current().nextLong(1, ID_MAX) : again;
        return cluster.onTarget(target -> {
            if (target.isHosts()) {
                throw new CommandFailed(
                        CommandFailed.USAGE,
                        target.group() == null
                                ? "the members are hosts, which this command does not change. A new host adds itself when it is started with cluster or join; then run 'members spread'. 'members retire ID' moves the groups off a host and removes it"
                                : "only the catalog changes the members of a hosted group: use 'members move' or 'members replicas'");
            }
            Operator operator = target.operator();
            ClusterSurvey before = operator.listMembers(cluster.addresses());
            LeaderWatch watch = new LeaderWatch(operator, cluster, before);
            try (PaxosClient<Bytes, Bytes> client = cluster.client(watch.addresses())) {
                MembershipChange change = begin(client.members().withId(id), changeRequest);
                output.progress("requested change " + id + "; if this command ends early, retry with --again " + id);
                Set<Integer> members = follow(change, watch, output);
                Set<Integer> removed = new TreeSet<>(Surveys.ids(before));
                removed.removeAll(members);
                printResult(output, id, members, removed);
                return 0;
            } catch (ExecutionException e) {
                throw failure(e.getCause(), id);
            } catch (PaxosException.Unavailable | InterruptedException e) {
                throw failure(e, id);
            }
        });
    }

    private MembershipChange begin(Members members, Function<Members, MembershipChange> changeRequest) {
        try {
            Members configured = within == null
                    ? members
                    : members.withDeadline(Setting.ofOption("--within", within).duration());
            if (quorums != null) {
                int[] sizes = Setting.ofOption("--quorums", quorums).pair();
                configured = configured.withQuorums(sizes[0], sizes[1]);
            }
            return changeRequest.apply(configured);
        } catch (IllegalArgumentException e) {
            throw new CommandFailed(CommandFailed.USAGE, String.valueOf(e.getMessage()));
        }
    }

    private static Set<Integer> follow(MembershipChange change, LeaderWatch watch, Output output)
            throws ExecutionException, InterruptedException, IOException {
        Progress printed = new Progress(Stage.WAITING, 0, 0, "");
        Progress last = printed;
        for (int looks = 1; ; looks++) {
            try {
                return change.future().get(POLL_MILLIS, TimeUnit.MILLISECONDS);
            } catch (TimeoutException e) {
                Progress now = change.progress();
                boolean stays = isAlike(now, last); // Short-lived stages are not reported.
                if (stays && (!isAlike(now, printed) || (!now.equals(printed) && looks % POLLS_PER_LINE == 0))) {
                    output.progress(text(now));
                    printed = now;
                }
                last = now;
                if (looks % POLLS_PER_LINE == 0) {
                    watch.check();
                }
            }
        }
    }

    private static boolean isAlike(Progress one, Progress other) {
        return one.stage() == other.stage() && one.node() == other.node();
    }

    private static String text(Progress progress) {
        return switch (progress.stage()) {
            case WAITING -> "waiting: " + progress.why();
            case CATCHING_UP -> "node " + progress.node() + " is catching up, " + progress.slots() + " slots remaining";
            case PROPOSED -> "the change has been proposed";
            case GOVERNS -> "the new membership is in effect";
            case SETTLED -> "the new members have the complete state";
        };
    }

    private static void printResult(Output output, long id, Set<Integer> members, Set<Integer> removed)
            throws IOException {
        if (output.isJson()) {
            output.json(json -> {
                json.writeStartObject();
                json.writeNumberProperty("change", id);
                json.writeArrayPropertyStart("members");
                for (int member : members) {
                    json.writeNumber(member);
                }
                json.writeEndArray();
                json.writeEndObject();
            });
            return;
        }
        output.line("done: the members are " + joinIds(members)
                + (removed.isEmpty() ? "" : ". The directory of " + joinIds(removed) + " can be deleted"));
    }

    private static String joinIds(Set<Integer> nodes) {
        return new TreeSet<>(nodes).stream().map(String::valueOf).collect(Collectors.joining(", "));
    }

    private static CommandFailed failure(@Nullable Throwable cause, long id) {
        return cause instanceof PaxosException.NotExecuted
                ? new CommandFailed(CommandFailed.FAILED, String.valueOf(cause.getMessage()))
                : new CommandFailed(
                        CommandFailed.UNAVAILABLE,
                        (cause == null ? "the outcome of the change is unknown" : cause.getMessage())
                                + ". Retry the same change with --again " + id + "; it takes effect only once");
    }
}
