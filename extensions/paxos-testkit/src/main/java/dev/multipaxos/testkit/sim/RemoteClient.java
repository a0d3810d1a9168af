package dev.multipaxos.testkit.sim;

import dev.multipaxos.Consistency;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.state.session.SessionRules;
import dev.multipaxos.wire.client.ClientMessage;
import dev.multipaxos.wire.client.ClientMessage.Status;
import dev.multipaxos.wire.client.ReadTerms;
import dev.multipaxos.wire.client.ReadTerms.Guarantee;
import java.util.HashMap;
import java.util.Map;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * The application of a client that is not a member. It makes random calls, and records their outcomes. Commands go
 * through the library's sender. A query is sent only once.
 */
abstract class RemoteClient extends SimulatedClient {

    static final int FIRST_ID = 101; // lower client ids belong to members

    private static final int PENDING_MAX = 16;
    private static final int DEADLINE_TIMEOUTS_MAX = 10;

    /**
     * The pace of a client.
     *
     * @param pauseMicrosMax the longest time between two actions
     * @param timeoutMicros the time without a response after which the client tries another server
     */
    record Pace(int pauseMicrosMax, long timeoutMicros, SessionRules sessions) {}

    private final SimulatedCluster<?> simulation;
    private final Load<?, ?> load;
    private final Pace pace;
    private final SplittableRandom random;
    private final int name;

    /** Whether the client omits the deadlines of its commands, as earlier versions do. */
    private final boolean omitsDeadlines;

    // Whether a command has succeeded since the cluster was healed.
    private boolean commandServed;
    private boolean queryServed;
    private boolean hasLeaderlessServer;

    private int pendingCommands;
    private long failedAt; // when a command has last failed
    private final Map<Long, Long> queries = new HashMap<>(); // the call id of each pending query, by frame id

    /**
     * Creates a client.
     *
     * @param hostedGroup the id of the group if the servers are hosts; 0 if they are standalone nodes
     */
    RemoteClient(
            SimulatedCluster<?> simulation,
            Load<?, ?> load,
            int hostedGroup,
            Pace pace,
            SplittableRandom random,
            int name) {
        super(simulation, settings(hostedGroup, pace, random), random);
        this.simulation = simulation;
        this.load = load;
        this.pace = pace;
        this.random = random;
        this.name = name;
        this.omitsDeadlines = random.nextInt(4) == 0;
    }

    /** Some clients assume too large a window or too long a session timeout, so that the members must enforce both. */
    private static Settings settings(int hostedGroup, Pace pace, SplittableRandom random) {
        return new Settings(
                hostedGroup,
                pace.sessions().window() * (random.nextInt(3) == 0 ? 4 : 1),
                pace.timeoutMicros() / 2,
                pace.timeoutMicros(),
                1_000 * pace.sessions().timeoutMillis() / 3 * (random.nextInt(4) == 0 ? 6 : 1));
    }

    /** {@return whether another call is allowed while faults are injected} */
    abstract boolean mayCall();

    /** Records a call before it is sent. */
    abstract void recordCall(Load.Call call, boolean isRead);

    abstract Consistency consistency(long call);

    /** {@return whether the client has stopped permanently, because its group no longer exists} */
    boolean isObsolete() {
        return false;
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
        if (simulation.isFrozen()) {
            leaveSession(true); // The keep-alives of a session would keep the cluster from being idle.
            disconnect();
            simulation.whenThawed(this::plan);
            return;
        } else if (isObsolete()) {
            stop();
            disconnect();
            return;
        } else if (faultsStopped && isServed()) {
            stop();
            return;
        }
        plan();
        if (faultsStopped) {
            callHealed();
        } else if (random.nextInt(200) == 0) {
            leaveSession(random.nextBoolean());
        } else if (mayCall()) {
            call();
        }
    }

    @Override
    ClientMessage outgoing(ClientMessage message) {
        return omitsDeadlines && message instanceof ClientMessage.Submit submit
                ? new ClientMessage.Submit(submit.id(), submit.commands())
                : message;
    }

    // ---- calls

    private void call() {
        Load.Call query = random.nextInt(4) == 0 && connect() ? load.query(name) : null;
        if (query != null) {
            sendQuery(query);
        } else {
            // A burst fills the session's window, and puts several commands into one frame.
            int left = random.nextInt(16) == 0 ? 2 + random.nextInt(6) : 1;
            do {
                propose(1 + random.nextLong(DEADLINE_TIMEOUTS_MAX * pace.timeoutMicros()));
            } while (--left > 0 && mayCall());
        }
    }

    /**
     * Runs after fault injection has ended. Sends commands until one gets a response, and then does the same for
     * queries.
     */
    private void callHealed() {
        if (!commandServed) {
            // If the session table is full, each new session evicts another one, so rapid retries could keep clients
            // from making progress.
            if (simulation.now() - failedAt > pace.timeoutMicros()) {
                propose(DEADLINE_TIMEOUTS_MAX * pace.timeoutMicros());
            }
        } else if (hasLeaderlessServer) { // The server's replica may have moved since it served the command.
            hasLeaderlessServer = false;
            disconnect();
        } else if (connect()) {
            Load.Call query = load.query(name);
            if (query != null) {
                sendQuery(query);
            } else {
                queryServed = true;
            }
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
        queries.put(
                query(new ReadTerms(Guarantee.valueOf(consistency(query.id()).name())), query.command()), query.id());
    }

    private void propose(long timeoutMicros) {
        if (pendingCommands < PENDING_MAX) {
            Load.Call call = load.command(name);
            recordCall(call, false);
            pendingCommands++;
            propose(call.command(), timeoutMicros, (result, failure) -> onEnded(call.id(), result, failure));
        }
    }

    // ---- responses

    private void onEnded(long call, @Nullable Bytes result, @Nullable Throwable failure) {
        pendingCommands--;
        if (failure != null) {
            failedAt = simulation.now();
        }
        commandServed |=
                simulation.isHealing() && (failure == null || load.admissions().wasRefused(call));
        load.ended(call, result, failure);
    }

    @Override
    boolean hasQueries() {
        return !queries.isEmpty();
    }

    @Override
    void onDisconnected() {
        queries.values().forEach(load::notExecuted);
        queries.clear();
    }

    @Override
    void onMessage(int server, ClientMessage message) {
        if (message instanceof ClientMessage.Results results) {
            simulation.observer().at(server, Step.Kind.CALL, () -> "responds to client " + name + ": " + results);
            if (results.results().stream().anyMatch(result -> result.status() == Status.OUTSIDE_WINDOW)) {
                simulation.observer().hit(Situation.OUTSIDE_WINDOW);
            }
        } else if (message instanceof ClientMessage.QueryResult result) {
            onQueryResult(result);
        } else if (message instanceof ClientMessage.NotLeader refusal) {
            Long query = queries.remove(refusal.id());
            if (query != null) {
                simulation.observer().hit(Situation.READ_REFUSED);
                hasLeaderlessServer = simulation.isHealing() && refusal.leader() == 0;
                load.notExecuted(query);
            }
        }
    }

    private void onQueryResult(ClientMessage.QueryResult result) {
        Long call = queries.remove(result.id());
        if (call != null && result.status() == Status.OK) {
            queryServed |= simulation.isHealing();
            load.recordResult(call, result.payload());
        } else if (call != null) {
            Checks.check(
                    result.status() != Status.QUERY_FAILED,
                    () -> "calls: a query failed: " + result.payload().toUtf8());
            load.notExecuted(call);
        }
    }
}
