package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.Checks.check;

import dev.multipaxos.LeaderTerm;
import dev.multipaxos.Watch;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.runtime.group.GroupRuntime;
import dev.multipaxos.runtime.group.LeaderWork;
import dev.multipaxos.runtime.group.ReplicaScope;
import dev.multipaxos.work.WorkOwner;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * One strike of {@link Fault#LEADER_RETURNS}. It has these steps:
 *
 * <ol>
 *   <li>Leader work starts on the leader, receives its term, and is held up.
 *   <li>The leader transfers its leadership to an interim leader.
 *   <li>The interim leader gets a command chosen, and transfers the leadership back.
 *   <li>The work continues with the term that it has received, and proposes a command.
 * </ol>
 *
 * <p>Other faults can interrupt the steps. The work then continues after a timeout. Owned by the simulation's thread.
 */
final class ReturningLeader {
    private final NodeSimulation simulation;
    private final SimulatedNode leader;
    private final int incarnation;
    private final boolean holdsUpApply;
    private final long timeoutMicros;
    private final Duration deadline;

    private @Nullable Watch registration; // null once the strike has ended
    private @Nullable LeaderTerm<Bytes, Bytes> term; // null until the work has started
    private Ballot ballot = Ballot.ZERO; // the ballot of that term

    ReturningLeader(NodeSimulation simulation, SimulatedNode leader, boolean holdsUpApply, long timeoutMicros) {
        this.simulation = simulation;
        this.leader = leader;
        this.incarnation = leader.incarnationNumber();
        this.holdsUpApply = holdsUpApply;
        this.timeoutMicros = timeoutMicros;
        this.deadline = Duration.ofNanos(1_000 * timeoutMicros);
    }

    /** Begins the strike. {@code interim} is the id of the interim leader, or 0 for any member. */
    void begin(int interim) {
        registration = LeaderWork.start(new Scope(leader.group()), started -> leave(started, interim), deadline);
        onLeader(timeoutMicros, () -> resume(false));
    }

    private void leave(LeaderTerm<Bytes, Bytes> started, int interim) {
        if (term == null && continues()) {
            term = started;
            ballot = leader.replica().ballot();
            if (holdsUpApply) {
                leader.jobs().holdUpApply();
            }
            transfer(leader, interim, successor -> proposeAndReturn(simulation.node(successor)));
        }
    }

    private void proposeAndReturn(SimulatedNode interim) {
        Runnable handBack = () -> transfer(interim, leader.id(), successor -> onLeader(0, () -> resume(true)));
        whileLeading(interim, () -> {
            if (interim != leader && simulation.clients().mayCall()) {
                simulation.clients().propose(interim, deadline, () -> whileLeading(interim, handBack));
            }
        });
    }

    private void transfer(SimulatedNode from, int to, IntConsumer then) {
        CompletableFuture<?> unused = from.transferLeadership(to).thenAccept(then::accept);
    }

    /** Lets the work and the apply thread continue, and checks that a term whose ballot has ended has no effect. */
    private void resume(boolean wasHandedBack) {
        Watch work = registration;
        LeaderTerm<Bytes, Bytes> held = term;
        if (work == null) {
            return;
        }
        registration = null;
        if (held != null) {
            if (holdsUpApply) {
                leader.jobs().releaseApply();
            }
            boolean hasEnded = !leader.isLeader() || !leader.replica().ballot().equals(ballot);
            if (wasHandedBack && holdsUpApply && hasEnded && leader.isLeader()) {
                simulation.observer().hit(Situation.LEADER_RETURNED_UNNOTICED);
            }
            String subject = "terms: node " + leader.id() + " has lost ballot " + ballot + ", but its term ";
            check(!hasEnded || !held.isActive(), () -> subject + "is active");
            if (!simulation.faultsStopped() && simulation.clients().mayCall()) {
                simulation
                        .clients()
                        .propose(
                                leader,
                                held::propose,
                                deadline,
                                () -> check(!hasEnded, () -> subject + "accepts a command"));
            }
        }
        work.close();
    }

    private boolean continues() {
        return registration != null && !simulation.faultsStopped();
    }

    /** Runs a step in an event of its own, because the caller may be inside a turn of an event loop. */
    private void whileLeading(SimulatedNode node, Runnable step) {
        simulation.at(simulation.now(), Event.Kind.FAULT, node, node.incarnationNumber(), 0, () -> {
            if (continues() && node.isLeader()) {
                step.run();
            }
        });
    }

    /** Runs a step later, unless the first leader has crashed by then. */
    private void onLeader(long micros, Runnable step) {
        simulation.at(simulation.now() + micros, Event.Kind.FAULT, leader, incarnation, 0, step);
    }

    /** Runs the threads and timers of the leader work as events. */
    private final class Scope implements ReplicaScope<Bytes, Bytes> {
        private final WorkOwner owner = new WorkOwner();

        @Override
        public WorkOwner owner() {
            return owner;
        }

        private final GroupRuntime<Bytes, Bytes> replica;

        Scope(GroupRuntime<Bytes, Bytes> replica) {
            this.replica = replica;
        }

        @Override
        public GroupRuntime<Bytes, Bytes> replica() {
            return replica;
        }

        @Override
        public State check() {
            return replica.stopReason() == null ? State.READY : State.WAITING;
        }

        @Override
        public void schedule(long delayMillis, Runnable task) {
            onLeader(1_000 * delayMillis, task);
        }

        @Override
        public void startThread(String name, Runnable task) {
            onLeader(0, task);
        }
    }
}
