package dev.multipaxos.transport.netty;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.GroupType;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.FoundingRecord;
import dev.multipaxos.wire.ReadTerms;
import java.time.Duration;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;
import org.slf4j.event.Level;

/**
 * Calls the groups of {@link PaxosHost}s by their names, from a process that is no host. It has one thread and one
 * connection to each host, however many groups it calls, and follows them when they change their leaders or move.
 *
 * <p><b>Sessions.</b> Commands are numbered in a session of their group, so each is executed at most once however often
 * it has to be sent. A session lapses after 20 s without a command, so that the group can rest, and the next command
 * opens another. If the state machine implements {@code sessionEnded} it is kept alive until the client is closed.
 *
 * <p><b>Threads.</b> All methods may be called from any thread, and only {@link #close} waits. Futures are completed as
 * those of a {@link PaxosClient}: what is chained to them must be quick, or use the {@code Async} variants.
 *
 * <p><b>Failures</b> are those of a {@link PaxosClient}, and three that do not wait for the deadline:
 * {@link PaxosException.NotHere} if there is no group of that name, {@link PaxosException.OutcomeUnknown} if it was
 * removed with the command on its way, and {@link PaxosException.NodeStopped} if it has stopped on half of its hosts.
 */
public final class HostClient implements AutoCloseable {

    private record Submitted(String group, ClientCall<Object> call, boolean isNear) {}

    private final Duration callDeadline;
    private final int payloadBytesMax;
    private final CallRoom room;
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
        room = new CallRoom(callsMax, bytesMax);
        EventLoops loops = new EventLoops(1, nativeEpoll, "paxos-client", Level.DEBUG);
        Resolver resolver = new Resolver("paxos-client-resolver");
        callbacks = new Callbacks(loops.next(), room::isTaken, this::expire);
        // What is open may be queued again before its first copy is written.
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
     * Names a group. That sends nothing and holds nothing, so it may be done for each call.
     *
     * @param name the group's name
     * @param commands how commands and queries become bytes, as in its {@link GroupType}
     * @param answers how answers become bytes, likewise
     * @param <C> commands, and queries
     * @param <R> their answers
     * @return what calls whichever group has that name at the time
     * @throws IllegalArgumentException if the name is empty, has half of a surrogate pair, or is longer than
     *     {@link GroupType#NAME_BYTES_MAX}
     */
    public <C, R> Group<C, R> group(String name, Codec<C> commands, Codec<R> answers) {
        Bytes encoded = Bytes.utf8(Objects.requireNonNull(name, "name"));
        if (name.isEmpty() || encoded.length() > GroupType.NAME_BYTES_MAX) {
            throw new IllegalArgumentException("the name of a group has 1 to " + GroupType.NAME_BYTES_MAX
                    + " bytes of UTF-8, and not " + encoded.length());
        } else if (!encoded.toUtf8().equals(name)) {
            throw new IllegalArgumentException("the name of a group has half of a surrogate pair: " + name);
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
     * Fails what is open, ends the sessions if that takes no longer than half a second, closes the connections and
     * joins every thread, as {@link PaxosClient#close} does. Does nothing when called again.
     */
    @Override
    public void close() {
        thread.close();
    }

    /**
     * A group as a {@link HostClient} calls it; threads and failures are described there. Commands that are open at the
     * same time may be executed in any order.
     *
     * @param <C> commands, and queries
     * @param <R> their answers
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

        /** {@return its name} */
        public String name() {
            return name;
        }

        /**
         * Puts a command into the group's log, with the client's deadline.
         *
         * @param command the command
         * @return its answer; see {@link #propose(Object, Duration)}
         */
        public CompletableFuture<R> propose(C command) {
            return propose(command, callDeadline);
        }

        /**
         * Puts a command into the group's log. It is sent again when it must, and executed at most once all the same.
         *
         * @param command the command
         * @param deadline how long the caller waits
         * @return its answer, or one of the failures in the description of {@link HostClient}
         * @throws IllegalArgumentException if the encoded command is larger than {@link Builder#valueBytes}, or the
         *     deadline is not positive
         */
        public CompletableFuture<R> propose(C command, Duration deadline) {
            return submit(null, false, command, deadline);
        }

        /**
         * Reads, with the client's deadline.
         *
         * @param consistency how fresh it must be
         * @param query for {@code StateMachine.query}
         * @return its answer; see {@link #read(Consistency, Object, Duration)}
         */
        public CompletableFuture<R> read(Consistency consistency, C query) {
            return read(consistency, query, callDeadline);
        }

        /**
         * Reads on the host that leads the group, or on another if none is known. Nothing goes through the log.
         *
         * @param consistency how fresh it must be
         * @param query for {@code StateMachine.query}; it may run more than once
         * @param deadline how long the caller waits
         * @return its answer, {@link PaxosException.QueryFailed} if the state machine or the authorizer refuses, or one
         *     of the failures in the description of {@link HostClient}
         * @throws IllegalArgumentException if the encoded query is larger than {@link Builder#valueBytes}, or the
         *     deadline is not positive
         */
        public CompletableFuture<R> read(Consistency consistency, C query, Duration deadline) {
            return submit(ReadTerms.of(consistency.name(), 0, 0), false, query, deadline);
        }

        /**
         * Reads on the nearest host, with the client's deadline.
         *
         * @param query for {@code StateMachine.query}
         * @return its answer; see {@link #readNearest(Object, Duration)}
         */
        public CompletableFuture<R> readNearest(C query) {
            return readNearest(query, callDeadline);
        }

        /**
         * Reads with {@link Consistency#LOCAL} on the host that answers this client soonest, of those where the group
         * runs. It needs no leader. If that host is lost or silent, or the group has left it, the read goes to another.
         * So an answer may be older than the one before, and than this client's own commands.
         *
         * @param query for {@code StateMachine.query}; it may run more than once
         * @param deadline how long the caller waits
         * @return as {@link #read(Consistency, Object, Duration)}
         * @throws IllegalArgumentException if the encoded query is larger than {@link Builder#valueBytes}, or the
         *     deadline is not positive
         */
        public CompletableFuture<R> readNearest(C query, Duration deadline) {
            return submit(ReadTerms.of(Consistency.LOCAL.name(), 0, 0), true, query, deadline);
        }

        @SuppressWarnings("unchecked") // A call decodes its answer itself, so the loop need not know the type.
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
            } else if (!room.enter(payload.length())) {
                return CompletableFuture.failedFuture(new PaxosException.Overloaded("this client takes no more calls: "
                        + room + " (HostClient.Builder.inFlight); the call was not sent, try again later"));
            }
            ClientCall<R> call = new ClientCall<>(
                    terms, null, 0, payload, PaxosClient.deadlineNanos(deadline), answers, room, callbacks);
            submitted.add(new Submitted(name, (ClientCall<Object>) call, isNear));
            thread.wake();
            return call;
        }
    }

    /** Describes a client; {@link #servers} must be given. It is for one thread at a time. */
    public static final class Builder {

        /** It has the defaults and the checks; its codecs are not used. */
        private final PaxosClient.Builder<?, ?> told =
                PaxosClient.builder(Codec.int64(), Codec.int64()).group(FoundingRecord.CATALOG);

        private Builder() {}

        /**
         * Says whom to ask first. Some of the hosts are enough; the client learns of the others.
         *
         * @param servers {@code host:port} each
         * @return this
         */
        public Builder servers(String... servers) {
            told.servers(servers);
            return this;
        }

        /**
         * Changes how long a call may take that names no deadline; 10 s unless called.
         *
         * @param deadline the deadline
         * @return this
         */
        public Builder deadline(Duration deadline) {
            told.deadline(deadline);
            return this;
        }

        /**
         * Changes after how long without any answer of a group the client asks another host; 1 s unless called.
         * Each time in a row it doubles.
         *
         * @param retryInterval the interval
         * @return this
         */
        public Builder retryInterval(Duration retryInterval) {
            told.retryInterval(retryInterval);
            return this;
        }

        /**
         * Changes how long a connection may take to be made, and then to be admitted; 2 s unless called.
         *
         * @param connectDeadline the deadline
         * @return this
         */
        public Builder connectDeadline(Duration connectDeadline) {
            told.connectDeadline(connectDeadline);
            return this;
        }

        /**
         * Changes how much may be open at a time, for all groups together; 4,096 calls and 16 MiB unless called.
         * A call beyond it fails at once.
         *
         * @param calls calls
         * @param bytes bytes of encoded commands and queries
         * @return this
         */
        public Builder inFlight(int calls, long bytes) {
            told.inFlight(calls, bytes);
            return this;
        }

        /**
         * Changes the largest encoded command or query; 1 MiB unless called. It should be what the hosts have in
         * {@link dev.multipaxos.Limits#valueBytes}.
         *
         * @param valueBytes bytes
         * @return this
         */
        public Builder valueBytes(int valueBytes) {
            told.valueBytes(valueBytes);
            return this;
        }

        /**
         * Changes the largest frame; 4 MiB unless called. It should be what the hosts have in
         * {@link dev.multipaxos.Limits#frameBytes}.
         *
         * @param frameBytes bytes
         * @return this
         */
        public Builder frameBytes(int frameBytes) {
            told.frameBytes(frameBytes);
            return this;
        }

        /**
         * Changes whether Linux's epoll is used directly if it is there; true unless called.
         *
         * @param nativeEpoll false for Java's NIO everywhere
         * @return this
         */
        public Builder nativeEpoll(boolean nativeEpoll) {
            told.nativeEpoll(nativeEpoll);
            return this;
        }

        /**
         * Has the client use TLS; without unless called.
         *
         * @param tls who the client is, and whom it believes
         * @return this
         */
        public Builder tls(Tls tls) {
            told.tls(tls);
            return this;
        }

        /**
         * Changes after how long without a command a session lapses, or is renewed; 20 s unless called. With less, a
         * client that calls many groups once each forgets them sooner, and sessions are opened and renewed more often.
         *
         * @param sessionIdle from 1 ms to 20 s
         * @return this
         */
        public Builder sessionIdle(Duration sessionIdle) {
            told.keepAliveInterval(Objects.requireNonNull(sessionIdle, "sessionIdle"));
            return this;
        }

        /**
         * Starts the client. It connects by itself; calls wait for that.
         *
         * @return the running client
         * @throws PaxosException.InvalidConfiguration if anything that was given makes no sense, naming all of it
         */
        public HostClient start() {
            return told.startForHosts();
        }
    }
}
