package dev.multipaxos.runtime.host;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Input;
import dev.multipaxos.core.Replica;
import dev.multipaxos.runtime.calls.Batcher;
import dev.multipaxos.runtime.calls.SharedWindow;
import dev.multipaxos.runtime.group.GroupAssembly;
import dev.multipaxos.runtime.host.workers.NodeWork;
import dev.multipaxos.runtime.replication.journal.JournalWriter;
import dev.multipaxos.runtime.replication.journal.SharedWrites;
import dev.multipaxos.runtime.replication.snapshot.Snapshots;
import dev.multipaxos.runtime.state.execution.Applier;
import dev.multipaxos.spi.DiskSpace;
import dev.multipaxos.wire.catalog.CatalogCommand;
import dev.multipaxos.wire.catalog.GroupEntry;
import dev.multipaxos.wire.catalog.HostHeartbeat.Claim;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A group from the moment it is open until it stops. This class decides which kind of turn the group runs, and passes
 * the turn's output to the host's threads. It also decides when the group needs its next visit. Owned by the loop.
 */
final class RunningGroup {
    /**
     * A group has only apply work if all that remains is to execute slots that total less than this many bytes. The
     * backlog of such a group is not added to the host's backlog.
     */
    private static final int FEW_BYTES = 8 << 10;

    /**
     * The bytes by which a steady group may exceed its share of the memory for executed slots. A group is steady if it
     * only replicates commands under a stable leader. It then uses a fast path ({@link SlotPath}).
     */
    private static final int STEADY_BYTES = 64 << 10;

    private final HostLoop loop;
    private final HostedGroup<?, ?, ?> owner;
    private final GroupAssembly parts;
    private final GroupLoop node;
    private final Replica replica;
    private final Applier apply;
    private final JournalWriter journal;
    private final NodeWork work;
    private final Quiescence quiescence;
    private final TickScheduler.Place place;
    private final GroupView view;
    private final SharedWindow.User links;
    private final List<Runnable> afterSnapshot = new ArrayList<>();

    private boolean isMoving;
    private long applyBytes; // The state machine's backlog, as last reported to the loop.
    private @Nullable SlotPath path; // Null unless the group is steady.
    private boolean watchesDisk;
    private int reported; // The number of the last move that was reported to the catalog.

    RunningGroup(
            HostLoop loop,
            HostedGroup<?, ?, ?> owner,
            GroupAssembly parts,
            GroupLoop node,
            NodeWork work,
            Quiescence quiescence) {
        this.loop = loop;
        this.owner = owner;
        this.parts = parts;
        this.node = node;
        this.replica = parts.driver().replica();
        this.apply = parts.apply();
        this.journal = parts.storage().writer();
        this.work = work;
        this.quiescence = quiescence;
        this.place = owner.place();
        place.watch(parts.deadlines());
        this.view = owner.view();
        this.isMoving = owner.entry().isMoving();
        this.links = new SharedWindow.User(
                replica::chosenUpTo, owner::turn, loop.sharedWindows().of(owner.entry()));
        parts.batcher().shareLinks(links);
        parts.leaderFitness().prefer(owner.entry().preferred() == owner.own().host());
    }

    /** {@return how long the state machine has been running without finishing a command} Any thread may call this. */
    long executingNanos(long nowNanos) {
        return parts.apply().stall().runningNanos(nowNanos);
    }

    // ---- events

    /** Takes a snapshot, and runs {@code then} after the attempt. */
    void takeSnapshot(Runnable then) {
        afterSnapshot.add(then);
        parts.snapshots().onDue();
        owner.enqueue();
    }

    Snapshots snapshots() {
        return parts.snapshots();
    }

    /** Implements {@link Snapshots#shortenReplay}. If a snapshot starts, {@code then} runs after the attempt. */
    boolean shortenReplay(Runnable then) {
        boolean starts = parts.snapshots().shortenReplay();
        if (starts) {
            afterSnapshot.add(then);
            owner.enqueue();
        }
        return starts;
    }

    /** Handles a change to the group's catalog entry. */
    void follow(GroupEntry now) {
        isMoving = now.isMoving();
        links.moveTo(loop.sharedWindows().of(now));
        parts.leaderFitness().prefer(now.preferred() == owner.own().host());
        leavePath();
        quiescence.follow(now);
        loop.tickScheduler().wake(place);
    }

    /** Queues a frame from another member for the next turn. */
    void onFrame(int member, Bytes frame) {
        if (path != null) {
            path.pause();
        }
        parts.network().gate().onPeer(member, frame);
        owner.enqueue();
    }

    /** Called after records of the group were written. */
    void onWritten() {
        if (path == null) {
            owner.enqueue();
        } else {
            path.onWritten();
        }
    }

    void onClaim(Claim claim) {
        if (!quiescence.agreesWith(claim)) {
            loop.tickScheduler().hurry(place);
        }
    }

    /**
     * Asks the storage thread to refresh the group's view of the free disk space, if that view differs from this level.
     */
    void refreshDiskSpace(DiskSpace.Level level) {
        if (journal.space().level() != level) {
            watchesDisk = true;
            leavePath();
            ((SharedWrites.Queue) parts.storage()).refreshSpace();
        }
    }

    /** Begins a leadership transfer, if this member is the leader. A visit must follow. */
    void transferLeadership(int member) {
        leavePath();
        node.handle(new Input.HandOver(member));
        loop.tickScheduler().wake(place);
    }

    /** Implements {@link HostedGroup#offerLeadership}. A visit must follow. */
    void offerLeadership(int member, boolean isPreferred) {
        leavePath();
        parts.leaderFitness().offer(member, isPreferred, loop.nowNanos());
        loop.tickScheduler().wake(place);
    }

    /** Ends the group's work after its member has stopped. */
    void stop() {
        place.watch(null);
        closePath();
        work.stop();
        quiescence.withdraw();
        count(0);
        onSnapshotDone();
    }

    // ---- turns

    /** {@return whether the group is on its {@link SlotPath}} */
    boolean isSteady() {
        return path != null;
    }

    /** {@return whether the group is steady, and has made progress since the last call} */
    boolean isProgressing() {
        return path != null && path.isProgressing();
    }

    /** Processes all input that has arrived for the group. */
    void turn() {
        long topBefore = replica.top();
        long chosenBefore = replica.chosenUpTo();
        quiescence.meet();
        DiskSpace.Level room = journal.space().level();
        loop.onSpaceLevelSeen(room);
        if (watchesDisk || !loop.isDiskHealthy() || isMoving) {
            watchesDisk = !loop.isDiskHealthy() || room != DiskSpace.Level.PLENTY;
            closePath();
            node.visit(0, loop.tickStretch(), slotsInFlightMax());
            loop.tickScheduler().wake(place);
        } else {
            node.turn(
                    path == null ? slotsInFlightMax() : path.beginTurn(),
                    loop.tickScheduler().activeNanos());
            if (replica.isHandingOver()) {
                loop.tickScheduler().wake(place); // A transfer makes progress only in visits.
            }
            if (staysOnPath(hasProgressed(topBefore, chosenBefore))) {
                return;
            }
        }
        if (holdsTooMuch()) {
            loop.tickScheduler().wake(place);
        }
        boolean hasOnlyApplyWork = node.hasOnlyApplyWork() && node.backlogBytes() < FEW_BYTES;
        afterTurn(hasOnlyApplyWork);
        loop.tickScheduler().turned(place, hasProgressed(topBefore, chosenBefore), hasOnlyApplyWork);
    }

    /** A vote behind an open slot is no progress, because that slot may need a visit to be sent or fetched again. */
    private boolean hasProgressed(long topBefore, long chosenBefore) {
        return replica.chosenUpTo() > chosenBefore || (replica.top() > topBefore && topBefore <= chosenBefore);
    }

    private int slotsInFlightMax() {
        return loop.isCrowded() ? 1 : Batcher.SLOTS_IN_FLIGHT;
    }

    /**
     * If the group is steady and the host is busy, completes the turn and returns true. Otherwise takes the group off
     * its {@link SlotPath}.
     */
    private boolean staysOnPath(boolean hasGrown) {
        if (!loop.isCrowded()) {
            leavePath();
            return false;
        }
        boolean isSteady = node.isSteady()
                && replica.logBytes() <= loop.retainedBytesEach() + STEADY_BYTES
                // A leader whose proposal is stuck needs ticks to resend it, so it stays off the fast path.
                && (path == null ? hasGrown || replica.slotsInFlight() == 0 : path.isCurrent());
        if (isSteady && path == null) {
            path = new SlotPath(loop, owner, parts, work);
        }
        if (!isSteady || path == null || !path.endTurn(node.followersWait())) {
            leavePath();
            return false;
        }
        afterTurn(true);
        // If a leader proposes nothing for an election timeout, it needs a visit to resend lost messages.
        loop.tickScheduler().steady(place, replica.isLeader() ? loop.electionNanos() : Long.MAX_VALUE);
        return true;
    }

    /** Takes the group off its path, and schedules the turn that must follow. */
    private void leavePath() {
        if (path != null) {
            closePath();
            owner.requestTurn();
        }
    }

    void closePath() {
        if (path != null) {
            path.close();
            path = null;
        }
    }

    private void count(long forApply) {
        loop.addBacklog(forApply - applyBytes);
        applyBytes = forApply;
    }

    private boolean holdsTooMuch() {
        return replica.logBytes() > loop.retainedBytesEach() && replica.isExecutedInMemory();
    }

    /**
     * Passes a turn's output to the host's threads, and updates the group's status and backlog. If the group has only
     * apply work (see {@link #FEW_BYTES}), the apply thread does not wake the loop merely to report that the group's
     * slots have been executed.
     */
    private void afterTurn(boolean hasOnlyApplyWork) {
        apply.wakeLoop(!hasOnlyApplyWork);
        if (!hasOnlyApplyWork && apply.executedUpTo() >= replica.slotOut()) {
            // The apply thread may have finished before it was told to wake the loop, so request the turn here.
            owner.requestTurn();
        }
        if (!loop.isCrowded()
                && replica.slotsInFlight() >= Batcher.SLOTS_IN_FLIGHT
                && !parts.batcher().isEmpty()) {
            loop.tickScheduler().awaitBatch(place);
        }
        quiescence.claim(false);
        work.afterTurn(loop.nowNanos());
        if (view.isBehind(replica)) {
            owner.confirmLeader();
        }
        view.update(replica, loop.nowNanos());
        count(hasOnlyApplyWork ? 0 : apply.backlogBytes());
        if (!afterSnapshot.isEmpty() && !parts.snapshots().isTaking()) {
            onSnapshotDone();
        }
    }

    private void onSnapshotDone() {
        afterSnapshot.forEach(loop::afterPush);
        afterSnapshot.clear();
    }

    /** Implements {@link HostedGroup#visit}. */
    boolean visit() {
        closePath();
        quiescence.meet();
        if (replica.slotOut() <= replica.chosenUpTo()) {
            node.turn(
                    slotsInFlightMax(),
                    loop.tickScheduler().activeNanos()); // This picks up the state machine's progress.
        }
        boolean isWanted = isMoving && replica.isLeader() && move();
        boolean rests = !isWanted && node.isIdle() && quiescence.mayRest();
        if (rests || holdsTooMuch()) {
            node.handle(new Input.Shed());
        }
        node.visit(!rests && quiescence.advise() ? loop.heartbeatTicks() : 0, loop.tickStretch(), slotsInFlightMax());
        afterTurn(false);
        if (replica.isLeader() && replica.isHandingOver()) {
            loop.tickScheduler().wake(place); // Further commands must not excuse the group from its next visit.
        }
        if (rests
                && node.backlogBytes() == 0
                && !replica.isExecutedInMemory()
                && node.isIdle()
                && quiescence.mayRest()) {
            quiescence.claim(true);
            node.shrink();
            loop.tickScheduler().rest(place, node.dueInNanos(loop.nowNanos()));
        } else {
            quiescence.claim(rests);
            loop.tickScheduler().again(place);
        }
        return !rests;
    }

    /**
     * Performs the leader's part of moving a replica to another host. Returns whether the move needs ticks to make
     * progress.
     */
    private boolean move() {
        GroupEntry entry = owner.entry();
        int number = entry.change().number();
        CatalogCommand report = ReplicaMover.report(entry, replica.register());
        if (report != null && replica.register().isMember(replica.self()) && reported != number) {
            reported = number;
            loop.catalog().report(report);
        }
        Input.Change change = ReplicaMover.next(loop.catalogEntries(), loop.peers(), entry, replica);
        node.handle(change == null ? new Input.Change(null) : change);
        return change != null;
    }
}
