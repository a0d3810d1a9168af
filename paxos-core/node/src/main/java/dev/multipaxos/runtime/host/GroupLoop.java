package dev.multipaxos.runtime.host;

import dev.multipaxos.Timing;
import dev.multipaxos.core.Input;
import dev.multipaxos.core.Replica;
import dev.multipaxos.driver.Driver;
import dev.multipaxos.driver.OutOfLine;
import dev.multipaxos.runtime.base.loop.Deadlines;
import dev.multipaxos.runtime.calls.Batcher;
import dev.multipaxos.runtime.calls.PendingProposals;
import dev.multipaxos.runtime.cluster.leadership.Leadership;
import dev.multipaxos.runtime.group.EventLoop;
import dev.multipaxos.runtime.group.GroupAssembly;
import dev.multipaxos.runtime.replication.peer.Handshake;

/**
 * Runs the event loop of a group on a host. When a host runs thousands of groups, their data is not in the CPU cache.
 * Accessing even one extra component of a group then costs more than running the protocol. An ordinary iteration of the
 * loop, called a {@linkplain #turn turn}, therefore only handles events, unless one of the group's {@link Deadlines}
 * has passed. Ticks are left to the host's periodic {@linkplain #visit visit} of the group. Owned by the host's loop.
 */
final class GroupLoop {
    private static final int FEW_SLOTS = 8;

    /**
     * A follower that has forwarded a command or requested a read index is probably waiting for slots to be chosen. For
     * this many election timeouts after such a request, the leader therefore announces each chosen slot immediately.
     */
    private static final int AWAITED_ELECTIONS = 4;

    private final GroupAssembly parts;
    private final EventLoop loop;
    private final Driver driver;
    private final Replica replica;
    private final Leadership leadership;
    private final PendingProposals proposals;
    private final Batcher batcher;
    private final Handshake handshake;
    private final Deadlines deadlines;
    private final boolean usesEvents;

    private final long electionNanos;

    private boolean mayHaveCalls;
    private long followerRequests;
    private long
            requestedNanos; // On a leader, when a follower last sent a request; on a follower, when it last sent one.

    GroupLoop(GroupAssembly parts, Timing timing) {
        this.electionNanos = timing.electionTimeout().toNanos();
        this.requestedNanos = parts.loop().nowNanos() - AWAITED_ELECTIONS * electionNanos;
        this.parts = parts;
        this.loop = parts.loop();
        this.driver = parts.driver();
        this.replica = driver.replica();
        this.leadership = parts.leadership();
        this.proposals = parts.proposals();
        this.batcher = parts.batcher();
        this.handshake = parts.network().handshake();
        this.deadlines = parts.deadlines();
        this.usesEvents = parts.execution().usesEvents();
        deadlines.whileActive(nowNanos -> {
            loop.pollMonitors();
            leadership.publish();
        });
    }

    /**
     * Processes all pending events.
     *
     * @param slotsInFlightMax see {@link Batcher#limitSlotsInFlight}
     * @param activeNanos how long the tasks of {@link Deadlines#whileActive} may wait if the group skips its visits
     */
    void turn(int slotsInFlightMax, long activeNanos) {
        batcher.limitSlotsInFlight(slotsInFlightMax);
        mayHaveCalls |= loop.deliverEvents(false);
        mayHaveCalls |= leadership.poll();
        mayHaveCalls |= pollsForChosenSlots();
        if (loop.isDue()) {
            OutOfLine.run(this::runDue);
        } else {
            submit();
        }
        deadlines.onActivity(activeNanos);
    }

    private void runDue() {
        loop.runDue();
        loop.submitAndFlush();
        mayHaveCalls = hasCalls();
    }

    private void submit() {
        if (mayHaveCalls) {
            loop.submit();
        }
        do {
            driver.endTurn();
            mayHaveCalls |= leadership.poll();
        } while (mayHaveCalls && loop.submit());
        if (mayHaveCalls) {
            mayHaveCalls = hasCalls();
            loop.setCommandTimer();
            parts.check().flush();
        }
        parts.apply().flush();
    }

    /** Runs a complete turn that advances the protocol by the given number of ticks, possibly zero. */
    void visit(int ticks, int tickStretch, int slotsInFlightMax) {
        batcher.limitSlotsInFlight(slotsInFlightMax);
        loop.deliverEvents(false);
        loop.pollMonitors(); // The ticks must not make a member campaign that may not lead.
        loop.pass(ticks, tickStretch, loop.nowNanos());
        deadlines.onActivity(0);
        loop.runDue();
        loop.submitAndFlush();
        mayHaveCalls = true;
    }

    /**
     * {@return whether a command or a component needs action from the loop} Commands that this leader has already
     * proposed do not count.
     */
    private boolean hasCalls() {
        boolean proposes = leadership.isLeading() ? proposals.hasUnsent() : !proposals.isIdle();
        return proposes || !batcher.isEmpty() || deadlines.isPolling();
    }

    /**
     * Keeps a follower informed of chosen slots while a read or a watch is waiting for them. A busy leader normally
     * delays announcing chosen slots. This method periodically requests a read index, because such a request makes the
     * leader announce them immediately.
     *
     * @return whether a request must be sent
     */
    private boolean pollsForChosenSlots() {
        if (replica.isLeader()
                || replica.top() <= replica.chosenUpTo()
                || !parts.apply().isAwaitedAfter(replica.chosenUpTo())
                || loop.nowNanos() - requestedNanos < AWAITED_ELECTIONS / 2 * electionNanos) {
            return false;
        }
        requestedNanos = loop.nowNanos();
        parts.reads().renew();
        return true;
    }

    /** {@return whether followers have recently sent requests, and so may be waiting for chosen slots} */
    boolean followersWait() {
        if (followerRequests != loop.followerRequests()) {
            followerRequests = loop.followerRequests();
            requestedNanos = loop.nowNanos();
        }
        return replica.isLeader() && loop.nowNanos() - requestedNanos < AWAITED_ELECTIONS * electionNanos;
    }

    /**
     * {@return whether the group's only work is to replicate commands under a stable leader} Such a group may use the
     * fast path ({@link SlotPath}), which skips most turns. Timers, a follower's own calls, and reads all need a turn
     * after each slot.
     */
    boolean isSteady() {
        long chosen = replica.chosenUpTo();
        boolean isPlain = replica.isLeader()
                ? !mayHaveCalls || !proposals.hasUnsent()
                : !mayHaveCalls && replica.top() - chosen <= 1 && !parts.apply().isAwaitedAfter(chosen);
        return isPlain
                && !usesEvents
                && !batcher.isHeldBack() // Only an ordinary turn follows the state machine's progress.
                && chosen > 0
                && replica.leader() == replica.promised().node()
                && replica.knownUpTo() == chosen
                && chosen - replica.slotOut() < 3 * FEW_SLOTS
                && replica.isUndisturbed()
                && !deadlines.isPolling()
                && !handshake.hasLagging();
    }

    /** {@return whether the only work left after a turn is to execute a few slots} */
    boolean hasOnlyApplyWork() {
        return !usesEvents
                && !mayHaveCalls
                && !deadlines.isPolling()
                && replica.leader() != 0
                && replica.chosenUpTo() >= Math.max(replica.top(), replica.knownUpTo())
                && replica.chosenUpTo() - replica.slotOut() < FEW_SLOTS
                && !replica.isHandingOver();
    }

    /** Passes an input to the protocol. The caller must ensure that a turn runs afterwards. */
    void handle(Input input) {
        driver.handle(input);
    }

    /** {@return whether no command is pending, and no component is waiting for a condition} */
    boolean isIdle() {
        return loop.isIdle();
    }

    /** {@return the nanoseconds until the group's earliest deadline; {@link Long#MAX_VALUE} if it has none} */
    long dueInNanos(long nowNanos) {
        return deadlines.nanosUntilDue(nowNanos);
    }

    /** Releases memory that was allocated under high load. */
    void shrink() {
        proposals.shrink();
    }

    /** {@return the bytes that wait for the disk and the state machine} */
    long backlogBytes() {
        return parts.storage().backlogBytes() + parts.apply().backlogBytes();
    }
}
