package dev.multipaxos.transport.netty;

import dev.multipaxos.Bookmark;
import dev.multipaxos.ChangeFeed;
import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.Freshness;
import dev.multipaxos.GroupType;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.RemoteGroup;
import dev.multipaxos.Watch;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.ForwardingTransport;
import dev.multipaxos.transport.netty.client.ClientThread;
import dev.multipaxos.transport.netty.client.RemoteCalls;
import dev.multipaxos.transport.netty.client.connect.ClientSettings;
import dev.multipaxos.transport.netty.client.routing.HostCluster;
import dev.multipaxos.wire.BootstrapConfig;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A client for the groups that run on {@link PaxosHost}s. It is used in a process that is not a host, and it addresses
 * each group by name. The client uses a single thread and one connection to each host, no matter how many groups it
 * calls. It finds a group again when the group changes its leader or moves to other hosts.
 *
 * <p><b>Sessions.</b> The client opens a session with each group and numbers the commands within that session. Each
 * command is therefore executed at most once, however often it is retried. After 20 s without a command, the client
 * abandons the session, so that the group can become idle. The next command opens a new session. If the state machine
 * implements {@code sessionEnded}, the session is kept alive until the client is closed, because an expiry would
 * wrongly report that the client is gone.
 *
 * <p><b>Watches.</b> A watch reports each change of a query's result. It follows its group across failovers, restarts
 * and moves, and {@linkplain Watch#ended ends} with {@link PaxosException.NotHere} when the group is removed. A replica
 * does not become idle while it serves a watch.
 *
 * <p><b>Threads.</b> All methods may be called from any thread, and only {@link #close} blocks. Futures complete like
 * those of a {@link PaxosClient}: a stage that is chained to a future must be fast, or must be chained with one of the
 * {@code Async} methods.
 *
 * <p><b>Failures</b> are those of a {@link PaxosClient}. In addition, a call fails without waiting for its deadline in
 * three cases:
 *
 * <ul>
 *   <li>{@link PaxosException.NotHere} if no group has that name;
 *   <li>{@link PaxosException.OutcomeUnknown} if the group was removed while the command was in flight;
 *   <li>{@link PaxosException.NodeStopped} if the group has stopped on at least half of its hosts.
 * </ul>
 *
 * <p>A majority of all hosts is needed to determine that a group does not exist. If a group is removed and created
 * again, later calls go to the new group, in a new session. A command that was in flight never reaches the new group.
 */
public final class HostClient implements AutoCloseable {

    private final ClientThread thread;

    private HostClient(ClientSettings settings) {
        thread = new ClientThread(settings, HostCluster::new);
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
    public <C, R extends @Nullable Object> Group<C, R> group(String name, Codec<C> commands, Codec<R> answers) {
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

    /**
     * Closes the client like {@link PaxosClient#close}: closes its background work and waits for it, fails the pending
     * calls, spends up to half a second closing the sessions, closes the connections and joins all threads. Calling
     * this method again has no effect.
     */
    @Override
    public void close() {
        thread.close();
    }

    /**
     * A handle for calling one group. {@link HostClient} describes threads and failures. Concurrent commands may be
     * executed in any order, unless the state machine implements {@link dev.multipaxos.OrderedStateMachine}.
     *
     * @param <C> the type of commands and queries
     * @param <R> the result type
     */
    public final class Group<C, R extends @Nullable Object> implements RemoteGroup<C, R> {
        private final RemoteCalls<C, R> calls;

        private Group(String name, Codec<C> commands, Codec<R> results) {
            calls = new RemoteCalls<>(thread, name, commands, results);
        }

        /** {@return the group's name} */
        public String name() {
            return calls.group();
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
         * Runs a query on the nearest host, with the client's default deadline.
         *
         * @param query the argument of {@code StateMachine.query}
         * @return the query's result; see {@link #readNearest(Object, Duration)}
         */
        public CompletableFuture<R> readNearest(C query) {
            return readNearest(query, defaultDeadline());
        }

        /**
         * Runs a query with {@link Consistency#LOCAL} on the nearest host. The nearest host is the one that runs the
         * group and responds fastest to this client. No leader is needed. If that host disconnects, stops responding or
         * no longer runs the group, the query goes to another host. A result might therefore be older than the previous
         * result, and might not reflect this client's own commands.
         *
         * @param query the argument of {@code StateMachine.query}; it may run more than once
         * @param deadline how long to wait for the result
         * @return the query's result, or one of the failures listed at {@link #read(Freshness, Object, Duration)}
         * @throws IllegalArgumentException if the encoded query is larger than {@link Builder#valueBytes}, or the
         *     deadline is not positive
         */
        public CompletableFuture<R> readNearest(C query, Duration deadline) {
            return calls.read(Freshness.of(Consistency.LOCAL), true, query, deadline);
        }
    }

    /** Configures a client. {@link #servers} is required. Not thread-safe. */
    public static final class Builder {

        /** The builder that supplies the defaults and validates the settings. Its codecs are never used. */
        private final PaxosClient.Builder<?, ?> delegate =
                PaxosClient.builder(Codec.int64(), Codec.int64()).group(BootstrapConfig.CATALOG);

        private Builder() {}

        /**
         * Sets the hosts to contact first. A subset is enough, because the client discovers the others. The
         * address of a load balancer works too: any host relays the connection to a host that the client cannot reach.
         *
         * @param servers the addresses, each as {@code host:port}
         */
        public Builder servers(String... servers) {
            delegate.servers(servers);
            return this;
        }

        /** Sets the timeout of calls that specify no deadline. The default is 10 s. */
        public Builder deadline(Duration deadline) {
            delegate.deadline(deadline);
            return this;
        }

        /**
         * Sets how long the client waits for a silent host before it tries another. The default is 1 s, and the
         * interval doubles with each consecutive retry. Two round trips and the transfer of a large frame do not count.
         * If a slow leader confirms that it still leads, the client waits for up to 16 intervals.
         */
        public Builder retryInterval(Duration retryInterval) {
            delegate.retryInterval(retryInterval);
            return this;
        }

        /**
         * Sets the timeout for connecting. The handshake that follows has a separate timeout of the same length, which
         * grows up to fourfold while TLS handshakes time out. The default is 2 s.
         */
        public Builder connectDeadline(Duration connectDeadline) {
            delegate.connectDeadline(connectDeadline);
            return this;
        }

        /**
         * Limits the pending calls, counted across all groups. The default is 4,096 calls and 16 MiB. A call that
         * exceeds a limit fails immediately. The same limits apply separately to the watches, observed locks and
         * waiting reads of the change feed.
         *
         * @param calls the maximum number of pending calls
         * @param bytes the maximum total size of their encoded commands and queries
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
         */
        public Builder frameBytes(int frameBytes) {
            delegate.frameBytes(frameBytes);
            return this;
        }

        /**
         * Sets whether to use Linux's native epoll where it is available. The default is true.
         *
         * @param nativeEpoll false to use Java NIO on all platforms
         */
        public Builder nativeEpoll(boolean nativeEpoll) {
            delegate.nativeEpoll(nativeEpoll);
            return this;
        }

        /**
         * Enables TLS. A client with neither TLS nor {@link #insecure} connects only to loopback addresses.
         *
         * @param tls the client's {@linkplain Tls#token token} or certificate
         */
        public Builder tls(Tls tls) {
            delegate.tls(tls);
            return this;
        }

        /** Allows plaintext connections to any address, for members that use {@link NettyTransport#insecure()}. */
        public Builder insecure() {
            delegate.insecure();
            return this;
        }

        /**
         * Connects with the credentials of a host in this process, or in plaintext if that host has chosen it. This has
         * no effect unless the host's transport is a {@link NettyTransport}, or a {@link ForwardingTransport} around
         * one.
         */
        public Builder asMember(PaxosHost host) {
            if (ForwardingTransport.unwrap(host.transport()) instanceof NettyTransport transport) {
                transport.protect(delegate);
            }
            return this;
        }

        /**
         * Sets how long a session may go without a command. After this time the client abandons the session, or renews
         * it if the state machine implements {@code sessionEnded}. The default is 20 s. A shorter time suits a client
         * that calls many groups, each only once, because the client drops its state for each group sooner. However,
         * sessions are then opened and renewed more often.
         *
         * @param sessionIdle the time, from 1 ms to 20 s
         */
        public Builder sessionIdle(Duration sessionIdle) {
            delegate.keepAliveInterval(Objects.requireNonNull(sessionIdle, "sessionIdle"));
            return this;
        }

        /**
         * Starts the client. It connects in the background. A call that is made in the meantime waits for the
         * connection.
         *
         * @return the running client
         * @throws PaxosException.InvalidConfiguration if any setting is invalid; the message lists all problems
         */
        public HostClient start() {
            return new HostClient(delegate.settings("HostClient.Builder"));
        }
    }
}
