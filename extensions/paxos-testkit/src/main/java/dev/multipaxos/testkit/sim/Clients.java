package dev.multipaxos.testkit.sim;

import dev.multipaxos.Consistency;
import dev.multipaxos.Freshness;
import dev.multipaxos.PaxosException;
import dev.multipaxos.bytes.Bytes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Generates the requests that the cluster receives. They come from applications that run on the members and from remote
 * clients.
 */
final class Clients {

    private static final int QUERIES = 4; // one in this many calls is a query
    private static final long GRACE_MICROS = 100_000; // deadlines are only checked periodically

    private final NodeSimulation simulation;
    private final Swarm swarm;
    private final SplittableRandom random;
    private final InvariantChecker invariantChecker;
    private final List<RemoteClient> remote = new ArrayList<>();
    private final List<Open> calls = new ArrayList<>();
    private final AgedReads agedReads;
    private final long callsMax;
    private long attemptedCalls;
    private boolean hasEmbeddedCallers = true;

    /** A pending call at a member. It must complete by {@code dueMicros}, unless the member is paused at that time. */
    record Open(
            SimulatedNode node, int incarnation, long id, long dueMicros, CompletableFuture<@Nullable Void> ended) {}

    Clients(
            NodeSimulation simulation,
            Swarm swarm,
            SplittableRandom random,
            InvariantChecker invariantChecker,
            long callsMax) {
        this.simulation = simulation;
        this.swarm = swarm;
        this.random = random;
        this.invariantChecker = invariantChecker;
        this.agedReads = new AgedReads(
                simulation,
                invariantChecker,
                new SplittableRandom(swarm.parameters().jitterSeed()));
        this.callsMax = callsMax;
        for (int i = 0; i < swarm.remoteClients(); i++) {
            remote.add(new Remote(random.split(), RemoteClient.FIRST_ID + i));
        }
    }

    /** Removes the remote clients, before the run begins. */
    void keepOnlyEmbedded() {
        remote.clear();
    }

    /**
     * Removes the random calls at members, before the run begins. Some faults and the final checks still call members,
     * but a failure of such a call counts as an unknown outcome.
     */
    void keepOnlyRemote() {
        hasEmbeddedCallers = false;
    }

    void plan() {
        remote.forEach(RemoteClient::plan);
        if (hasEmbeddedCallers) {
            planCall();
        }
    }

    private void planCall() {
        simulation.at(
                simulation.now() + 1 + random.nextInt(2 * swarm.proposalMicros()),
                Event.Kind.CLIENT,
                null,
                0,
                0,
                this::callRandomNode);
    }

    private void callRandomNode() {
        if (!simulation.faultsStopped()) {
            planCall();
            if (random.nextInt(32) == 0) {
                checkDeadlines(); // Checking on every call would be too expensive.
            }
            SimulatedNode node =
                    simulation.nodes().get(random.nextInt(simulation.nodes().size()));
            if (node.isUp() && node.pausedUntil() <= simulation.now() && mayCall()) {
                call(node);
                if (swarm.readsAnywhere() && node.isUp()) {
                    agedReads.read(
                            node, Duration.ofMillis(20L * swarm.parameters().electionTicks()));
                }
            }
        }
    }

    /** Checks that every call completes by its deadline. A node that was paused gets a grace period. */
    private void checkDeadlines() {
        for (Open call : open()) {
            Checks.check(
                    simulation.now() <= call.dueMicros || simulation.now() - call.node.latestPauseEnd() <= GRACE_MICROS,
                    () -> "calls: call " + call.id + " at node " + call.node.id() + " is still pending "
                            + (simulation.now() - call.dueMicros) / 1_000 + " ms after it should have completed");
        }
    }

    /** {@return whether another call is allowed; the clients stop once they have made the maximum number of calls} */
    boolean mayCall() {
        return attemptedCalls++ < callsMax;
    }

    /** {@return the number of attempted calls} */
    long attemptedCalls() {
        return attemptedCalls;
    }

    private void call(SimulatedNode node) {
        Duration deadline =
                Duration.ofMillis(1 + random.nextInt(40 * swarm.parameters().electionTicks()));
        Load.Call query = random.nextInt(QUERIES) == 0 ? simulation.load().query(node.id()) : null;
        if (query == null) {
            propose(node, deadline, () -> {});
        } else {
            read(node, query, deadline, () -> {});
        }
    }

    /**
     * Issues a query at a member and runs the callback if the query succeeds. If the workload supplies no query, the
     * callback runs immediately.
     */
    void read(SimulatedNode node, Duration deadline, Runnable onSuccess) {
        Load.Call query = simulation.load().query(node.id());
        if (query == null) {
            onSuccess.run();
        } else {
            read(node, query, deadline, onSuccess);
        }
    }

    private void read(SimulatedNode node, Load.Call call, Duration deadline, Runnable onSuccess) {
        invariantChecker.recordRead(call.id());
        if (node.holdsLease()) {
            simulation.observer().hit(Situation.READ_WITH_LEASE);
        }
        ObservedMachine machine = node.machine();
        await(
                node,
                call.id(),
                deadline,
                () -> node.readAt(
                        Freshness.of(swarm.consistency(call.id())), at -> machine.query(at, call.command()), deadline),
                onSuccess);
    }

    /** Proposes a command at a member and runs the callback if the command succeeds or {@code admit} refuses it. */
    void propose(SimulatedNode node, Duration deadline, Runnable onSuccess) {
        propose(node, node::propose, deadline, onSuccess);
    }

    /** Proposes a command in the same way, but through another handle of the member, such as a leader's term. */
    void propose(
            SimulatedNode node,
            BiFunction<Bytes, Duration, CompletableFuture<Bytes>> handle,
            Duration deadline,
            Runnable onSuccess) {
        Load.Call call = simulation.load().command(node.id());
        invariantChecker.recordCommand(call.id(), call.command());
        int installs = node.installs();
        await(node, call.id(), deadline, () -> handle.apply(call.command(), deadline), () -> {
            if (node.installs() != installs) {
                simulation.observer().hit(Situation.ANSWERED_AFTER_INSTALL);
            }
            onSuccess.run();
        });
    }

    /** Proposes a command at a member, and returns its future. */
    CompletableFuture<Bytes> command(SimulatedNode node, Duration deadline) {
        Load.Call call = simulation.load().command(node.id());
        invariantChecker.recordCommand(call.id(), call.command());
        return tracked(node, call, deadline, node.group().propose(call.command(), deadline));
    }

    /** Makes a linearizable read at a member, and returns its future. The workload must have queries. */
    CompletableFuture<Bytes> linearizableRead(SimulatedNode node, Duration deadline) {
        Load.Call call = Objects.requireNonNull(simulation.load().query(node.id()));
        invariantChecker.recordRead(call.id());
        ObservedMachine machine = node.machine();
        Freshness freshness = Freshness.of(Consistency.LINEARIZABLE);
        return tracked(
                node, call, deadline, node.group().read(freshness, at -> machine.query(at, call.command()), deadline));
    }

    private CompletableFuture<Bytes> tracked(
            SimulatedNode node, Load.Call call, Duration deadline, CompletableFuture<Bytes> result) {
        await(node, call.id(), deadline, () -> result, () -> {});
        node.wakeLoop();
        return result;
    }

    /** Makes a call that completes asynchronously. If the node stops or crashes first, the call never completes. */
    private void await(
            SimulatedNode node,
            long id,
            Duration deadline,
            Supplier<CompletableFuture<Bytes>> call,
            Runnable onSuccess) {
        int incarnation = node.incarnationNumber(); // the call itself may crash the node
        CompletableFuture<@Nullable Void> ended = call.get().handle((bytes, failure) -> {
            try {
                ended(node, id, bytes, failure);
                if (failure == null || simulation.load().admissions().wasRefused(id)) {
                    onSuccess.run();
                }
            } catch (AssertionError | RuntimeException wrong) {
                simulation.found(wrong);
            }
            return null;
        });
        // Allow twice the deadline, because the node's clock may be slow.
        long dueMicros = simulation.now() + 2 * deadline.toNanos() / 1_000 + GRACE_MICROS;
        calls.add(new Open(node, incarnation, id, dueMicros, ended));
    }

    private void ended(SimulatedNode node, long id, @Nullable Bytes result, @Nullable Throwable failure) {
        Observer observer = simulation.observer();
        if (failure instanceof PaxosException.Overloaded) {
            observer.hit(Situation.OVERLOADED);
        } else { // overloads are too numerous to trace
            observer.at(
                    node.id(),
                    Step.Kind.CALL,
                    () -> "call " + id + " ended: " + (failure == null ? "answered" : failure.getMessage()));
        }
        if (failure instanceof PaxosException.OutcomeUnknown) {
            observer.hit(Situation.OUTCOME_UNKNOWN);
        } else if (failure instanceof PaxosException.DiskFull) {
            observer.hit(Situation.REFUSED_ON_FULL_DISK);
        } else if (failure instanceof PaxosException.SessionExpired) {
            observer.hit(Situation.SESSION_LOST);
        }
        if (failure instanceof PaxosException && !hasEmbeddedCallers) {
            simulation.load().unknown(id);
        } else {
            simulation.load().ended(id, result, failure);
        }
    }

    /** Permanently disconnects the remote clients. */
    void disconnect() {
        remote.forEach(RemoteClient::disconnect);
    }

    /** {@return whether every remote client has received responses from the healed cluster} */
    boolean areServed() {
        return remote.stream().allMatch(RemoteClient::isServed);
    }

    /** {@return the pending calls at running members} */
    List<Open> open() {
        calls.removeIf(call -> call.node.incarnationNumber() != call.incarnation || call.ended.isDone());
        return calls;
    }

    /** {@return those of the given nodes at which no call is pending} */
    List<SimulatedNode> withoutCalls(List<SimulatedNode> nodes) {
        return nodes.stream()
                .filter(node -> open().stream().noneMatch(call -> call.node.id() == node.id()))
                .toList();
    }

    /** A client that is not a member. */
    private final class Remote extends RemoteClient {
        Remote(SplittableRandom random, int name) {
            super(
                    simulation,
                    simulation.load(),
                    0,
                    new Pace(
                            4 * swarm.proposalMicros(),
                            4L * swarm.parameters().electionTicks() * Swarm.TICK_MICROS,
                            swarm.sessions()),
                    random,
                    name);
        }

        @Override
        boolean mayCall() {
            return Clients.this.mayCall();
        }

        @Override
        void recordCall(Load.Call call, boolean isRead) {
            if (isRead) {
                invariantChecker.recordRead(call.id());
            } else {
                invariantChecker.recordCommand(call.id(), call.command());
            }
        }

        @Override
        Consistency consistency(long call) {
            return swarm.consistency(call);
        }
    }
}
