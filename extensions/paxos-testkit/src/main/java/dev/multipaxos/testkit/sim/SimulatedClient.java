package dev.multipaxos.testkit.sim;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.sender.ClientPort;
import dev.multipaxos.sender.CommandLink;
import dev.multipaxos.sender.Delivery;
import dev.multipaxos.sender.RemoteCall;
import dev.multipaxos.sender.ResponseBudget;
import dev.multipaxos.sender.ResponseWindow;
import dev.multipaxos.sender.SubmitFrames;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.catalog.GroupEntry.Placement;
import dev.multipaxos.wire.client.ClientCodec;
import dev.multipaxos.wire.client.ClientMessage;
import dev.multipaxos.wire.client.ReadTerms;
import dev.multipaxos.wire.peer.Hello;
import dev.multipaxos.wire.peer.HelloCodec;
import java.util.ArrayDeque;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * Runs the library's {@link ClientPort} and its sender on a simulated connection. This class replaces only the
 * transport's part of a client: it connects, follows the leader, and leaves a silent server. It calls the port only
 * after an input, or at the time that the port asks for.
 */
class SimulatedClient implements CommandLink {

    private static final int FRAME_BYTES_MAX = 1 << 20;
    private static final int PAUSES_PER_RETRY = 16;

    /**
     * The settings of a client.
     *
     * @param hostedGroup the id of the group if the servers are hosts; 0 if they are standalone nodes
     * @param window how far a session's newest command may be ahead of its oldest pending command
     * @param retryMicros the shortest time after which a request counts as lost
     * @param silenceMicros the time without a response after which the client tries another server
     * @param keepAliveMicros the silence after which the client renews its session
     */
    record Settings(int hostedGroup, int window, long retryMicros, long silenceMicros, long keepAliveMicros) {}

    /** Receives either the result of a command, or its failure. */
    interface Outcome {
        void ended(@Nullable Bytes result, @Nullable Throwable failure);
    }

    private final class Call implements RemoteCall {
        private final Delivery delivery = new Delivery();
        private final Bytes payload;
        private final long deadlineNanos;
        private final Outcome outcome;
        private boolean hasEnded;

        Call(Bytes payload, long deadlineNanos, Outcome outcome) {
            this.payload = payload;
            this.deadlineNanos = deadlineNanos;
            this.outcome = outcome;
        }

        @Override
        public Delivery delivery() {
            return delivery;
        }

        @Override
        public Bytes payload() {
            return payload;
        }

        @Override
        public long deadlineNanos() {
            return deadlineNanos;
        }

        @Override
        public long budgetRefusals() {
            return 0;
        }

        @Override
        public void succeed(Bytes encoded, int hostedGroup, long slot) {
            if (submissions() > 1) {
                simulation.observer().hit(Situation.ANSWERED_AFTER_RETRY);
            }
            end(encoded, null);
        }

        @Override
        public void fail(Throwable why) {
            end(null, why);
        }

        private void end(@Nullable Bytes result, @Nullable Throwable failure) {
            Checks.check(!hasEnded, () -> "calls: a client's call ends twice");
            hasEnded = true;
            delivery.leaveWindow();
            callbacks.add(() -> outcome.ended(result, failure));
        }
    }

    private final SimulatedCluster<?> simulation;
    private final Settings settings;
    private final SplittableRandom random;
    private final SubmitFrames frames = new SubmitFrames(FRAME_BYTES_MAX);
    private final ResponseBudget responses = new ResponseBudget();
    private final ArrayDeque<Runnable> callbacks = new ArrayDeque<>(); // They run once the port has returned.
    private ClientPort<Call> port;

    private SimulatedProcess server;
    private int serverIncarnation;
    private long connection; // 0 if not connected
    private long silentSince;
    private long pausedUntil;
    private long alarmAt = Long.MAX_VALUE;
    private long checkAt; // when the port wants to see the time
    private boolean isStopped;

    SimulatedClient(SimulatedCluster<?> simulation, Settings settings, SplittableRandom random) {
        this.simulation = simulation;
        this.settings = settings;
        this.random = random;
        this.server = anyServer();
        this.port = newPort();
    }

    private ClientPort<Call> newPort() {
        return new ClientPort<>(
                this,
                frames,
                ResponseWindow.forCommands(responses, now -> wakeAt(simulation.now())),
                new ClientPort.Settings(
                        settings.window(),
                        false,
                        1_000 * settings.retryMicros(),
                        () -> random.nextLong() | Long.MIN_VALUE),
                nowNanos());
    }

    private long nowNanos() {
        return 1_000 * simulation.now();
    }

    private SimulatedProcess anyServer() {
        return simulation.node(1 + random.nextInt(simulation.nodes().size()));
    }

    // ---- for subclasses

    /** Runs {@code arrival} once a frame has passed the path between two machines, which here takes no time. */
    void carry(int serverId, boolean isRequest, int bytes, Runnable arrival) {
        arrival.run();
    }

    /** {@return the server that the client tries when it gives up on the given one} */
    SimulatedProcess serverAfter(SimulatedProcess left) {
        return anyServer();
    }

    /** {@return the message that is sent for one of the port's messages} */
    ClientMessage outgoing(ClientMessage message) {
        return message;
    }

    /** Observes a message, before the client handles it. */
    void onMessage(int serverId, ClientMessage message) {}

    /** Observes that the responses on the current connection will not arrive. */
    void onDisconnected() {}

    /** {@return whether a query awaits its response} */
    boolean hasQueries() {
        return false;
    }

    // ---- calls

    final void propose(Bytes command, long timeoutMicros, Outcome outcome) {
        beginWait();
        port.add(new Call(command, nowNanos() + 1_000 * timeoutMicros, outcome), nowNanos());
        wakeAt(simulation.now());
    }

    /** Sends a query once, and returns the id of its frame. The client must be connected. */
    final long query(ReadTerms terms, Bytes query) {
        beginWait();
        long frame = frames.id();
        frames.send(this, terms, 0, query, false);
        wakeAt(simulation.now());
        return frame;
    }

    /** Abandons the session, and closes it if no call is pending. The next command opens a new session. */
    final void leaveSession(boolean closes) {
        if (closes && port.sender().isIdle()) {
            port.closeSession(() -> {});
        }
        port.sender().removeIf(call -> {
            port.expire(call);
            return true;
        });
        port = newPort();
        wakeAt(simulation.now());
    }

    /** Sends nothing from now on. */
    final void stop() {
        isStopped = true;
    }

    // ---- time

    private boolean isWaiting() {
        return !port.sender().isIdle() || port.isRenewing() || hasQueries();
    }

    private void beginWait() {
        if (!isWaiting()) {
            silentSince = simulation.now();
        }
    }

    private void wakeAt(long micros) {
        if (micros < alarmAt) {
            alarmAt = micros;
            simulation.at(micros, Event.Kind.CLIENT, null, 0, 0, () -> {
                if (alarmAt == micros) {
                    alarmAt = Long.MAX_VALUE;
                    turn();
                }
            });
        }
    }

    private void turn() {
        if (!isStopped) {
            long now = simulation.now();
            if (now >= checkAt) {
                checkTime();
            }
            if (isWaiting() && now >= pausedUntil) {
                send();
            }
            long dueNanos = port.dueInNanos(nowNanos(), 1_000 * settings.keepAliveMicros());
            checkAt = dueNanos == Long.MAX_VALUE ? dueNanos : now + Math.max(0, dueNanos) / 1_000 + 1;
            wakeAt(checkAt);
            if (isWaiting()) {
                wakeAt(now < pausedUntil ? pausedUntil : silentSince + settings.silenceMicros() + 1);
            }
        }
        while (!callbacks.isEmpty()) {
            callbacks.remove().run();
        }
    }

    private void checkTime() {
        beginWait();
        port.sender().expire(nowNanos());
        port.onTime(nowNanos());
        if (port.sender().needsRenewal(nowNanos(), 1_000 * settings.keepAliveMicros())) {
            port.renew();
        }
    }

    private void send() {
        if (isBroken() || simulation.now() - silentSince > settings.silenceMicros()) {
            connect(serverAfter(server));
        }
        if (connection != 0) {
            responses.resumeWaiting(nowNanos());
            port.flush(nowNanos());
        }
    }

    // ---- the connection

    private boolean isBroken() {
        return connection == 0
                || !server.isUp()
                || serverIncarnation != server.incarnationNumber()
                || !server.transport().hasClient(connection);
    }

    /** Connects to any server, unless there is a connection. Returns whether there is one now. */
    final boolean connect() {
        if (isBroken()) {
            connect(anyServer());
        }
        return connection != 0;
    }

    private void connect(SimulatedProcess next) {
        disconnect();
        server = next;
        serverIncarnation = next.incarnationNumber();
        long[] own = {0};
        Bytes hello = HelloCodec.encode(
                new Hello.Client(Hello.PROTOCOL_VERSION, 0, hostedGroup() == 0 ? 1 : BootstrapConfig.CATALOG));
        own[0] = simulation
                .network()
                .connectClient(
                        next, hello, bytes -> carry(next.id(), false, bytes.length(), () -> onFrame(own[0], bytes)));
        connection = own[0];
        silentSince = simulation.now();
        if (connection == 0) {
            pause();
        }
    }

    final void disconnect() {
        if (connection != 0) {
            simulation.network().disconnectClient(server, serverIncarnation, connection);
            connection = 0;
            responses.onConnectionLost();
            port.onDisconnected();
            onDisconnected();
        }
    }

    private void onFrame(long from, Bytes bytes) {
        if (from != connection) {
            return;
        }
        ClientMessage message;
        try {
            message = ClientCodec.decode(bytes);
            if (message instanceof ClientMessage.Routed routed) {
                Checks.check(
                        routed.group() == hostedGroup(), () -> "calls: a client receives a frame of another group");
                message = ClientCodec.decode(routed.frame());
            }
        } catch (WireException e) {
            throw new AssertionError("codec: a member's response to a client cannot be decoded", e);
        }
        silentSince = simulation.now();
        onMessage(server.id(), message);
        if (message instanceof ClientMessage.Results results) {
            port.onResults(results, nowNanos());
        } else if (message instanceof ClientMessage.NotLeader refusal) {
            onNotLeader(refusal);
        }
        turn();
    }

    private void onNotLeader(ClientMessage.NotLeader refusal) {
        if (refusal.id() == 0) {
            port.onLost();
        } else {
            port.onRefused(refusal.id(), refusal.diskFull());
        }
        int leader = Placement.hostOf(refusal.leader());
        if (leader == 0) {
            port.onNoLeader(nowNanos());
            leave("it knows no leader");
        } else if (leader != server.id() && !isStopped) {
            connect(simulation.node(leader));
        } else {
            pause();
        }
    }

    @Override
    public final boolean isConnected() {
        return connection != 0;
    }

    @Override
    public final int hostedGroup() {
        return settings.hostedGroup();
    }

    @Override
    public final boolean offer(ClientMessage message) {
        if (connection == 0) {
            return false;
        }
        Bytes plain = encoded(outgoing(message));
        Bytes frame = hostedGroup() == 0 ? plain : encoded(new ClientMessage.Routed(hostedGroup(), plain));
        SimulatedProcess to = server;
        long on = connection;
        int incarnation = serverIncarnation;
        carry(to.id(), true, frame.length(), () -> {
            if (to.incarnationNumber() == incarnation) {
                simulation.network().sendFromClient(to, on, frame);
            }
        });
        return true;
    }

    private static Bytes encoded(ClientMessage message) {
        return SimulatedTransport.frame(ClientCodec.head(message), ClientCodec.body(message));
    }

    @Override
    public final long distanceNanos() {
        return 0;
    }

    @Override
    public final long waitedNanos(long sinceNanos, long nowNanos) {
        return nowNanos - sinceNanos;
    }

    @Override
    public final void progress() {}

    @Override
    public final void pause() {
        if (simulation.now() >= pausedUntil) {
            pausedUntil = simulation.now() + 1 + settings.retryMicros() / PAUSES_PER_RETRY;
        }
    }

    /** The client connects to another server after a pause. Until then, responses still arrive. */
    @Override
    public final void leave(String why) {
        silentSince = simulation.now() - settings.silenceMicros() - 1;
        pause();
    }

    @Override
    public final String lastError() {
        return "none";
    }
}
