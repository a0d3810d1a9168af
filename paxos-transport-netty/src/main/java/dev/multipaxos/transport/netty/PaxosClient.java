package dev.multipaxos.transport.netty;

import dev.multipaxos.Bookmark;
import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.Freshness;
import dev.multipaxos.Limits;
import dev.multipaxos.Members;
import dev.multipaxos.MembershipChange;
import dev.multipaxos.PaxosException;
import dev.multipaxos.Timing;
import dev.multipaxos.Watch;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.ReadTerms;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.event.Level;

/**
 * A client of a cluster, for processes that are no members. It knows some addresses, finds the leader and follows it when it
 * changes, and numbers its commands in a session of the cluster, so that each is executed at most once however often it has to
 * be sent.
 *
 * <p>Calls are asynchronous: whatever is submitted while an earlier flush is under way leaves in one frame. Commands that are
 * open at the same time may be executed in any order; to have an order, wait for the answer of the first.
 *
 * <p><b>Threads.</b> All methods may be called from any thread, and none of them but {@link #close} waits. Futures are completed
 * on the thread that reads the answers, {@code paxos-client-N}: what is chained to them holds up everything else of the client, so it must be
 * quick, or use the {@code Async} variants. To wait there for a call that is not done ({@code join}, {@code get}) throws an {@link
 * IllegalStateException} at once. While a callback waits in another way the deadlines of all calls are kept, on a second thread, {@code
 * paxos-client-callbacks}, which then also runs the other callbacks. All threads are daemons.
 *
 * <p><b>Failures.</b> Futures fail with a {@link PaxosException}, whose kind says what is true, above all whether a command may
 * have been executed: {@link PaxosException.Overloaded} at once, {@link PaxosException.Unavailable} if it never left,
 * {@link PaxosException.OutcomeUnknown} at the deadline if it did, {@link PaxosException.DiskFull} if no member had room for it
 * until then (a cluster of one says so at once), {@link PaxosException.SessionExpired} if the cluster has
 * forgotten the session, {@link PaxosException.NodeStopped} if the client was closed.
 *
 * @param <C> commands, and queries
 * @param <R> their answers
 */
public final class PaxosClient<C, R> implements AutoCloseable {

    private static final Duration DEADLINE_MAX = Duration.ofDays(1);

    private final Codec<C> commands;
    private final Codec<R> answers;
    private final Duration deadline;
    private final int payloadBytesMax;
    private final CallRoom room;
    private final Callbacks callbacks;
    private final ClientThread thread;
    private final ClientRuntime<R> runtime;

    private final ConcurrentLinkedQueue<ClientCall<R>> submitted = new ConcurrentLinkedQueue<>();
    private final ConcurrentLinkedQueue<MembersCall<?>> ofMembers = new ConcurrentLinkedQueue<>();

    private PaxosClient(Builder<C, R> builder, ClientSettings settings) {
        commands = builder.commands;
        answers = builder.answers;
        deadline = builder.deadline;
        payloadBytesMax = builder.valueBytesMax;
        room = new CallRoom(builder.callsMax, builder.bytesMax);
        EventLoops loops = new EventLoops(1, builder.nativeEpoll, "paxos-client", Level.DEBUG);
        Resolver resolver = new Resolver("paxos-client-resolver");
        callbacks = new Callbacks(loops.next(), room::isTaken, this::expire);
        // twice: what is open may be queued again before its first copy is written
        runtime =
                new ClientRuntime<>(settings, loops, callbacks, resolver, 2 * builder.bytesMax + builder.frameBytesMax);
        thread = new ClientThread(settings, loops, resolver, callbacks, runtime, this::handOver, this::failSubmitted);
        thread.start();
    }

    /**
     * Begins to describe a client.
     *
     * @param commands how commands and queries become bytes, as on the members
     * @param answers how answers become bytes, as on the members
     * @param <C> commands, and queries
     * @param <R> their answers
     * @return a builder
     */
    public static <C, R> Builder<C, R> builder(Codec<C> commands, Codec<R> answers) {
        return new Builder<>(Objects.requireNonNull(commands, "commands"), Objects.requireNonNull(answers, "answers"));
    }

    /**
     * Puts a command into the log, with the client's deadline.
     *
     * @param command the command
     * @return its answer; see {@link #propose(Object, Duration)}
     */
    public CompletableFuture<R> propose(C command) {
        return propose(command, deadline);
    }

    /**
     * Puts a command into the log. It is sent again when it must, and executed at most once all the same.
     *
     * @param command the command
     * @param deadline how long the caller waits
     * @return its answer, or one of the failures in the description of this class
     * @throws IllegalArgumentException if the encoded command is larger than {@link Builder#valueBytes}, or the deadline is not
     *     positive
     */
    public CompletableFuture<R> propose(C command, Duration deadline) {
        return submit(null, null, command, deadline);
    }

    /**
     * Puts a command into the log, with the client's deadline, and notes that its effects were seen.
     *
     * @param command the command
     * @param seen is raised to the command's slot, or a little higher, before the answer is told; reads {@linkplain
     *     Freshness#after after} it see the command
     * @return its answer; see {@link #propose(Object, Duration)}
     */
    public CompletableFuture<R> propose(C command, Bookmark seen) {
        return propose(command, seen, deadline);
    }

    /**
     * Puts a command into the log, and notes that its effects were seen.
     *
     * @param command the command
     * @param seen as in {@link #propose(Object, Bookmark)}
     * @param deadline how long the caller waits
     * @return its answer; see {@link #propose(Object, Duration)}
     */
    public CompletableFuture<R> propose(C command, Bookmark seen, Duration deadline) {
        return submit(null, Objects.requireNonNull(seen, "bookmark"), command, deadline);
    }

    /**
     * Reads, with the client's deadline.
     *
     * @param consistency how fresh it must be
     * @param query for {@code StateMachine.query} on the members
     * @return its answer; see {@link #read(Consistency, Object, Duration)}
     */
    public CompletableFuture<R> read(Consistency consistency, C query) {
        return read(consistency, query, deadline);
    }

    /**
     * Reads. Nothing goes through the log.
     *
     * @param consistency how fresh it must be; {@link Consistency#LOCAL} is answered by whichever member is connected; with {@link
     *     Consistency#LEASE} the query may run twice there, the lease having ended meanwhile
     * @param query for {@code StateMachine.query} on the members
     * @param deadline how long the caller waits
     * @return its answer, or {@link PaxosException.QueryFailed} if the state machine refuses, {@link PaxosException.Overloaded},
     *     {@link PaxosException.Unavailable} or {@link PaxosException.NodeStopped}
     * @throws IllegalArgumentException if the encoded query is larger than {@link Builder#valueBytes}, or the deadline is not
     *     positive
     */
    public CompletableFuture<R> read(Consistency consistency, C query, Duration deadline) {
        return read(Freshness.of(consistency), query, deadline);
    }

    /**
     * Reads, with the client's deadline.
     *
     * @param freshness how fresh it must be
     * @param query for {@code StateMachine.query} on the members
     * @return its answer; see {@link #read(Freshness, Object, Duration)}
     */
    public CompletableFuture<R> read(Freshness freshness, C query) {
        return read(freshness, query, deadline);
    }

    /**
     * Reads. What needs no leader, and is not {@link Consistency#LOCAL} alone, is answered by the member that is
     * nearest: the first to answer when all are dialled. If it lags, the next one is asked.
     *
     * @param freshness how fresh it must be
     * @param query for {@code StateMachine.query} on the members; it may run twice there
     * @param deadline how long the caller waits
     * @return as {@link #read(Consistency, Object, Duration)}
     * @throws IllegalArgumentException if the encoded query is larger than {@link Builder#valueBytes}, or the deadline
     *     is not positive
     */
    public CompletableFuture<R> read(Freshness freshness, C query, Duration deadline) {
        return submit(
                ReadTerms.of(freshness.consistency().name(), freshness.afterSlot(), freshness.ageNanos()),
                freshness.bookmark(),
                query,
                deadline);
    }

    /**
     * Tells somebody the answer to a query, and again each time when it has another one. The newest answer is always
     * told, after lost connections and restarts of members, too; those in between may be passed over, and none is older
     * than the one before. A member that cannot confirm its state is left within some seconds.
     *
     * <p>The member asks its state machine again after commands that may concern the query ({@code
     * StateMachine.topic}). A watch takes one of the calls that this client, and the member, may have open.
     *
     * @param query for {@code StateMachine.query} on the members
     * @param listener is told, on the threads that complete this client's futures. If it throws, that is logged, and it
     *     is told the next answer. A query that fails is logged, too, and asked again, each time after a longer pause
     * @return ends it; it also ends with the client
     * @throws IllegalArgumentException if the encoded query is larger than {@link Builder#valueBytes}
     */
    public Watch watch(C query, Consumer<? super R> listener) {
        Objects.requireNonNull(listener, "listener");
        Bytes payload = encoded(query);
        ClientWatch.Asker<R> asker = new ClientWatch.Asker<>() {
            @Override
            public @Nullable ClientCall<R> make(Bookmark seen, long known) {
                ReadTerms terms = ReadTerms.of(Consistency.QUORUM.name(), seen.slot(), 0);
                return thread.isClosed() || !room.enter(payload.length())
                        ? null
                        : new ClientCall<>(
                                terms, seen, known, payload, deadlineNanos(DEADLINE_MAX), answers, room, callbacks);
            }

            @Override
            public void send(ClientCall<R> call) {
                PaxosClient.this.submit(call);
            }
        };
        ClientWatch<R> watch = new ClientWatch<>(asker, listener, callbacks);
        watch.ask();
        return watch;
    }

    private Bytes encoded(C command) {
        Bytes payload = commands.encode(command);
        if (payload.length() > payloadBytesMax) {
            throw new IllegalArgumentException("the command or query has " + payload.length()
                    + " bytes; this client sends at most " + payloadBytesMax + " (PaxosClient.Builder.valueBytes)");
        }
        return payload;
    }

    private CompletableFuture<R> submit(
            @Nullable ReadTerms terms, @Nullable Bookmark bookmark, C command, Duration callDeadline) {
        if (callDeadline.isNegative() || callDeadline.isZero()) {
            throw new IllegalArgumentException("the deadline " + callDeadline + " must be positive");
        }
        Bytes payload = encoded(command);
        if (thread.isClosed()) {
            return CompletableFuture.failedFuture(ClientRuntime.closedException(false));
        }
        if (!room.enter(payload.length())) {
            return CompletableFuture.failedFuture(overloaded());
        }
        ClientCall<R> call =
                new ClientCall<>(terms, bookmark, 0, payload, deadlineNanos(callDeadline), answers, room, callbacks);
        submit(call);
        return call;
    }

    private void submit(ClientCall<R> call) {
        submitted.add(call);
        thread.wake();
    }

    /**
     * Changes who the members of the cluster are, as {@link dev.multipaxos.PaxosNode#members} does on a member. Each
     * change takes one of the calls that this client may have open.
     *
     * @return what asks for changes. A change has the deadline of {@link Members}, not that of this client; its future
     *     fails as is said there, or with {@link PaxosException.Overloaded} or {@link PaxosException.NodeStopped}, and
     *     is completed like those of the other calls
     */
    public Members members() {
        return Members.by(this::change);
    }

    private MembershipChange change(Members.Request request) {
        long id = request.id() == 0 ? ThreadLocalRandom.current().nextLong() | 1 : request.id();
        ClientChange change = new ClientChange(request, id, deadlineNanos(request.deadline()), room, callbacks);
        submit(change);
        return change;
    }

    /**
     * Asks who the members are, with the client's deadline.
     *
     * <p>The response comes from a node that is in contact with a leader and has caught up. If the connected member knows
     * no leader for two seconds, the result is its own view, with leader 0 and {@code settled} false.
     *
     * @return the members; or {@link PaxosException.Unavailable}, {@link PaxosException.Overloaded} or {@link
     *     PaxosException.NodeStopped}
     */
    public CompletableFuture<MemberList> listMembers() {
        long id = ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE);
        ListCall call = new ListCall(id, deadlineNanos(deadline), room, callbacks);
        submit(call);
        return call.future();
    }

    private void submit(MembersCall<?> call) {
        if (thread.isClosed()) {
            call.future().completeExceptionally(ClientRuntime.closedException(false));
        } else if (!room.enter(0)) {
            call.future().completeExceptionally(overloaded());
        } else {
            ofMembers.add(call);
            thread.wake();
        }
    }

    static long deadlineNanos(Duration deadline) {
        // Longer than a day is for ever enough, and nanoseconds do not overflow.
        return System.nanoTime() + (deadline.compareTo(DEADLINE_MAX) < 0 ? deadline : DEADLINE_MAX).toNanos();
    }

    private PaxosException overloaded() {
        return new PaxosException.Overloaded("this client takes no more calls: " + room
                + " (PaxosClient.Builder.inFlight); the call was not sent, try again later");
    }

    private void handOver() {
        for (ClientCall<R> call = submitted.poll(); call != null; call = submitted.poll()) {
            runtime.add(call);
        }
        for (MembersCall<?> call = ofMembers.poll(); call != null; call = ofMembers.poll()) {
            runtime.add(call);
        }
    }

    private void expire() {
        thread.endInPlaceOfLoop(false);
    }

    private void failSubmitted() {
        for (ClientCall<R> call = submitted.poll(); call != null; call = submitted.poll()) {
            call.fail(ClientRuntime.closedException(false));
        }
        for (MembersCall<?> call = ofMembers.poll(); call != null; call = ofMembers.poll()) {
            call.fail(ClientRuntime.closedException(false));
        }
        callbacks.serve();
    }

    /**
     * Fails what is open, ends the session at the cluster if that takes no longer than half a second, closes the connection and
     * joins every thread. Does nothing when called again.
     *
     * <p>Callbacks that have not come back are waited for, but no longer than 10 s; a log entry then says where they are. In a callback
     * of the client's it only begins the end, which another thread brings about.
     */
    @Override
    public void close() {
        thread.close();
    }

    /**
     * Describes a client; {@link #servers} must be given.
     *
     * @param <C> commands, and queries
     * @param <R> their answers
     */
    public static final class Builder<C, R> {
        private final Codec<C> commands;
        private final Codec<R> answers;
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
        private Duration keepAliveInterval = Timing.SESSION_TIMEOUT.dividedBy(3);

        private Builder(Codec<C> commands, Codec<R> answers) {
            this.commands = commands;
            this.answers = answers;
        }

        /**
         * Says whom to ask first. Some of the members are enough; the client learns of the others.
         *
         * @param servers {@code host:port} each
         * @return this
         */
        public Builder<C, R> servers(String... servers) {
            this.servers = List.of(servers);
            return this;
        }

        /**
         * Changes how long a call may take that names no deadline; 10 s unless called.
         *
         * @param deadline the deadline
         * @return this
         */
        public Builder<C, R> deadline(Duration deadline) {
            this.deadline = Objects.requireNonNull(deadline, "deadline");
            return this;
        }

        /**
         * Changes after how long without any answer the client tries another member; 1 s unless called. Each time in a row it
         * doubles. Shorter finds a new leader sooner, longer spares a cluster that is only slow.
         *
         * @param retryInterval the interval
         * @return this
         */
        public Builder<C, R> retryInterval(Duration retryInterval) {
            this.retryInterval = Objects.requireNonNull(retryInterval, "retryInterval");
            return this;
        }

        /**
         * Changes how long a connection may take to be made, and then to be admitted; 2 s unless called.
         *
         * @param connectDeadline the deadline
         * @return this
         */
        public Builder<C, R> connectDeadline(Duration connectDeadline) {
            this.connectDeadline = Objects.requireNonNull(connectDeadline, "connectDeadline");
            return this;
        }

        /**
         * Changes how much may be open at a time; 4,096 calls and 16 MiB unless called. A call beyond it fails at once.
         *
         * @param calls calls
         * @param bytes bytes of encoded commands and queries
         * @return this
         */
        public Builder<C, R> inFlight(int calls, long bytes) {
            callsMax = calls;
            bytesMax = bytes;
            return this;
        }

        /**
         * Changes the largest command or query; 1 MiB unless called. The same as {@link Limits#valueBytes} of the members: they refuse a
         * command that is larger ({@link PaxosException.NotExecuted}).
         *
         * @param valueBytes bytes, encoded
         * @return this
         */
        public Builder<C, R> valueBytes(int valueBytes) {
            valueBytesMax = valueBytes;
            return this;
        }

        /**
         * Changes the largest frame; 4 MiB unless called. The same as {@link Limits#frameBytes} of the members: with less, a long answer costs
         * the client its connection.
         *
         * @param frameBytes bytes
         * @return this
         */
        public Builder<C, R> frameBytes(int frameBytes) {
            frameBytesMax = frameBytes;
            return this;
        }

        /**
         * Changes the group; 1 unless called.
         *
         * @param group the group's id
         * @return this
         */
        public Builder<C, R> group(int group) {
            this.group = group;
            return this;
        }

        /**
         * Changes whether Linux's epoll is used directly if it is there; true unless called.
         *
         * @param nativeEpoll false for Java's NIO everywhere
         * @return this
         */
        public Builder<C, R> nativeEpoll(boolean nativeEpoll) {
            this.nativeEpoll = nativeEpoll;
            return this;
        }

        /**
         * Has the client use TLS; without unless called.
         *
         * @param tls who the client is, and whom it believes
         * @return this
         */
        public Builder<C, R> tls(Tls tls) {
            this.tls = Objects.requireNonNull(tls, "tls");
            return this;
        }

        /** Changes how long a session may be idle, for tests and {@link HostClient.Builder#sessionIdle}. */
        Builder<C, R> keepAliveInterval(Duration value) {
            keepAliveInterval = value;
            return this;
        }

        /**
         * Starts the client. It connects by itself; calls wait for that.
         *
         * @return the running client
         * @throws PaxosException.InvalidConfiguration if anything that was given makes no sense, naming all of it
         */
        public PaxosClient<C, R> start() {
            return new PaxosClient<>(this, settings());
        }

        HostClient startForHosts() {
            return new HostClient(settings(), deadline, valueBytesMax, callsMax, bytesMax, nativeEpoll);
        }

        /** Checks all that was given. */
        private ClientSettings settings() {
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
                problems.add("servers(…) is missing: name one member or more, as host:port");
            }
            checkDuration(problems, "deadline", deadline);
            checkDuration(problems, "retryInterval", retryInterval);
            checkDuration(problems, "connectDeadline", connectDeadline);
            check(problems, callsMax >= 1, "inFlight: " + callsMax + " calls must be at least 1");
            check(
                    problems,
                    bytesMax >= 1 && bytesMax <= 1L << 40,
                    "inFlight: " + bytesMax + " bytes must be between 1 and 2^40");
            check(
                    problems,
                    frameBytesMax >= 16 << 10 && frameBytesMax <= 128 << 20,
                    "frameBytes " + frameBytesMax + " must be between 16384 and 134217728");
            check(
                    problems,
                    valueBytesMax >= 1 && valueBytesMax <= SubmitFrames.payloadBytesMax(frameBytesMax),
                    "valueBytes " + valueBytesMax + " must be between 1 and what fits into a frame of "
                            + frameBytesMax);
            check(
                    problems,
                    keepAliveInterval.compareTo(Duration.ofMillis(1)) >= 0
                            && keepAliveInterval.compareTo(Timing.SESSION_TIMEOUT.dividedBy(3)) <= 0,
                    "sessionIdle " + keepAliveInterval + " must be between 1 ms and 20 s");
            check(problems, group >= 1, "group " + group + " must be positive");
            Certificates certificates = null;
            try {
                certificates = tls == null ? null : new Certificates(tls, "paxos-client-tls");
            } catch (IOException e) {
                problems.add(String.valueOf(e.getMessage()));
            }
            if (!problems.isEmpty()) {
                throw new PaxosException.InvalidConfiguration(problems);
            }
            return new ClientSettings(
                    addresses, group, frameBytesMax, connectDeadline, retryInterval, keepAliveInterval, certificates);
        }

        private static void checkDuration(List<String> problems, String name, Duration value) {
            check(
                    problems,
                    value.compareTo(Duration.ofMillis(1)) >= 0 && value.compareTo(DEADLINE_MAX) <= 0,
                    name + " " + value + " must be between 1 ms and 1 day");
        }

        private static void check(List<String> problems, boolean ok, String problem) {
            if (!ok) {
                problems.add(problem);
            }
        }
    }
}
