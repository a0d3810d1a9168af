package dev.multipaxos.transport.netty;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.GroupType;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.transport.netty.client.Callbacks;
import dev.multipaxos.transport.netty.client.ClientCall;
import dev.multipaxos.transport.netty.client.ClientRequestBudget;
import dev.multipaxos.transport.netty.client.ClientSettings;
import dev.multipaxos.transport.netty.client.ClientThread;
import dev.multipaxos.transport.netty.client.routing.ClientRuntime;
import dev.multipaxos.transport.netty.client.routing.HostClientRuntime;
import dev.multipaxos.transport.netty.io.EventLoops;
import dev.multipaxos.transport.netty.io.Resolver;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.client.ReadTerms;
import java.time.Duration;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;
import org.slf4j.event.Level;

/**
 * A client for the groups that run on {@link PaxosHost}s. It is used in a process that is not a host, and it addresses
 * each group by name. The client uses a single thread and one connection to each host, no matter how many groups it
 * calls. It finds a group again when the group changes its leader or moves to other hosts.
 *
 * <p><b>Sessions.</b> The client opens a session with each group and numbers the commands within that session. Each
 * command is therefore executed at most once, however often it is retried. After 20 s without a command, the client
 * abandons the session, so that the group can become idle. The next command opens a new session. If the state machine
 * implements {@code sessionEnded}, the session is kept alive until the client is closed.
 *
 * <p><b>Threads.</b> All methods may be called from any thread, and only {@link #close} blocks. Futures complete like
 * those of a {@link PaxosClient}: a stage that is chained to a future must be fast, or must be chained with one of the
 * {@code Async} methods.
 *
 * <p><b>Failures</b> are those of a {@link PaxosClient}, plus three that are reported before the deadline:
 *
 * <ul>
 *   <li>{@link PaxosException.NotHere} if no group has that name;
 *   <li>{@link PaxosException.OutcomeUnknown} if the group was removed while the command was in flight;
 *   <li>{@link PaxosException.NodeStopped} if the group has stopped on half of its hosts.
 * </ul>
 */
public final class HostClient implements AutoCloseable {

    private record Submitted(String group, ClientCall<Object> call, boolean isNear) {}

    private final Duration callDeadline;
    private final int payloadBytesMax;
    private final ClientRequestBudget budget;
    private final Callbacks callbacks;
    private final HostClientRuntime runtime;
    private final ClientThread thread;
    private final Queue<Submitted> submitted = new ConcurrentLinkedQueue<>();

    HostClient(
            ClientSettings settings,
            Duration deadline,
            int valueBytesMax,
            int callsMax,
            long bytesMax,
            boolean nativeEpoll) {
        callDeadline = deadline;
        payloadBytesMax = valueBytesMax;
        budget = new ClientRequestBudget(callsMax, bytesMax);
        EventLoops loops = new EventLoops(1, nativeEpoll, "paxos-client", Level.DEBUG);
        Resolver resolver = new Resolver("paxos-client-resolver");
        callbacks = new Callbacks(loops.next(), budget::hasPending, this::expire);
        // The write queue holds twice the pending bytes, because a retry may queue a call before its first copy is
        // sent.
        long outboundBytesMax = 2 * bytesMax + settings.frameBytesMax();
        runtime = new HostClientRuntime(settings, loops, callbacks, resolver, outboundBytesMax);
        thread = new ClientThread(settings, loops, resolver, callbacks, runtime, this::handOver, this::failSubmitted);
        thread.start();
    }

    /** {@return a builder} */
    public static Builder builder() {
        return new Builder();
    }

    /**
     * Returns a handle for a group. This method sends nothing and the handle holds no resources, so a new handle may be
     * created for each call.
     *
     * @param name the group's name
     * @param commands the codec for commands and queries, as in the group's {@link GroupType}
     * @param answers the codec for results, as in the group's {@link GroupType}
     * @param <C> the type of commands and queries
     * @param <R> the result type
     * @return the handle; each call through it goes to whichever group has this name at that time
     * @throws IllegalArgumentException if the name is empty, contains an unpaired surrogate, or is longer than {@link
     *     GroupType#NAME_BYTES_MAX}
     */
    public <C, R> Group<C, R> group(String name, Codec<C> commands, Codec<R> answers) {
        Bytes encoded = Bytes.utf8(Objects.requireNonNull(name, "name"));
        if (name.isEmpty() || encoded.length() > GroupType.NAME_BYTES_MAX) {
            throw new IllegalArgumentException("a group name must be 1 to " + GroupType.NAME_BYTES_MAX
                    + " bytes of UTF-8, but has " + encoded.length());
        } else if (!encoded.toUtf8().equals(name)) {
            throw new IllegalArgumentException("the group name contains an unpaired surrogate: " + name);
        }
        return new Group<>(
                name, Objects.requireNonNull(commands, "commands"), Objects.requireNonNull(answers, "answers"));
    }

    private void handOver() {
        for (Submitted next = submitted.poll(); next != null; next = submitted.poll()) {
            runtime.add(next.group(), next.call(), next.isNear());
        }
    }

    private void expire() {
        thread.endInPlaceOfLoop(false);
    }

    private void failSubmitted() {
        for (Submitted next = submitted.poll(); next != null; next = submitted.poll()) {
            ClientRuntime.endClosed(next.call());
        }
        callbacks.serve();
    }

    /**
     * Closes the client like {@link PaxosClient#close}: fails the pending calls, spends up to half a second closing the
     * sessions, closes the connections and joins all threads. Calling this method again has no effect.
     */
    @Override
    public void close() {
        thread.close();
    }

    /**
     * A handle for calling one group. {@link HostClient} describes threads and failures. Concurrent commands may be
     * executed in any order.
     *
     * @param <C> the type of commands and queries
     * @param <R> the result type
     */
    public final class Group<C, R> {
        private final String name;
        private final Codec<C> commands;
        private final Codec<R> answers;

        private Group(String name, Codec<C> commands, Codec<R> answers) {
            this.name = name;
            this.commands = commands;
            this.answers = answers;
        }

        /** {@return the group's name} */
        public String name() {
            return name;
        }

        /**
         * Proposes a command to the group's log, with the client's default deadline.
         *
         * @param command the command
         * @return the command's result; see {@link #propose(Object, Duration)}
         */
        public CompletableFuture<R> propose(C command) {
            return propose(command, callDeadline);
        }

        /**
         * Proposes a command to the group's log. The client retries as needed, and the command is executed at most
         * once.
         *
         * @param command the command
         * @param deadline how long to wait for the result
         * @return the command's result, or one of the failures listed at {@link HostClient}
         * @throws IllegalArgumentException if the encoded command is larger than {@link Builder#valueBytes}, or the
         *     deadline is not positive
         */
        public CompletableFuture<R> propose(C command, Duration deadline) {
            return submit(null, false, command, deadline);
        }

        /**
         * Runs a query with the client's default deadline.
         *
         * @param consistency the required consistency
         * @param query the argument of {@code StateMachine.query}
         * @return the query's result; see {@link #read(Consistency, Object, Duration)}
         */
        public CompletableFuture<R> read(Consistency consistency, C query) {
            return read(consistency, query, callDeadline);
        }

        /**
         * Runs a query on the host that leads the group, or on another host if no leader is known. The query does not
         * go through the log.
         *
         * @param consistency the required consistency
         * @param query the argument of {@code StateMachine.query}; it may run more than once
         * @param deadline how long to wait for the result
         * @return the query's result. The future fails with {@link PaxosException.QueryFailed} if the state machine or
         *     the authorizer rejects the query. The other failures are listed at {@link HostClient}
         * @throws IllegalArgumentException if the encoded query is larger than {@link Builder#valueBytes}, or the
         *     deadline is not positive
         */
        public CompletableFuture<R> read(Consistency consistency, C query, Duration deadline) {
            return submit(ReadTerms.of(consistency.name(), 0, 0), false, query, deadline);
        }

        /**
         * Runs a query on the nearest host, with the client's default deadline.
         *
         * @param query the argument of {@code StateMachine.query}
         * @return the query's result; see {@link #readNearest(Object, Duration)}
         */
        public CompletableFuture<R> readNearest(C query) {
            return readNearest(query, callDeadline);
        }

        /**
         * Runs a query with {@link Consistency#LOCAL} on the nearest host. Among the hosts that run the group, this is
         * the host that responds fastest to this client. No leader is needed. If that host disconnects, stops
         * responding or no longer runs the group, the query goes to another host. A result may therefore be older than
         * the previous result, and may not reflect this client's own commands.
         *
         * @param query the argument of {@code StateMachine.query}; it may run more than once
         * @param deadline how long to wait for the result
         * @return the query's result, or one of the failures listed at {@link #read(Consistency, Object, Duration)}
         * @throws IllegalArgumentException if the encoded query is larger than {@link Builder#valueBytes}, or the
         *     deadline is not positive
         */
        public CompletableFuture<R> readNearest(C query, Duration deadline) {
            return submit(ReadTerms.of(Consistency.LOCAL.name(), 0, 0), true, query, deadline);
        }

        // A call decodes its own result, so the event loop need not know the result type.
        @SuppressWarnings("unchecked")
        private CompletableFuture<R> submit(@Nullable ReadTerms terms, boolean isNear, C command, Duration deadline) {
            if (deadline.isNegative() || deadline.isZero()) {
                throw new IllegalArgumentException("the deadline " + deadline + " must be positive");
            }
            Bytes payload = commands.encode(command);
            if (payload.length() > payloadBytesMax) {
                throw new IllegalArgumentException("the command or query has " + payload.length()
                        + " bytes; this client sends at most " + payloadBytesMax + " (HostClient.Builder.valueBytes)");
            } else if (thread.isClosed()) {
                return CompletableFuture.failedFuture(ClientRuntime.closedException(false));
            } else if (!budget.enter(payload.length())) {
                return CompletableFuture.failedFuture(
                        new PaxosException.Overloaded("this client has reached its limit: " + budget
                                + " (HostClient.Builder.inFlight); the call was not sent, try again later"));
            }
            ClientCall<R> call = new ClientCall<>(
                    terms, null, 0, payload, PaxosClient.deadlineNanos(deadline), answers, budget, callbacks);
            submitted.add(new Submitted(name, (ClientCall<Object>) call, isNear));
            thread.wake();
            return call;
        }
    }

    /** Configures a client. {@link #servers} is required. Not thread-safe. */
    public static final class Builder {

        /** Supplies the defaults and the validation. Its codecs are unused. */
        private final PaxosClient.Builder<?, ?> delegate =
                PaxosClient.builder(Codec.int64(), Codec.int64()).group(BootstrapConfig.CATALOG);

        private Builder() {}

        /**
         * Sets the hosts to contact first. A subset is enough, because the client discovers the others.
         *
         * @param servers the addresses, each as {@code host:port}
         * @return this
         */
        public Builder servers(String... servers) {
            delegate.servers(servers);
            return this;
        }

        /**
         * Sets the timeout of calls that specify no deadline. The default is 10 s.
         *
         * @param deadline the timeout
         * @return this
         */
        public Builder deadline(Duration deadline) {
            delegate.deadline(deadline);
            return this;
        }

        /**
         * Sets how long the client waits for any response from a group before it tries another host. The default is 1
         * s, and the interval doubles with each consecutive retry.
         *
         * @param retryInterval the interval
         * @return this
         */
        public Builder retryInterval(Duration retryInterval) {
            delegate.retryInterval(retryInterval);
            return this;
        }

        /**
         * Sets the timeout for connecting. The handshake that follows has a separate timeout of the same length. The
         * default is 2 s.
         *
         * @param connectDeadline the timeout
         * @return this
         */
        public Builder connectDeadline(Duration connectDeadline) {
            delegate.connectDeadline(connectDeadline);
            return this;
        }

        /**
         * Limits the pending calls, counted across all groups. The default is 4,096 calls and 16 MiB. A call that
         * exceeds a limit fails immediately.
         *
         * @param calls the maximum number of pending calls
         * @param bytes the maximum total size of their encoded commands and queries
         * @return this
         */
        public Builder inFlight(int calls, long bytes) {
            delegate.inFlight(calls, bytes);
            return this;
        }

        /**
         * Sets the maximum size of an encoded command or query. The default is 1 MiB. It should equal the hosts' {@link
         * dev.multipaxos.Limits#valueBytes}.
         *
         * @param valueBytes the size in bytes
         * @return this
         */
        public Builder valueBytes(int valueBytes) {
            delegate.valueBytes(valueBytes);
            return this;
        }

        /**
         * Sets the maximum frame size. The default is 4 MiB. It should equal the hosts' {@link
         * dev.multipaxos.Limits#frameBytes}.
         *
         * @param frameBytes the size in bytes
         * @return this
         */
        public Builder frameBytes(int frameBytes) {
            delegate.frameBytes(frameBytes);
            return this;
        }

        /**
         * Sets whether to use Linux's native epoll where it is available. The default is true.
         *
         * @param nativeEpoll false to use Java NIO on all platforms
         * @return this
         */
        public Builder nativeEpoll(boolean nativeEpoll) {
            delegate.nativeEpoll(nativeEpoll);
            return this;
        }

        /**
         * Enables TLS. By default the client uses plaintext.
         *
         * @param tls the client's identity and the certificates that it trusts
         * @return this
         */
        public Builder tls(Tls tls) {
            delegate.tls(tls);
            return this;
        }

        /**
         * Sets how long a session may go without a command. After this time the client abandons the session, or renews
         * it if the state machine implements {@code sessionEnded}. The default is 20 s. A shorter time suits a client
         * that calls many groups, each only once, because the client drops its state for each group sooner. However,
         * sessions are then opened and renewed more often.
         *
         * @param sessionIdle the time, from 1 ms to 20 s
         * @return this
         */
        public Builder sessionIdle(Duration sessionIdle) {
            delegate.keepAliveInterval(Objects.requireNonNull(sessionIdle, "sessionIdle"));
            return this;
        }

        /**
         * Starts the client. It connects in the background, and calls wait for the connection.
         *
         * @return the running client
         * @throws PaxosException.InvalidConfiguration if any setting is invalid; the message lists all problems
         */
        public HostClient start() {
            return delegate.startForHosts();
        }
    }
}
