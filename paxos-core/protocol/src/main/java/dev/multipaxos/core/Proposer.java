package dev.multipaxos.core;

import dev.multipaxos.core.Message.Accept;
import dev.multipaxos.core.Message.Accepted;
import dev.multipaxos.core.Message.Entry;
import dev.multipaxos.core.Message.Prepare;
import dev.multipaxos.core.Message.Promise;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The Paxos proposer for one ballot. It runs phase 1 once, then phase 2 for many slots concurrently ({@code
 * docs/internals/protocol.md} §4 and §5). The proposer does not store its proposals separately. It uses the local
 * acceptor's votes at that ballot, so there is no second copy that could differ from those votes.
 */
final class Proposer {

    /**
     * The complete state as an immutable value.
     *
     * @param ballot the ballot, or {@link Ballot#ZERO} when idle
     * @param recovery the acceptors' phase-1 responses, or null when idle
     * @param slotIn the next unused slot
     * @param votes for each pending slot, the set of nodes that have voted, with one bit per member index. The list
     *     runs from the first slot that is not chosen to the last slot in memory
     * @param resendBelow the value of {@code slotIn} at the last retransmission. Only slots below it have waited long
     *     enough to be resent
     * @param announcedUpTo the highest watermark that was sent to all members at this ballot
     * @param releases the ballot that the previous leader gave up when it transferred leadership to this node
     */
    record State(
            Ballot ballot,
            Recovery.@Nullable State recovery,
            long slotIn,
            List<Long> votes,
            long resendBelow,
            long announcedUpTo,
            Ballot releases)
            implements ReplicaState.Part {
        static final State IDLE = new State(Ballot.ZERO, null, 0, List.of(), 0, 0, Ballot.ZERO);
    }

    /**
     * Data in flight occupies the queues of sockets, receivers and disks. A few megabytes are enough to keep all of
     * them busy. More data only lengthens the queues until they overflow. Further proposals therefore wait while this
     * number of bytes is in flight, even if the memory limit would allow them.
     */
    private static final long IN_FLIGHT_BYTES_MAX = 8 << 20;

    /**
     * While at least this number of bytes is in flight, the leader sends no separate messages to announce chosen slots.
     * Under such load, the members would otherwise spend a tenth of their time on those messages.
     */
    private static final long BUSY_BYTES = 8 << 10;

    private final int self;
    private final Parameters parameters;
    private final Members members;
    private final ReplicatedLog log;
    private final Learner learner;
    private final Acceptor acceptor;
    // A ring buffer that is indexed by slot and has the same capacity as the log. Only the entries of pending slots are
    // valid.
    private final long[] votes;

    private Ballot ballot = Ballot.ZERO;
    private @Nullable Recovery recovery;
    private long slotIn;
    private long resendBelow;
    private long inFlightBytes; // The payload of the slots that are pending at this ballot.
    private long announcedUpTo; // The highest watermark sent to all members at this ballot.
    private long invited; // The member indexes of the nodes that are to become members.
    // The ballot that the previous leader gave up when it transferred leadership to this node.
    private Ballot releases = Ballot.ZERO;
    private boolean closed; // If true, no new values are proposed.

    Proposer(int self, Parameters parameters, Members members, ReplicatedLog log, Learner learner, Acceptor acceptor) {
        this.self = self;
        this.parameters = parameters;
        this.members = members;
        this.log = log;
        this.learner = learner;
        this.acceptor = acceptor;
        this.votes = new long[log.capacity()];
    }

    Ballot ballot() {
        return ballot;
    }

    long slotIn() {
        return slotIn;
    }

    boolean isIdle() {
        return recovery == null;
    }

    /**
     * Starts phase 1 with an unused ballot. If the previous leader transferred leadership to this node, {@code givenUp}
     * is that leader's ballot.
     */
    void prepare(Ballot fresh, Ballot givenUp, Effects effects) {
        ballot = fresh;
        releases = givenUp;
        recovery = new Recovery(members.indexCount(), learner.chosenUpTo() + 1);
        slotIn = learner.chosenUpTo() + 1;
        resendBelow = slotIn;
        announcedUpTo = 0;
        inFlightBytes = 0;
        requestPromises(effects);
    }

    /**
     * Returns the member indexes of the nodes that receive proposals: all current and prospective voters, and this
     * node. This node is included even if it was removed from the membership, because the local acceptor stores the
     * proposals.
     */
    private long audience() {
        return members.needed() | invited | members.bit(self);
    }

    /** Sets the prospective members, which receive the same requests as members. */
    void invite(long mask) {
        invited = mask;
    }

    /**
     * Sends a prepare request to each node whose response is incomplete. Initially every node receives the request,
     * including this node.
     */
    void requestPromises(Effects effects) {
        Recovery merging = recovery;
        if (merging == null) {
            return;
        }
        long silent = audience() & ~merging.complete();
        long own = members.bit(self);
        // Ask the local acceptor first, because its promise must be durable before any peer sees the ballot.
        if ((silent & own) != 0) {
            requestPromise(members.memberIndexOf(self), merging, effects);
        }
        for (long left = silent & ~own; left != 0; left &= left - 1) {
            requestPromise(Long.numberOfTrailingZeros(left), merging, effects);
        }
    }

    private void requestPromise(int memberIndex, Recovery merging, Effects effects) {
        Prepare prepare = new Prepare(ballot, merging.fromSlot(), merging.resumeAt(memberIndex), releases);
        int node = members.node(memberIndex);
        if (node == self) {
            acceptor.onPrepare(self, prepare, effects);
        } else {
            effects.send(node, prepare);
        }
    }

    /** Gives up the ballot permanently. */
    void abandon() {
        ballot = Ballot.ZERO;
        releases = Ballot.ZERO;
        recovery = null;
        slotIn = 0;
        resendBelow = 0;
        announcedUpTo = 0;
        inFlightBytes = 0;
    }

    /**
     * Adds a chunk of a promise to the phase-1 results. If the acceptor stopped because its response reached the size
     * limit, this method immediately requests the rest.
     *
     * @return whether the chunk contained new information
     */
    boolean onPromise(int from, Promise message, Effects effects) {
        Recovery merging = recovery;
        if (merging == null) {
            return false;
        }
        int index = members.memberIndexOf(from);
        boolean progressed = merging.onPromise(index, message);
        slotIn = Math.max(slotIn, merging.top() + 1);
        if (message.more() && (merging.complete() & 1L << index) == 0) {
            requestPromise(index, merging, effects);
        }
        return progressed;
    }

    /**
     * Records that this node has learned that a slot is chosen. No new value is proposed in that slot or in any earlier
     * slot. In the earlier slots, the phase-1 results determine what is proposed.
     */
    void onLearned(long slot) {
        Recovery merging = recovery;
        if (merging != null) {
            merging.raiseTop(slot);
            slotIn = Math.max(slotIn, merging.top() + 1);
        }
    }

    /**
     * Returns whether complete promises have arrived from a phase-1 quorum. The quorum is counted among the voters of
     * the first pending slot.
     */
    boolean isElected() {
        Recovery merging = recovery;
        return merging != null && members.of(learner.chosenUpTo() + 1).isPhase1Quorum(merging.complete());
    }

    /** Returns the member indexes of the nodes whose promises have arrived completely. */
    long responded() {
        return recovery == null ? 0 : recovery.complete();
    }

    /**
     * Returns whether every slot reported in phase 1 is now chosen. Only then does this node know all acknowledged
     * commands.
     */
    boolean isRecovered() {
        Recovery merging = recovery;
        return isElected() && merging != null && learner.chosenUpTo() >= merging.top();
    }

    /**
     * Returns whether this node cannot propose a value for the first pending slot, and must instead fetch the slot's
     * value from another node.
     */
    boolean mustFetch() {
        Recovery merging = recovery;
        long slot = learner.chosenUpTo() + 1;
        return merging != null
                && slot <= merging.top()
                && !log.isVotedAt(slot, ballot)
                && !merging.decides(slot, members.of(slot));
    }

    /**
     * Returns whether the slot's chosen value differs from a value that this node proposed in the slot at its current
     * ballot. If so, the node must send no further messages at that ballot.
     */
    boolean contradicts(long slot, Value chosen) {
        return !isIdle() && log.isVotedAt(slot, ballot) && !log.value(slot).equals(chosen);
    }

    /**
     * Returns whether any slot up to {@code last} contains a pending proposal: a value that this node proposed at its
     * current ballot and does not yet know to be chosen.
     */
    boolean hasProposedUpTo(long last) {
        for (long slot = learner.chosenUpTo() + 1; !isIdle() && slot <= Math.min(last, log.top()); slot++) {
            if (log.isVotedAt(slot, ballot) && !log.isChosen(slot)) {
                return true;
            }
        }
        return false;
    }

    /**
     * Returns whether this node may propose in the slot. Classic Multi-Paxos checks once, for all slots, that phase 1
     * is complete. This proposer instead checks each slot immediately before proposing in it: the promises received so
     * far must suffice for that slot.
     */
    private boolean mayPropose(long slot) {
        Recovery merging = recovery;
        return merging != null
                && slot <= learner.chosenUpTo() + parameters.alpha()
                && slot <= log.end()
                && merging.decides(slot, members.of(slot));
    }

    /**
     * Returns the number of new slots that can be proposed now. The result is 0 while the log exceeds its memory limit.
     * That can happen with little data in flight, because chosen slots that follow a pending slot stay in memory.
     */
    int openSlots() {
        if (closed || !isElected() || !mayPropose(slotIn) || log.bytes() > parameters.memoryBytesMax()) {
            return 0;
        }
        if (inFlightBytes >= Math.min(parameters.inFlightBytesMax(), IN_FLIGHT_BYTES_MAX)) {
            return 0;
        }
        long last = Math.min(learner.chosenUpTo() + parameters.alpha(), log.end());
        return (int) (last - slotIn + 1);
    }

    /** Stops proposing new values. */
    void close() {
        closed = true;
    }

    void open() {
        closed = false;
    }

    void proposeFresh(Value value, Effects effects) {
        propose(slotIn++, value, effects);
    }

    /**
     * Re-proposes the values that were found in phase 1, and fills the gaps between them with no-ops. Only slots
     * within the window of {@link Parameters#alpha} slots are proposed.
     */
    void proposeRecovered(Effects effects) {
        Recovery merging = recovery;
        if (merging == null) {
            return;
        }
        if (!isElected() || isRecovered()) {
            return;
        }
        for (long slot = learner.chosenUpTo() + 1; slot <= merging.top() && slot <= log.end(); slot++) {
            if (log.isChosen(slot) || log.isVotedAt(slot, ballot)) {
                continue;
            }
            Entry entry = merging.entry(slot);
            if (entry != null && entry.chosen()) {
                learner.learn(slot, entry.value(), effects);
            } else if (mayPropose(slot)) {
                propose(slot, entry == null ? Value.NO_OP : entry.value(), effects);
            }
        }
    }

    /** Discards the phase-1 results for slots that are now chosen. */
    void forgetChosen() {
        Recovery merging = recovery;
        if (merging != null) {
            merging.forgetUpTo(learner.chosenUpTo());
        }
    }

    private void propose(long slot, Value value, Effects effects) {
        votes[at(slot)] = 0;
        inFlightBytes += value.bytes();
        Accept accept = new Accept(ballot, slot, value, learner.chosenUpTo());
        for (long left = audience(); left != 0; left &= left - 1) {
            sendTo(members.node(Long.numberOfTrailingZeros(left)), accept, effects);
        }
        announcedUpTo = accept.chosenUpTo();
    }

    private void sendTo(int node, Accept accept, Effects effects) {
        if (node == self) {
            acceptor.onAccept(self, accept, effects);
        } else {
            effects.send(node, accept);
        }
    }

    private int at(long slot) {
        return (int) (slot % votes.length);
    }

    void onAccepted(int from, Accepted message) {
        long bit = members.bit(from);
        message.slots().forEachWithin(learner.chosenUpTo() + 1, Math.min(slotIn - 1, log.top()), slot -> {
            if (log.isVotedAt(slot, ballot) && !log.isChosen(slot)) {
                votes[at(slot)] |= bit;
                if (members.of(slot).isPhase2Quorum(votes[at(slot)])) {
                    log.choose(slot);
                    inFlightBytes -= log.value(slot).bytes();
                }
            }
        });
    }

    /**
     * Resends the proposals that have been pending for a whole retransmission interval. Each proposal goes only to the
     * nodes that have not voted for it. The method starts with the lowest slots and sends about one chunk per call.
     */
    void resend(Effects effects) {
        long bytes = 0;
        for (long slot = learner.chosenUpTo() + 1; slot < Math.min(resendBelow, slotIn); slot++) {
            if (!log.isVotedAt(slot, ballot) || log.isChosen(slot)) {
                continue;
            }
            Accept accept = new Accept(ballot, slot, log.value(slot), learner.chosenUpTo());
            for (long left = audience() & ~votes[at(slot)]; left != 0; left &= left - 1) {
                sendTo(members.node(Long.numberOfTrailingZeros(left)), accept, effects);
            }
            bytes += accept.value().bytes();
            if (bytes >= parameters.chunkBytes()) {
                break;
            }
        }
        resendBelow = slotIn;
    }

    /** Discards the promises and votes of the member at this index. */
    void forget(int memberIndex) {
        if (recovery != null) {
            recovery.forget(memberIndex);
        }
        for (int i = 0; i < votes.length; i++) {
            votes[i] &= ~(1L << memberIndex);
        }
    }

    /**
     * Recomputes the number of bytes in flight. This is needed when this node has learned, without counting the votes
     * itself, that slots are chosen.
     */
    void recountBytesInFlight() {
        inFlightBytes = 0;
        for (long slot = learner.chosenUpTo() + 1; slot < slotIn && slot <= log.top(); slot++) {
            if (log.isVotedAt(slot, ballot) && !log.isChosen(slot)) {
                inFlightBytes += log.value(slot).bytes();
            }
        }
    }

    /**
     * Returns whether the watermark has advanced since it was last sent to all members, in which case the caller must
     * send the new watermark. While much data is in flight, this method returns false. The watermark is then sent with
     * the next proposal, or once the data in flight is chosen. One of those two events happens within a round trip.
     */
    boolean takeUnannouncedWatermark() {
        if (inFlightBytes >= BUSY_BYTES) {
            return false;
        }
        boolean unsaid = announcedUpTo < learner.chosenUpTo();
        announcedUpTo = learner.chosenUpTo();
        return unsaid;
    }

    State state() {
        if (recovery == null) {
            return State.IDLE;
        }
        List<Long> open = new ArrayList<>();
        for (long slot = learner.chosenUpTo() + 1; slot < slotIn && slot <= log.top(); slot++) {
            open.add(log.isVotedAt(slot, ballot) ? votes[at(slot)] : 0L);
        }
        return new State(ballot, recovery.state(), slotIn, open, resendBelow, announcedUpTo, releases);
    }

    void restore(State state) {
        ballot = state.ballot();
        recovery = state.recovery() == null ? null : new Recovery(state.recovery());
        slotIn = state.slotIn();
        resendBelow = state.resendBelow();
        announcedUpTo = state.announcedUpTo();
        releases = state.releases();
        for (int i = 0; i < state.votes().size(); i++) {
            votes[at(learner.chosenUpTo() + 1 + i)] = state.votes().get(i);
        }
        recountBytesInFlight();
    }

    /**
     * Returns the member indexes of the nodes whose votes were counted for this node's proposal in the slot. The result
     * is used for diagnostics. Counting stops once the value is chosen.
     */
    long counted(long slot) {
        return !isIdle() && log.isVotedAt(slot, ballot) ? votes[at(slot)] : 0;
    }
}
