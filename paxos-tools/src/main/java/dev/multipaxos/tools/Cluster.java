package dev.multipaxos.tools;

import static java.util.Objects.requireNonNull;

import dev.multipaxos.ChangeFeed;
import dev.multipaxos.Codec;
import dev.multipaxos.Limits;
import dev.multipaxos.PaxosException;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.operator.ClusterSurvey;
import dev.multipaxos.operator.Operator;
import dev.multipaxos.runtime.cluster.startup.DiscoveryRequests;
import dev.multipaxos.transport.netty.HostClient;
import dev.multipaxos.transport.netty.NettyOptions;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.transport.netty.PaxosClient;
import dev.multipaxos.wire.ErrorCode;
import dev.multipaxos.wire.client.DiscoveryResponse;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The members that a command contacts.
 *
 * @param addresses the addresses, as {@code host:port}
 * @param place where the addresses were specified: either the name of an option, or a file and a line number
 * @param timeout how long to wait for a response
 * @param snapshotTimeout how long to wait for a snapshot that makes no progress
 * @param selected the setting that selects a group: a name for hosts, or an id for nodes; null if there is none
 * @param protection the credentials, or the choice of plaintext
 */
record Cluster(
        List<String> addresses,
        String place,
        Duration timeout,
        Duration snapshotTimeout,
        @Nullable Setting selected,
        Protection protection) {

    /**
     * The largest frame size that a member can be configured with. The tool uses this size so that it accepts any
     * command and any part of a snapshot.
     */
    private static final int FRAME_BYTES_MAX = 128 << 20;

    private static final Duration CONNECT_MAX = Duration.ofSeconds(2);
    private static final Duration HALF_MIN = Duration.ofMillis(1);
    private static final Duration HALF_MAX = Duration.ofHours(1);

    /** Work that needs a {@link Target}. */
    interface TargetTask<T> {
        T run(Target target) throws IOException;
    }

    /** Work that needs an {@link Operator}. */
    interface Task<T> {
        T run(Operator operator) throws IOException;
    }

    /** {@return the group id of standalone nodes} {@link #target} rejects a setting that is not an id. */
    int group() {
        return selected != null && selected.isPositive() ? selected.positive() : 1;
    }

    /**
     * Finds out whether the members are hosts or standalone nodes. Also checks the selected group, which must be a name
     * for hosts and an id for nodes.
     */
    Target target(Operator operator) throws IOException {
        Operator view;
        try {
            view = selected == null ? operator : operator.group(selected.value());
        } catch (IllegalArgumentException e) {
            throw requireNonNull(selected).wrong("is not a group: " + e.getMessage());
        }
        if (operator.isHostCluster(addresses)) {
            return new Target(view, true, selected == null ? null : selected.value());
        } else if (selected != null && !selected.isPositive()) {
            throw selected.wrong("is not a number from 1 to " + Integer.MAX_VALUE
                    + ". The members are standalone nodes, and only the groups of hosts have names");
        }
        return new Target(operator, false, null);
    }

    /** Like {@link #withOperator}, but passes the {@link #target} to the task. */
    <T> T onTarget(TargetTask<T> task) throws IOException {
        return withOperator(operator -> task.run(target(operator)));
    }

    /** {@return a client, which the caller closes} */
    PaxosClient<Bytes, Bytes> client(Collection<String> servers) {
        PaxosClient.Builder<Bytes, Bytes> builder = PaxosClient.builder(Codec.bytes(), Codec.bytes())
                .servers(servers.toArray(String[]::new))
                .group(group())
                .deadline(timeout)
                .connectDeadline(connectDeadline())
                .nativeEpoll(false); // Native epoll would only slow down startup.
        protection.configure(builder::tls, builder::insecure);
        try {
            return builder.start();
        } catch (PaxosException.InvalidConfiguration e) {
            throw new CommandFailed(CommandFailed.USAGE, String.valueOf(e.getMessage()));
        }
    }

    /** Runs a task with the change feed of the target's group, whose members a survey has found. */
    <T> T onFeed(Target target, ClusterSurvey survey, Function<ChangeFeed<Bytes>, T> task) {
        String[] servers =
                survey.responding().stream().map(ClusterSurvey.Entry::reachedAt).toArray(String[]::new);
        if (servers.length == 0) {
            throw CommandFailed.withoutStatus(survey.members().get(0).failure());
        }
        String name = target.group();
        if (name == null) {
            try (PaxosClient<Bytes, Bytes> client = client(List.of(servers))) {
                return task.apply(client.changeFeed());
            }
        }
        HostClient.Builder builder = HostClient.builder()
                .servers(servers)
                .deadline(timeout)
                .connectDeadline(connectDeadline())
                .nativeEpoll(false);
        protection.configure(builder::tls, builder::insecure);
        try (HostClient client = builder.start()) {
            return task.apply(client.group(name, Codec.bytes(), Codec.bytes()).changeFeed());
        }
    }

    private Duration connectDeadline() {
        Duration half = half();
        return half.compareTo(CONNECT_MAX) < 0 ? half : CONNECT_MAX;
    }

    /**
     * Runs a task with an {@link Operator}. If the task fails, this method adds advice about the command-line options
     * to the error message.
     */
    <T> T withOperator(Task<T> task) throws IOException {
        try (Operator operator = operator(transport())) {
            return task.run(operator);
        } catch (PaxosException.InvalidConfiguration e) {
            throw new CommandFailed(CommandFailed.USAGE, place + ": " + String.join("; ", e.problems()));
        } catch (PaxosException.NotHere e) {
            boolean isGarbled = selected != null && selected.value().contains("\uFFFD");
            throw new CommandFailed(
                    CommandFailed.FAILED,
                    e.getMessage()
                            + (isGarbled
                                    ? ". Java could not decode the name: use a UTF-8 locale, such as LC_ALL=C.UTF-8"
                                    : ". 'paxos status --groups' lists the groups"));
        } catch (PaxosException.Unavailable e) {
            throw new CommandFailed(CommandFailed.UNAVAILABLE, e.getMessage() + advice(e));
        }
    }

    private String advice(PaxosException failure) {
        if (!ErrorCode.NO_RESPONSE.isAttachedTo(failure)
                || ErrorCode.UNSUPPORTED.isAttachedTo(failure)
                || ErrorCode.DENIED.isAttachedTo(failure)) {
            return "";
        }
        if (!ErrorCode.TLS.isAttachedTo(failure)) {
            return "\nStart a member, or specify the members' addresses with --at";
        }
        return protection.tls() == null
                ? "\nTo connect with TLS, " + Protection.HOW_TO_GIVE_CREDENTIALS
                : "\nCheck the addresses and the credentials. If some members have no TLS yet, specify --plain-too";
    }

    /** {@return the name of the cluster that a node without an id is waiting for; empty if the node does not say} */
    String nameAt(String address) throws IOException {
        NettyTransport transport = transport();
        Operator operator = operator(transport); // The operator starts and closes the transport.
        try (operator) {
            DiscoveryResponse response = new DiscoveryRequests(transport, group(), "")
                    .send(address, false)
                    .join()
                    .response();
            return response == null ? "" : response.cluster();
        }
    }

    private NettyTransport transport() {
        NettyOptions options = NettyOptions.defaults()
                // The transport requires queues that can hold the largest frame. The tool never fills them.
                .withPeerOutboundBytesMax(2 * FRAME_BYTES_MAX)
                .withClientOutboundBytesMax(2 * FRAME_BYTES_MAX)
                // The transport's time limit for a request is twice the handshake deadline. Use half of the timeout
                // here, so that the request ends within the timeout.
                .withHandshakeDeadline(half())
                .withNativeEpoll(false);
        return protection.transport(options);
    }

    private Operator operator(NettyTransport transport) {
        try {
            return Operator.start(transport, group(), Limits.defaults().withFrameBytes(FRAME_BYTES_MAX))
                    .withTimeouts(timeout, snapshotTimeout);
        } catch (IOException e) {
            throw new CommandFailed(CommandFailed.USAGE, CommandFailed.text(e));
        } catch (PaxosException.InvalidConfiguration e) {
            throw new CommandFailed(CommandFailed.USAGE, String.valueOf(e.getMessage()));
        }
    }

    /**
     * {@return half of the timeout, clamped to the range allowed for connections} A failed connection attempt is then
     * detected before the timeout expires.
     */
    private Duration half() {
        Duration half = timeout.dividedBy(2);
        return half.compareTo(HALF_MIN) < 0 ? HALF_MIN : half.compareTo(HALF_MAX) > 0 ? HALF_MAX : half;
    }
}
