package dev.multipaxos.tools;

import dev.multipaxos.HostStatus;
import dev.multipaxos.operator.ClusterSurvey;
import dev.multipaxos.operator.Operator;
import dev.multipaxos.operator.remote.Waits;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code paxos transfer}. */
@Command(
        name = "transfer",
        sortOptions = false,
        abbreviateSynopsis = true,
        description =
                "Transfers leadership to another member, for example before maintenance on the leader's machine. For hosts, use --group for one group or --from for all groups of a host.",
        footer = {
            "",
            "Example: ${ROOT-COMMAND-NAME} transfer 2 --at db1:7001,db2:7001",
            "         ${ROOT-COMMAND-NAME} transfer 2 --group alice --at h1:7101",
            "         ${ROOT-COMMAND-NAME} transfer --from 3 --at h1:7101"
        })
@SuppressWarnings({"UnusedVariable", "NullAway.Init", "FieldMayBeFinal"}) // picocli sets the fields
final class TransferCommand implements Callable<Integer> {

    private static final Duration DEFAULT_PERIOD = Duration.ofMinutes(10);
    private static final long POLL_MILLIS = 200;

    /**
     * The minimum time to wait for progress while a host transfers the leadership of all its groups. A host starts
     * transfers only once a second, so a very short timeout could expire before any progress is visible.
     */
    private static final Duration TIMEOUT_MIN = Duration.ofSeconds(3);

    @Parameters(
            arity = "0..1",
            paramLabel = "MEMBER",
            description = "the id of the new leader; the default is the most up-to-date member")
    private int member = 0;

    @Option(
            names = "--from",
            paramLabel = "HOST",
            description = "for hosts: transfer the leadership of all groups off this host")
    private @Nullable Integer from;

    @Option(
            names = "--for",
            paramLabel = "TIME",
            description =
                    "with --from: how long the host avoids leading: 10m (the default), 2h; 0 or a restart ends this")
    private @Nullable String period;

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
        if (from == null ? period != null : member != 0) {
            throw new CommandFailed(
                    CommandFailed.USAGE,
                    from == null ? "--for needs --from" : "specify either MEMBER or --from, not both");
        }
        Duration drained = period == null
                ? DEFAULT_PERIOD
                : period.strip().equals("0")
                        ? Duration.ZERO
                        : Setting.ofOption("--for", period).duration();
        Cluster cluster = connection.cluster();
        Integer host = from;
        return cluster.onTarget(
                target -> host == null ? transfer(cluster, target) : drain(cluster, target, host, drained));
    }

    private int transfer(Cluster cluster, Target target) throws IOException {
        if (target.isHosts() && member != 0) {
            ClusterSurvey survey = target.operator().listMembers(cluster.addresses());
            if (Surveys.member(survey, target, member).isWitness()) {
                throw new CommandFailed(CommandFailed.FAILED, "host " + member + " is a witness, which cannot lead");
            }
        }
        int leader = target.operator().transferLeadership(cluster.addresses(), member);
        if (output.isJson()) {
            output.json(json -> {
                json.writeStartObject();
                json.writeNumberProperty("leader", target.id(leader));
                json.writeEndObject();
            });
        } else {
            output.line(target.name(leader) + " is the leader" + target.ofGroup());
        }
        if (target.isWholeHostCluster()) {
            output.progress(
                    "the groups keep their leaders: use --group for one group, or --from for all groups of a host");
        }
        if (member != 0 && target.id(leader) != member) {
            String kind = target.isHosts() ? "host" : "member";
            throw new CommandFailed(
                    CommandFailed.FAILED,
                    "another " + kind + " took over instead of " + kind + " " + member + "; try again");
        }
        return 0;
    }

    private int drain(Cluster cluster, Target target, int host, Duration drained) throws IOException {
        target.requireHosts("--from");
        target.requireNoGroup("--from");
        Operator operator = target.operator();
        ClusterSurvey hosts = operator.survey(cluster.addresses(), id -> id == host);
        String address = Surveys.reached(Surveys.member(hosts, host));
        operator.drain(address, drained).join();
        HostStatus status = operator.hostStatus(address).join();
        String catalogProblem = "";
        if (!drained.isZero()) {
            if (status.catalogLeader() == host) {
                catalogProblem = operator.transferLeadership(address, 0)
                        .handle((leader, failure) -> failure == null ? "" : Waits.reason(address, failure))
                        .join();
            }
            status = awaitDrained(
                    operator, address, cluster.timeout().compareTo(TIMEOUT_MIN) < 0 ? TIMEOUT_MIN : cluster.timeout());
        }
        int leading = status.leading();
        boolean leadsCatalog = status.catalogLeader() == host;
        boolean isDone = drained.isZero() || (leading == 0 && !leadsCatalog);
        if (output.isJson()) {
            output.json(json -> {
                json.writeStartObject();
                json.writeNumberProperty("host", host);
                json.writeNumberProperty("leadingGroups", leading);
                json.writeBooleanProperty("leadsCatalog", leadsCatalog);
                json.writeEndObject();
            });
        } else if (isDone) {
            output.line("host " + host + (drained.isZero() ? " can lead groups again" : " leads no group"));
        } else {
            if (leading > 0) {
                output.line(
                        "host " + host + " still leads " + leading
                                + " of its groups, because no other host has taken over. A group needs a second replica that is reachable and up to date. The host keeps trying");
            }
            if (leadsCatalog) {
                output.line("host " + host + " still leads the catalog"
                        + (catalogProblem.isEmpty() ? "" : ": " + catalogProblem));
            }
        }
        return isDone ? 0 : CommandFailed.FAILED;
    }

    /**
     * {@return the host's status once it leads no group, or once the number of groups that it leads has not fallen for
     * the given time}
     */
    private HostStatus awaitDrained(Operator operator, String address, Duration timeout) {
        Executor later = CompletableFuture.delayedExecutor(POLL_MILLIS, TimeUnit.MILLISECONDS);
        int fewest = Integer.MAX_VALUE;
        long progressNanos = System.nanoTime();
        while (true) {
            HostStatus status = operator.hostStatus(address).join();
            if (status.leading() == 0
                    || (status.leading() >= fewest && System.nanoTime() - progressNanos >= timeout.toNanos())) {
                return status;
            } else if (status.leading() < fewest) {
                fewest = status.leading();
                progressNanos = System.nanoTime();
                output.progress("groups left: " + fewest);
            }
            CompletableFuture.runAsync(() -> {}, later).join();
        }
    }
}
