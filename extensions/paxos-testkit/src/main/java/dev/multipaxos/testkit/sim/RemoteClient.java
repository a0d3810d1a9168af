package dev.multipaxos.testkit.sim;

import dev.multipaxos.Consistency;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.Commands;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.catalog.GroupEntry.Placement;
import dev.multipaxos.wire.client.ClientCodec;
import dev.multipaxos.wire.client.ClientMessage;
import dev.multipaxos.wire.client.ClientMessage.Status;
import dev.multipaxos.wire.client.ReadTerms.Guarantee;
import dev.multipaxos.wire.peer.Hello;
import dev.multipaxos.wire.peer.HelloCodec;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;

/**
 * A minimal client that is not a member. It has one session and a few pending calls, and it switches to another server
 * after a timeout. A retry reuses the session and sequence number, so the command is executed only once.
 */
abstract class RemoteClient {

    static final int FIRST_ID = 101; // lower client ids belong to members

    private static final int OPEN_MAX = 4;

    /** A pending command. */
    private static final class Open {
        final Load.Call call;
        int submissions; // the number of submissions, excluding rejected ones

        Open(Load.Call call) {
            this.call = call;
        }
    }

    /**
     * The pace of a client.
     *
     * @param pauseMicrosMax the longest time between two actions
     * @param timeoutMicros the time without a response after which the client tries another server
     * @param window the maximum distance, in sequence numbers, between a session's oldest pending command and its
     *     newest command
     */
    record Pace(int pauseMicrosMax, long timeoutMicros, int window) {}

    private final SimulatedCluster<?> simulation;
    private final Load<?, ?> load;
    private final Pace pace;
    private final SplittableRandom random;
    private final int name;

    private SimulatedProcess server;
    private int serverIncarnation;
    private long connection; // 0 if not connected
    private long frame; // the id of the last frame sent
    private long lastResponseAt;

    // Whether a command has succeeded since the cluster was healed.
    private boolean commandServed;
    private boolean queryServed;

    private long session; // 0 if there is no session
    private long nonce;
    private long openedAt; // when the client last requested a session
    private long nextSequence = 1;
    private final TreeMap<Long, Open> open = new TreeMap<>(); // by sequence
    private final Map<Long, List<Open>> submitted = new HashMap<>(); // by frame
    private final Map<Long, Long> queries = new HashMap<>(); // the call id of each pending query, by frame id

    RemoteClient(SimulatedCluster<?> simulation, Load<?, ?> load, Pace pace, SplittableRandom random, int name) {
        this.simulation = simulation;
        this.load = load;
        this.pace = pace;
        this.random = random;
        this.name = name;
        this.server = anyServer();
    }

    /** {@return whether another call is allowed while faults are injected} */
    abstract boolean mayCall();

    /** Records a call before it is sent. */
    abstract void recordCall(Load.Call call, boolean isRead);

    abstract Consistency consistency(long frame);

    /**
     * {@return the id of the group that this client calls if the servers are hosts, or 0 if the servers are standalone
     * nodes}
     */
    abstract int hostedGroup();

    /** {@return whether the client has stopped permanently, because its group no longer exists} */
    boolean isObsolete() {
        return false;
    }

    private SimulatedProcess anyServer() {
        return simulation.node(1 + random.nextInt(simulation.nodes().size()));
    }

    void plan() {
        simulation.at(
                simulation.now() + 1 + random.nextInt(pace.pauseMicrosMax()),
                Event.Kind.CLIENT,
                null,
                0,
                name,
                this::act);
    }

    private void act() {
        boolean faultsStopped = simulation.faultsStopped();
        if (isObsolete()) {
            disconnect();
            return;
        } else if (faultsStopped && isServed()) {
            return;
        }
        plan();
        if (connection == 0 || serverIncarnation != server.incarnationNumber()) {
            connect(anyServer());
        } else if (simulation.now() - lastResponseAt > pace.timeoutMicros()) {
            connect(anyServer());
        } else if (session == 0) {
            // Once the cluster is healed, wait between requests to open a session. If the session table is full, each
            // new session evicts another one, so rapid requests could keep clients from making progress.
            if (!faultsStopped || simulation.now() - openedAt > pace.timeoutMicros()) {
                openSession();
            }
        } else if (faultsStopped) {
            callHealed();
        } else if (random.nextInt(200) == 0) {
            leave();
        } else if (random.nextInt(50) == 0) {
            send(List.of(), new Command(Command.Kind.KEEP_ALIVE, session, 0, 0, Bytes.EMPTY));
        } else if (mayCall()) {
            call();
        }
    }

    // ---- connections

    /** Connects to a server and resubmits all pending commands. */
    private void connect(SimulatedProcess next) {
        queries.values().forEach(load::notExecuted);
        queries.clear();
        submitted.clear();
        if (connection != 0) {
            simulation.network().disconnectClient(server, serverIncarnation, connection);
        }
        server = next;
        serverIncarnation = next.incarnationNumber();
        long[] own = {0};
        Bytes hello = HelloCodec.encode(
                new Hello.Client(Hello.PROTOCOL_VERSION, 0, hostedGroup() == 0 ? 1 : BootstrapConfig.CATALOG));
        own[0] = simulation.network().connectClient(next, hello, bytes -> onFrame(own[0], bytes));
        connection = own[0];
        lastResponseAt = simulation.now();
        if (connection != 0 && session != 0) {
            resubmit();
        }
    }

    /** Disconnects permanently. */
    void disconnect() {
        if (connection != 0) {
            simulation.network().disconnectClient(server, serverIncarnation, connection);
            connection = 0;
        }
    }

    private void resubmit() {
        if (!open.isEmpty()) {
            List<Command> commands = new ArrayList<>();
            open.forEach((sequence, command) -> commands.add(command(sequence, command)));
            send(open.values(), commands.toArray(Command[]::new));
        }
    }

    private Command command(long sequence, Open command) {
        return new Command(
                Command.Kind.APPLY, session, sequence, Math.min(open.firstKey(), sequence), command.call.command());
    }

    private void send(Collection<Open> calls, Command... commands) {
        calls.forEach(call -> call.submissions++);
        submitted.put(++frame, List.copyOf(calls));
        transmit(new ClientMessage.Submit(frame, Commands.encode(List.of(commands))));
    }

    private void transmit(ClientMessage message) {
        Bytes bytes = encoded(message);
        simulation
                .network()
                .sendFromClient(
                        server,
                        connection,
                        hostedGroup() == 0 ? bytes : encoded(new ClientMessage.Routed(hostedGroup(), bytes)));
    }

    private static Bytes encoded(ClientMessage message) {
        return SimulatedTransport.frame(ClientCodec.head(message), ClientCodec.body(message));
    }

    // ---- the session

    private void openSession() {
        if (nonce == 0) {
            nonce = random.nextLong() >>> 1 | 1; // members use the negative nonces
        }
        openedAt = simulation.now();
        send(List.of(), new Command(Command.Kind.OPEN, nonce, 0, 0, Bytes.EMPTY));
    }

    /** Abandons the session, sometimes closing it first. The next call opens a new session. */
    private void leave() {
        if (random.nextBoolean() && open.isEmpty()) {
            send(List.of(), new Command(Command.Kind.CLOSE, session, 0, 0, Bytes.EMPTY));
        }
        endSession();
    }

    private void endSession() {
        open.values().forEach(command -> load.unknown(command.call.id()));
        open.clear();
        session = 0;
        nonce = 0;
        nextSequence = 1;
    }

    // ---- calls

    private void call() {
        Load.Call query = random.nextInt(4) == 0 ? load.query(name) : null;
        if (query != null) {
            sendQuery(query);
        } else {
            propose();
        }
    }

    /**
     * Runs after fault injection has ended. Sends commands until one gets a response, and then does the same for
     * queries.
     */
    private void callHealed() {
        if (commandServed) {
            Load.Call query = load.query(name);
            if (query != null) {
                sendQuery(query);
            } else {
                queryServed = true;
            }
        } else {
            propose();
        }
    }

    /**
     * {@return whether the healed cluster has responded to a command, and also to a query if the workload has queries}
     */
    boolean isServed() {
        return commandServed && queryServed;
    }

    private void sendQuery(Load.Call query) {
        recordCall(query, true);
        queries.put(++frame, query.id());
        transmit(new ClientMessage.Query(
                frame, Guarantee.valueOf(consistency(frame).name()), query.command()));
    }

    private void propose() {
        if (open.isEmpty() || nextSequence - open.firstKey() < Math.min(OPEN_MAX, pace.window())) {
            Load.Call call = load.command(name);
            recordCall(call, false);
            // Occasionally skip some sequence numbers. If another command is still pending, the new command then lies
            // outside the session's window of allowed sequence numbers.
            nextSequence += random.nextInt(100) == 0 ? pace.window() : 0;
            Open command = new Open(call);
            open.put(nextSequence, command);
            send(List.of(command), command(nextSequence++, command));
        }
    }

    // ---- responses

    private void onFrame(long from, Bytes bytes) {
        if (from != connection) {
            return;
        }
        lastResponseAt = simulation.now();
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
        if (message instanceof ClientMessage.Results results) {
            simulation.observer().at(server.id(), Step.Kind.CALL, () -> "responds to client " + name + ": " + results);
            results.results().forEach(this::onResult);
        } else if (message instanceof ClientMessage.QueryResult result) {
            onQueryResult(result);
        } else if (message instanceof ClientMessage.NotLeader refusal) {
            onNotLeader(refusal);
        }
    }

    private void onResult(ClientMessage.Result result) {
        if (result.sequence() == 0) {
            if (session == 0 && result.session() == nonce && result.status() == Status.OK) {
                session = result.payload().toByteBuffer().getLong();
            } else if (session != 0 && result.session() == session && result.status() == Status.SESSION_EXPIRED) {
                endSession();
            }
            return;
        }
        Open command = result.session() == session ? open.get(result.sequence()) : null;
        if (command == null) {
            return;
        }
        if (command.submissions > 1 && result.status() == Status.OK) {
            simulation.observer().hit(Situation.ANSWERED_AFTER_RETRY);
        }
        switch (result.status()) {
            case OK -> {
                open.remove(result.sequence());
                commandServed |= simulation.faultsStopped();
                load.recordResult(command.call.id(), result.payload());
            }
            // An earlier leader may have accepted the command, for example if it runs a later release.
            case REFUSED -> {
                commandServed |= simulation.faultsStopped() && load.admissions().wasRefused(command.call.id());
                end(result.sequence(), command, command.submissions == 1);
            }
            case OUTSIDE_WINDOW -> {
                simulation.observer().hit(Situation.OUTSIDE_WINDOW);
                end(result.sequence(), command, command.submissions == 1);
            }
            case OVERLOADED -> {
                command.submissions--;
                end(result.sequence(), command, command.submissions == 0);
            }
            case SESSION_EXPIRED -> {
                end(result.sequence(), command, command.submissions == 1);
                endSession();
            }
            default -> end(result.sequence(), command, false);
        }
    }

    private void end(long sequence, Open command, boolean definite) {
        open.remove(sequence);
        if (definite) {
            load.notExecuted(command.call.id());
        } else {
            load.unknown(command.call.id());
        }
    }

    private void onQueryResult(ClientMessage.QueryResult result) {
        Long call = queries.remove(result.id());
        if (call != null && result.status() == Status.OK) {
            queryServed |= simulation.faultsStopped();
            load.recordResult(call, result.payload());
        } else if (call != null) {
            Checks.check(
                    result.status() != Status.QUERY_FAILED,
                    () -> "calls: a query failed: " + result.payload().toUtf8());
            load.notExecuted(call);
        }
    }

    private void onNotLeader(ClientMessage.NotLeader refusal) {
        List<Open> refused = submitted.remove(refusal.id());
        if (refused != null) {
            refused.forEach(command -> command.submissions--);
        }
        Long query = queries.remove(refusal.id());
        if (query != null) {
            simulation.observer().hit(Situation.READ_REFUSED);
            load.notExecuted(query);
        }
        int leader = Placement.hostOf(refusal.leader());
        if (leader != 0 && leader != server.id()) {
            connect(simulation.node(leader));
        } else if (leader == 0 && hostedGroup() != 0) { // The host may not have the group, so try another one.
            lastResponseAt -= pace.timeoutMicros();
        }
    }
}
