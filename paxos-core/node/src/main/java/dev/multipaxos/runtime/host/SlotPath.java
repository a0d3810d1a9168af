package dev.multipaxos.runtime.host;

import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Input;
import dev.multipaxos.core.Message;
import dev.multipaxos.core.Replica;
import dev.multipaxos.core.Value;
import dev.multipaxos.driver.Driver;
import dev.multipaxos.runtime.group.GroupAssembly;
import dev.multipaxos.runtime.host.workers.NodeWork;
import dev.multipaxos.runtime.replication.journal.JournalWriter;
import dev.multipaxos.runtime.replication.peer.FeatureLevelUpgrade;
import dev.multipaxos.runtime.state.execution.Applier;
import dev.multipaxos.wire.catalog.GroupEntry.Placement;
import dev.multipaxos.wire.peer.Envelope;

/**
 * The fast path for replicating the slots of one group on a busy host. It exists while the group is <i>steady</i>: the
 * group has a stable leader and no membership change in progress, and its only work is to replicate commands. Proposals
 * and votes then go straight to the {@link Driver}, without a full turn of the group's event loop. The {@link
 * ProposalWindow} limits how many groups propose at once. A leader runs one turn for each slot, when that window admits
 * its group. A follower runs one turn every few slots, and executes those slots together. Any input other than this
 * replication causes an ordinary turn, after which the group may leave this path. Owned by the loop.
 */
final class SlotPath implements ProposalWindow.Group {

    /** A follower runs a turn as soon as this many slots or {@link #BYTES_PER_TURN} bytes have arrived. */
    private static final int SLOTS_PER_TURN = 8;

    private static final int BYTES_PER_TURN = 16 << 10;

    /** Executed slots are evicted from memory whenever the log has grown by this many slots. */
    private static final int SLOTS_PER_EVICTION = 8;

    private static final long NO_PLACE = -1;
    private static final Input DEFER = new Input.Defer(true);
    private static final Input NOTIFY = new Input.Defer(false);
    private static final Input SHED = new Input.Shed();

    private final HostLoop host;
    private final HostedGroup<?, ?, ?> owner;
    private final GroupAssembly parts;
    private final NodeWork work;
    private final Driver driver;
    private final Replica replica;
    private final Applier apply;
    private final JournalWriter journal;
    private final long cluster;
    private final int group;
    private final int member;
    private final int[] members;
    private final long round;
    private final int leader;
    private final long epoch;

    private boolean isClosed;
    private boolean isPaused; // A frame waits in the group's mailbox, and later frames must not overtake it.
    private long evictedAt;
    // The last chosen slot when isProgressing was last called.
    private long checkedAt;

    // The following fields are used by a follower.
    private int slots; // The proposals since the last turn.
    private int bytes;

    // The following fields are used by a leader.
    private volatile boolean isWaiting; // The group is in the window's queue, or isPostponed is set.
    private boolean isPostponed; // The window admitted the group while its previous slot was in flight.
    private boolean isAdmitted;
    private boolean hasBatch; // The batcher had commands left after the last turn.
    private boolean hasRemoteVote;
    private boolean followersWait;
    private long place = NO_PLACE;
    private long proposedNanos;
    private long announcedUpTo;

    /** Puts a steady group on this path. */
    SlotPath(HostLoop host, HostedGroup<?, ?, ?> owner, GroupAssembly parts, NodeWork work) {
        this.host = host;
        this.owner = owner;
        this.parts = parts;
        this.work = work;
        this.driver = parts.driver();
        this.replica = driver.replica();
        this.apply = parts.apply();
        this.journal = parts.storage().writer();
        this.cluster = parts.identity().cluster();
        this.group = parts.identity().group();
        this.member = replica.self();
        this.members =
                owner.entry().placements().stream().mapToInt(Placement::member).toArray();
        this.round = replica.promised().round();
        this.leader = replica.promised().node();
        this.epoch = host.peers().epoch();
        this.announcedUpTo = replica.chosenUpTo();
        this.checkedAt = replica.chosenUpTo();
        this.proposedNanos = host.nowNanos();
        driver.handle(DEFER);
        host.slotPaths().add(this);
        if (leads()) {
            parts.mailbox().wakeForProposalsBy(this::request);
        }
    }

    int group() {
        return group;
    }

    private boolean leads() {
        return leader == member;
    }

    private boolean isOwn(Ballot ballot) {
        return ballot.round() == round && ballot.node() == leader;
    }

    /** {@return whether the ballot and the reachable hosts are still those for which this path was created} */
    boolean isCurrent() {
        return isOwn(replica.promised())
                && replica.leader() == leader
                && epoch == host.peers().epoch();
    }

    /** Takes the group off this path. A turn must follow, which sends and executes everything that was deferred. */
    void close() {
        isClosed = true;
        host.slotPaths().remove(this);
        parts.mailbox().wakeForProposalsBy(null);
        driver.handle(NOTIFY);
        releasePlace();
    }

    /**
     * {@return whether a slot was chosen since the last call, or the leader is only waiting for the window} Such a
     * group needs no ticks, however slow the host is. Ticks would cause messages, and so make the host slower still.
     */
    boolean isProgressing() {
        boolean hasGrown = replica.chosenUpTo() > checkedAt;
        checkedAt = replica.chosenUpTo();
        if (replica.slotsInFlight() > 0) {
            return hasGrown && host.nowNanos() - proposedNanos < host.electionNanos();
        }
        return hasGrown || isWaiting;
    }

    // ---- turns

    /** Sends all frames through the group's mailbox until the next turn. */
    void pause() {
        isPaused = true;
    }

    /** Prepares a turn, and returns how many slots the leader may have in flight during it. */
    int beginTurn() {
        isPaused = false;
        slots = 0;
        bytes = 0;
        if (replica.top() - evictedAt >= SLOTS_PER_EVICTION && (isAdmitted || !leads())) {
            evictedAt = replica.top();
            // A slot can be evicted only after the journal durably records that the slot is chosen. Start the eviction
            // now, so that this record shares an fsync with a vote.
            driver.handle(SHED);
        }
        return isAdmitted ? 1 : 0;
    }

    /**
     * Completes a turn after which the group is still steady.
     *
     * @param areAwaited whether followers have recently sent requests, and so may be waiting to learn of chosen slots
     * @return false if the leader was admitted but cannot propose, and must therefore leave this path
     */
    boolean endTurn(boolean areAwaited) {
        if (!leads()) {
            return true;
        }
        boolean wasAdmitted = isAdmitted;
        isAdmitted = false;
        followersWait = areAwaited;
        hasBatch = !parts.batcher().isEmpty();
        if (replica.slotsInFlight() == 0) {
            if (wasAdmitted && hasBatch) {
                return false;
            }
            onIdle();
        } else if (wasAdmitted) {
            place = host.window().occupy();
            proposedNanos = host.nowNanos();
            hasRemoteVote = false;
            // The proposal has also told the followers up to which slot the log is chosen.
            announcedUpTo = replica.chosenUpTo();
        } else {
            hasRemoteVote = true; // The turn may have handled another member's vote.
            announceSoon();
        }
        return true;
    }

    // ---- messages

    /** {@return whether the message was handled} The caller has checked the sender's host and storage. */
    boolean offer(Envelope envelope, Message message) {
        if (isPaused
                || epoch != host.peers().epoch()
                || envelope.cluster() != cluster
                || envelope.group() != group
                || envelope.to() != member) {
            return false;
        }
        try {
            if (message instanceof Message.Accepted vote) {
                return leads() && isOwn(vote.ballot()) && isMember(envelope.from()) && onVote(envelope, vote);
            } else if (leads() || envelope.from() != leader) {
                return false;
            } else if (message instanceof Message.Accept proposal) {
                return isOwn(proposal.ballot()) && onProposal(envelope, proposal);
            } else if (message instanceof Message.Heartbeat heartbeat && isOwn(heartbeat.ballot())) {
                follow(envelope, heartbeat, heartbeat.chosenUpTo());
                return true;
            }
            return false;
        } catch (RuntimeException | Error e) {
            owner.fail(e);
            return true;
        }
    }

    private boolean isMember(int node) {
        for (int one : members) {
            if (one == node) {
                return true;
            }
        }
        return false;
    }

    private void handle(Envelope envelope, Message message) {
        driver.handle(new Input.Received(envelope.from(), envelope.storageId(), message));
        endDriverTurn();
    }

    private void endDriverTurn() {
        driver.durable(journal.durable());
        driver.endTurn();
    }

    /**
     * Handles a proposal if it is a small batch of ordinary commands for the next slot. Other proposals need further
     * checks.
     */
    private boolean onProposal(Envelope envelope, Message.Accept proposal) {
        if (!(proposal.value() instanceof Value.Batch batch)
                || proposal.slot() != replica.top() + 1
                || bytes + batch.bytes() > BYTES_PER_TURN
                || FeatureLevelUpgrade.raisedBy(proposal) != null
                || replica.isTooFullFor(proposal)) {
            return false;
        }
        slots++;
        bytes += batch.bytes();
        follow(envelope, proposal, proposal.chosenUpTo());
        return true;
    }

    private void follow(Envelope envelope, Message message, long chosenUpTo) {
        handle(envelope, message);
        if (slots >= SLOTS_PER_TURN || replica.chosenUpTo() < chosenUpTo) {
            owner.enqueue();
        }
    }

    /**
     * Passes a vote to the protocol if a slot is in flight, or if the vote reports a newly chosen slot. Any other vote
     * is late, and is dropped. That is safe, because the protocol tolerates the loss of any message.
     */
    private boolean onVote(Envelope envelope, Message.Accepted vote) {
        if (replica.slotsInFlight() > 0 || vote.chosenUpTo() > replica.chosenUpTo()) {
            hasRemoteVote = true;
            long before = replica.chosenUpTo();
            handle(envelope, vote);
            afterVotes(before);
        }
        return true;
    }

    /**
     * Sends the messages that have waited for the disk. The leader's own vote is such a message. A leader with a slot
     * in flight postpones this step until another member has voted, unless the leader is the only member.
     */
    void onWritten() {
        if (leads() && replica.slotsInFlight() > 0 && !hasRemoteVote && members.length > 1) {
            return;
        }
        try {
            long before = replica.chosenUpTo();
            endDriverTurn();
            if (leads()) {
                afterVotes(before);
            }
        } catch (RuntimeException | Error e) {
            owner.fail(e);
        }
    }

    private void afterVotes(long chosenBefore) {
        if (replica.chosenUpTo() == chosenBefore) {
            return;
        }
        apply.flush();
        work.scheduleApply();
        if (replica.slotsInFlight() == 0) {
            onIdle();
        } else {
            owner.enqueue(); // Full batches bypass the window, and the next one may be waiting for this slot.
        }
    }

    // ---- the window

    /** Called when the leader has no slot in flight. */
    private void onIdle() {
        if (place != NO_PLACE && members.length > 1) {
            host.window().onChosen(host.nowNanos() - proposedNanos);
        }
        releasePlace();
        if (isPostponed) {
            isPostponed = false;
            host.window().request(this);
        } else if (hasBatch) {
            request();
        }
        announceSoon();
    }

    private void releasePlace() {
        if (place != NO_PLACE) {
            host.window().release(place);
            place = NO_PLACE;
        }
    }

    /**
     * Queues the group for a place in the window, unless it is already waiting. Any thread may call this; a race only
     * causes an additional turn.
     */
    private void request() {
        if (!isWaiting) {
            isWaiting = true;
            host.window().request(this);
        }
    }

    @Override
    public void admit() {
        if (!isClosed && replica.slotsInFlight() > 0) {
            isPostponed = true;
            return;
        }
        isWaiting = false; // Reset before the turn drains the mailbox.
        isAdmitted = true;
        owner.turn();
    }

    /**
     * Notifies the followers of newly chosen slots. If another proposal is likely and no follower is waiting, the
     * notification is delayed, so that the next proposal can carry it.
     */
    private void announceSoon() {
        long chosen = replica.chosenUpTo();
        if (announcedUpTo >= chosen) {
            return;
        } else if (followersWait || !(isWaiting || host.window().isSaturated())) {
            announce(chosen);
        } else {
            host.window().announceLater(this, chosen, host.nowNanos());
        }
    }

    @Override
    public void announce(long slot) {
        if (isClosed || announcedUpTo >= slot) {
            return;
        }
        try {
            long before = replica.chosenUpTo();
            announcedUpTo = before;
            driver.handle(NOTIFY);
            driver.endTurn();
            driver.handle(DEFER);
            afterVotes(before);
        } catch (RuntimeException | Error e) {
            owner.fail(e);
        }
    }
}
