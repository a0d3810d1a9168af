package dev.multipaxos.transport.netty;

import dev.multipaxos.Bookmark;
import dev.multipaxos.ChangeFeed;
import dev.multipaxos.Codec;
import dev.multipaxos.Freshness;
import dev.multipaxos.Limits;
import dev.multipaxos.Members;
import dev.multipaxos.MembershipChange;
import dev.multipaxos.PaxosException;
import dev.multipaxos.RemoteGroup;
import dev.multipaxos.Timing;
import dev.multipaxos.Watch;
import dev.multipaxos.sender.SubmitFrames;
import dev.multipaxos.transport.netty.client.ClientChange;
import dev.multipaxos.transport.netty.client.ClientThread;
import dev.multipaxos.transport.netty.client.ListCall;
import dev.multipaxos.transport.netty.client.MembersCall;
import dev.multipaxos.transport.netty.client.RemoteCalls;
import dev.multipaxos.transport.netty.client.connect.ClientSettings;
import dev.multipaxos.transport.netty.client.routing.MemberLocator;
import dev.multipaxos.transport.netty.io.HostPort;
import dev.multipaxos.transport.netty.tls.TlsContext;
import dev.multipaxos.util.AddressParts;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A client of a cluster, for processes that are not members. Starting from a few addresses, it finds the leader and
 * follows leader changes. It numbers its commands within a session, so each command is executed at most once, however
 * often it is retried.
 *
 * <p>Calls are asynchronous. Calls that are submitted while the client is sending earlier calls are batched into one
 * frame (network message). Concurrent commands may be executed in any order. To order two commands, wait for the result
 * of the first, or implement {@link dev.multipaxos.OrderedStateMachine}.
 *
 * <p><b>Threads.</b> All methods may be called from any thread, and only {@link #close} blocks. Futures complete on the
 * thread that reads the responses, {@code paxos-client-N}. A stage that is chained to a future blocks the whole client
 * while it runs. It must therefore be fast, or be chained with one of the {@code Async} methods. If code on the thread
 * {@code paxos-client-N} calls {@code join} or {@code get} on an incomplete future, that call immediately throws an
 * {@link IllegalStateException}. If a callback blocks in any other way, the deadlines of all calls still apply,
 * and the thread {@code paxos-client-callbacks} runs the other callbacks. All threads are daemons.
 *
 * <p><b>Failures.</b> Futures fail with a {@link PaxosException}, whose type shows whether a command may have been
 * executed:
 *
 * <ul>
 *   <li>{@link PaxosException.Overloaded}, immediately if the call exceeds a limit on pending calls, and later if the
 *       command is refused while it waits in a queue;
 *   <li>{@link PaxosException.Unavailable} if the command was never sent;
 *   <li>{@link PaxosException.OutcomeUnknown}, at the deadline, if the command was sent;
 *   <li>{@link PaxosException.DiskFull} if no member had disk space for the command before the deadline (a single-node
 *       cluster reports this immediately);
 *   <li>{@link PaxosException.SessionExpired} if the cluster no longer has the session;
 *   <li>{@link PaxosException.NodeStopped} if the client was closed.
 * </ul>
 *
 * @param <C> the type of commands and queries
 * @param <R> the result type
 */
public final class PaxosClient<C, R extends @Nullable Object> implements RemoteGroup<C, R>, AutoCloseable {

    private final ClientThread thread;
    private final RemoteCalls<C, R> calls;

    private PaxosClient(ClientSettings settings, Codec<C> commands, Codec<R> results) {
        thread = new ClientThread(settings, MemberLocator::new);
        calls = new RemoteCalls<>(thread, "", commands, results);
    }

    /**
     * Creates a builder for a client.
     *
     * @param commands the codec for commands and queries; it must match the members' codec
     * @param answers the codec for results; it must match the members' codec
     * @param <C> the type of commands and queries
     * @param <R> the result type
     */
    public static <C, R extends @Nullable Object> Builder<C, R> builder(Codec<C> commands, Codec<R> answers) {
        return new Builder<>(Objects.requireNonNull(commands, "commands"), Objects.requireNonNull(answers, "answers"));
    }

    @Override
    public Duration defaultDeadline() {
        return thread.settings().deadline();
    }

    @Override
    public CompletableFuture<R> propose(C command, Duration deadline) {
        return calls.propose(command, null, deadline);
    }

    @Override
    public CompletableFuture<R> propose(C command, Bookmark seen, Duration deadline) {
        return calls.propose(command, Objects.requireNonNull(seen, "bookmark"), deadline);
    }

    @Override
    public CompletableFuture<R> read(Freshness freshness, C query, Duration deadline) {
        return calls.read(freshness, false, query, deadline);
    }

    @Override
    public Watch watch(C query, Consumer<? super R> listener) {
        return calls.watch(query, listener);
    }

    @Override
    public ChangeFeed<C> changeFeed() {
        return calls.changeFeed(defaultDeadline());
    }

    /**
     * Returns the interface for changing the cluster's membership, like {@link dev.multipaxos.PaxosNode#members} on a
     * member. Each change counts as one pending call of this client.
     *
     * @return the interface for membership changes. A change has its own timeout, {@link Members#DEADLINE} by default.
     *     The future of a change completes like the futures of this client's other calls. It may fail as described at
     *     {@link Members}, or with {@link PaxosException.Overloaded} or {@link PaxosException.NodeStopped}
     */
    public Members members() {
        return Members.by(this::change);
    }

    private MembershipChange change(Members.Request request) {
        long id = request.id() == 0 ? ThreadLocalRandom.current().nextLong() | 1 : request.id();
        ClientChange change = new ClientChange(
                request, id, thread.deadlineNanos(request.deadline()), thread.budget(), thread.callbacks());
        submit(change);
        return change;
    }

    /**
     * Lists the members, with the client's default deadline.
     *
     * <p>The response comes from a node that is in contact with a leader and has caught up. If the connected member
     * knows no leader for two seconds, the result is that member's own view, with leader 0 and {@code settled} false.
     *
     * @return the members. The future may fail with {@link PaxosException.Unavailable}, {@link
     *     PaxosException.Overloaded} or {@link PaxosException.NodeStopped}
     */
    public CompletableFuture<MemberList> listMembers() {
        long id = ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE);
        ListCall call = new ListCall(id, thread.deadlineNanos(defaultDeadline()), thread.budget(), thread.callbacks());
        submit(call);
        return call;
    }

    private void submit(MembersCall<?> call) {
        try {
            thread.reserve(0);
        } catch (PaxosException refusal) {
            call.completeExceptionally(refusal);
            return;
        }
        thread.submit(call);
    }

    /**
     * Closes the client: fails the pending calls, spends up to half a second closing the session on the cluster, closes
     * the connection and joins all threads. Calling this method again has no effect.
     *
     * <p>The client first closes its subscriptions, elections and lock observers, and stays usable until they have
     * returned. Subscriptions then have one second to save their positions.
     *
     * <p>This method waits up to 10 s in total for that work and for running callbacks. It then logs where the code is
     * blocked. When called from a callback of one of the client's futures or watches, this method only starts the
     * shutdown, and another thread completes it.
     */
    @Override
    public void close() {
        thread.close();
    }

    /**
     * Configures a client. {@link #servers} is required.
     *
     * @param <C> the type of commands and queries
     * @param <R> the result type
     */
    public static final class Builder<C, R extends @Nullable Object> {
        private final Codec<C> commands;
        private final Codec<R> results;
        private List<String> servers = List.of();
        private Duration deadline = Duration.ofSeconds(10);
        private Duration retryInterval = Duration.ofSeconds(1);
        private Duration connectDeadline = Duration.ofSeconds(2);
        private int callsMax = 4_096;
        private long bytesMax = 16 << 20;
        private int valueBytesMax = Limits.defaults().valueBytes();
        private int frameBytesMax = Limits.defaults().frameBytes();
        private int group = 1;
        private boolean nativeEpoll = true;
        private @Nullable Tls tls;
        private boolean isInsecure;
        private Duration keepAliveInterval = Timing.SESSION_TIMEOUT.dividedBy(3);

        private Builder(Codec<C> commands, Codec<R> results) {
            this.commands = commands;
            this.results = results;
        }

        /**
         * Sets the members to contact first. A subset is enough, because the client discovers the others. The
         * address of a load balancer works too: any member relays the connection to a member that the client cannot
         * reach.
         *
         * @param servers the addresses, each as {@code host:port}
         */
        public Builder<C, R> servers(String... servers) {
            this.servers = List.of(servers);
            return this;
        }

        /** Sets the timeout of calls that specify no deadline. The default is 10 s. */
        public Builder<C, R> deadline(Duration deadline) {
            this.deadline = Objects.requireNonNull(deadline, "deadline");
            return this;
        }

        /**
         * Sets how long the client waits for a silent member before it tries another. The default is 1 s, and the
         * interval doubles with each consecutive retry. Two round trips and the transfer of a large frame do not count.
         * If a slow leader confirms that it still leads, the client waits for up to 16 intervals.
         */
        public Builder<C, R> retryInterval(Duration retryInterval) {
            this.retryInterval = Objects.requireNonNull(retryInterval, "retryInterval");
            return this;
        }

        /**
         * Sets the timeout for connecting. The handshake that follows has a separate timeout of the same length, which
         * grows up to fourfold while TLS handshakes time out. The default is 2 s.
         */
        public Builder<C, R> connectDeadline(Duration connectDeadline) {
            this.connectDeadline = Objects.requireNonNull(connectDeadline, "connectDeadline");
            return this;
        }

        /**
         * Limits the pending calls. The default is 4,096 calls and 16 MiB. A call that exceeds a limit fails
         * immediately. The same limits apply separately to the watches, observed locks and waiting reads of the change
         * feed.
         *
         * @param calls the maximum number of pending calls
         * @param bytes the maximum total size of their encoded commands and queries
         */
        public Builder<C, R> inFlight(int calls, long bytes) {
            callsMax = calls;
            bytesMax = bytes;
            return this;
        }

        /**
         * Sets the maximum size of a command or query. The default is 1 MiB. It should equal the members'
         * {@link Limits#valueBytes}, because the members reject a larger command ({@link PaxosException.NotExecuted}).
         *
         * @param valueBytes the encoded size in bytes
         */
        public Builder<C, R> valueBytes(int valueBytes) {
            valueBytesMax = valueBytes;
            return this;
        }

        /**
         * Sets the maximum frame size. The default is 4 MiB. It should equal the members' {@link Limits#frameBytes}. If
         * the client's limit is smaller, a response that exceeds the limit closes the client's connection.
         *
         * @param frameBytes the size in bytes
         */
        public Builder<C, R> frameBytes(int frameBytes) {
            frameBytesMax = frameBytes;
            return this;
        }

        /**
         * Sets the group to call. The default is 1.
         *
         * @param group the group's id
         */
        public Builder<C, R> group(int group) {
            this.group = group;
            return this;
        }

        /**
         * Sets whether to use Linux's native epoll where it is available. The default is true.
         *
         * @param nativeEpoll false to use Java NIO on all platforms
         */
        public Builder<C, R> nativeEpoll(boolean nativeEpoll) {
            this.nativeEpoll = nativeEpoll;
            return this;
        }

        /**
         * Enables TLS. A client with neither TLS nor {@link #insecure} connects only to loopback addresses.
         *
         * @param tls the client's {@linkplain Tls#token token} or certificate
         */
        public Builder<C, R> tls(Tls tls) {
            this.tls = Objects.requireNonNull(tls, "tls");
            return this;
        }

        /** Allows plaintext connections to any address, for members that use {@link NettyTransport#insecure()}. */
        public Builder<C, R> insecure() {
            isInsecure = true;
            return this;
        }

        /** Changes how long a session may be idle, for tests and {@link HostClient.Builder#sessionIdle}. */
        Builder<C, R> keepAliveInterval(Duration value) {
            keepAliveInterval = value;
            return this;
        }

        /**
         * Starts the client. It connects in the background. A call that is made in the meantime waits for the
         * connection.
         *
         * @return the running client
         * @throws PaxosException.InvalidConfiguration if any setting is invalid; the message lists all problems
         */
        public PaxosClient<C, R> start() {
            return new PaxosClient<>(settings("PaxosClient.Builder"), commands, results);
        }

        /** Validates all settings. */
        ClientSettings settings(String builder) {
            List<String> problems = new ArrayList<>();
            List<HostPort> addresses = new ArrayList<>();
            for (String server : servers) {
                try {
                    addresses.add(HostPort.parseRemote(server));
                } catch (IllegalArgumentException e) {
                    problems.add(String.valueOf(e.getMessage()));
                }
            }
            if (servers.isEmpty()) {
                problems.add("servers(…) is missing: specify at least one member, as host:port");
            }
            checkDuration(problems, "deadline", deadline);
            checkDuration(problems, "retryInterval", retryInterval);
            checkDuration(problems, "connectDeadline", connectDeadline);
            check(problems, callsMax >= 1, "inFlight: " + callsMax + " calls is too few; the limit must be at least 1");
            check(
                    problems,
                    bytesMax >= 1 && bytesMax <= 1L << 40,
                    "inFlight: " + bytesMax + " bytes is out of range; the limit must be between 1 and 2^40");
            check(
                    problems,
                    frameBytesMax >= 16 << 10 && frameBytesMax <= 128 << 20,
                    "frameBytes " + frameBytesMax + " must be between 16384 and 134217728");
            check(
                    problems,
                    valueBytesMax >= 1 && valueBytesMax <= SubmitFrames.payloadBytesMax(frameBytesMax),
                    "valueBytes " + valueBytesMax + " must be at least 1 and fit into a frame of " + frameBytesMax);
            check(
                    problems,
                    keepAliveInterval.compareTo(Duration.ofMillis(1)) >= 0
                            && keepAliveInterval.compareTo(Timing.SESSION_TIMEOUT.dividedBy(3)) <= 0,
                    "sessionIdle " + keepAliveInterval + " must be between 1 ms and 20 s");
            check(problems, group >= 1, "group " + group + " must be positive");
            boolean isLoopbackOnly = tls == null && !isInsecure;
            check(problems, tls == null || !isInsecure, "both tls(…) and insecure() are set: choose one");
            addresses.stream()
                    .filter(address -> isLoopbackOnly && !AddressParts.isLoopback(address.toString()))
                    .findFirst()
                    .ifPresent(address -> problems.add(address + " is not a loopback address, so the client needs TLS:"
                            + " give it a token or certificate with tls(…). If the members use plaintext, choose"
                            + " insecure()"));
            TlsContext tlsContext = null;
            try {
                tlsContext = tls == null ? null : tls.load("paxos-client");
            } catch (IOException e) {
                problems.add(String.valueOf(e.getMessage()));
            }
            if (!problems.isEmpty()) {
                throw new PaxosException.InvalidConfiguration(problems);
            }
            return new ClientSettings(
                    builder,
                    addresses,
                    group,
                    callsMax,
                    bytesMax,
                    valueBytesMax,
                    frameBytesMax,
                    deadline,
                    connectDeadline,
                    retryInterval,
                    keepAliveInterval,
                    nativeEpoll,
                    tlsContext,
                    isLoopbackOnly);
        }

        private static void checkDuration(List<String> problems, String name, Duration value) {
            check(
                    problems,
                    value.compareTo(Duration.ofMillis(1)) >= 0 && value.compareTo(ClientSettings.DEADLINE_MAX) <= 0,
                    name + " " + value + " must be between 1 ms and 1 day");
        }

        private static void check(List<String> problems, boolean ok, String problem) {
            if (!ok) {
                problems.add(problem);
            }
        }
    }
}
