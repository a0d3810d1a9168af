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
 * docs/internals/protocol.md} §4 and §5). Its proposals are stored only as the local acceptor's votes at that ballot,
 * so there is no second copy that could disagree.
 */
final class Proposer {

    /**
     * The complete state as an immutable value.
     *
     * @param ballot the ballot, or {@link Ballot#ZERO} when idle
     * @param recovery the acceptors' phase-1 responses, or null when idle
     * @param slotIn the next unused slot
     * @param votes the voters of each pending slot, from the first slot that is not chosen to the last one in memory
     * @param resendBelow the pending slots below this one were already pending at the last retransmission
     * @param announcedUpTo the highest watermark sent to all members at this ballot
     * @param releases the ballot that was given up in favor of this one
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
     * Data in flight occupies the queues of sockets, receivers and disks. A few megabytes keep all of them busy, and
     * more only lengthens the queues until they drop data. Further proposals therefore wait here, even if the memory
     * limit would allow them.
     */
    private static final long IN_FLIGHT_BYTES_MAX = 8 << 20;

    /**
     * With at least this number of bytes in flight, messages that only announce chosen slots would take a tenth of the
     * members' time.
     */
    private static final long BUSY_BYTES = 8 << 10;

    private final int self;
    private final Parameters parameters;
    private final Members members;
    private final ReplicatedLog log;
    private final Learner learner;
    private final Acceptor acceptor;
    private final long[] votes; // Indexed by slot, in a ring as large as the log's. Only pending slots are valid.

    private Ballot ballot = Ballot.ZERO;
    private @Nullable Recovery recovery;
    private long slotIn;
    private long resendBelow;
    private long bytesInFlight; // The payload of the slots that are pending at this ballot.
    private long announcedUpTo; // The highest watermark sent to all members at this ballot.
    private long invited; // The seats of the nodes that are to become members.
    private Ballot releases = Ballot.ZERO; // The ballot that was given up in favor of this one.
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

    /** Starts phase 1 with an unused ballot. Another leader may have given up its ballot in favor of this one. */
    void prepare(Ballot fresh, Ballot givenUp, Effects effects) {
        ballot = fresh;
        releases = givenUp;
        recovery = new Recovery(members.seats(), learner.chosenUpTo() + 1);
        slotIn = learner.chosenUpTo() + 1;
        resendBelow = slotIn;
        announcedUpTo = 0;
        bytesInFlight = 0;
        askForPromises(effects);
    }

    /**
     * Returns the seats that receive proposals: all current and prospective voters, and this node even if it was
     * removed, because its acceptor stores its proposals.
     */
    private long audience() {
        return members.needed() | invited | members.bit(self);
    }

    /** Sets the prospective members, which receive the same requests as members. */
    void invite(long seats) {
        invited = seats;
    }

    /**
     * Sends a prepare request to each node whose response is incomplete. Initially that is every node, including this
     * one.
     */
    void askForPromises(Effects effects) {
        Recovery merging = recovery;
        if (merging == null) {
            return;
        }
        long silent = audience() & ~merging.complete();
        long own = members.bit(self);
        // Promise locally first: the promise must be durable before any peer sees the ballot.
        if ((silent & own) != 0) {
            askForPromise(members.seatOf(self), merging, effects);
        }
        for (long left = silent & ~own; left != 0; left &= left - 1) {
            askForPromise(Long.numberOfTrailingZeros(left), merging, effects);
        }
    }

    private void askForPromise(int seat, Recovery merging, Effects effects) {
        Prepare prepare = new Prepare(ballot, merging.fromSlot(), merging.resumeAt(seat), releases);
        int node = members.node(seat);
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
        bytesInFlight = 0;
    }

    /**
     * Merges a chunk of a promise, and immediately requests the rest if the acceptor requires another request.
     *
     * @return whether the chunk contained new information
     */
    boolean onPromise(int from, Promise message, Effects effects) {
        Recovery merging = recovery;
        if (merging == null) {
            return false;
        }
        int seat = members.seatOf(from);
        boolean news = merging.onPromise(seat, message);
        slotIn = Math.max(slotIn, merging.top() + 1);
        if (message.more() && (merging.complete() & 1L << seat) == 0) {
            askForPromise(seat, merging, effects);
        }
        return news;
    }

    /**
     * Records that a slot was learned as chosen. No new value is proposed in that slot, and all earlier slots are left
     * to recovery.
     */
    void onLearned(long slot) {
        Recovery merging = recovery;
        if (merging != null) {
            merging.raiseTop(slot);
            slotIn = Math.max(slotIn, merging.top() + 1);
        }
    }

    /** Returns whether a phase-1 quorum of the first pending slot's configuration has responded completely. */
    boolean isElected() {
        Recovery merging = recovery;
        return merging != null && members.of(learner.chosenUpTo() + 1).isPhase1Quorum(merging.complete());
    }

    /** Returns the seats that have responded completely. */
    long answered() {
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

    /** Returns whether the first pending slot can only be learned from another node. */
    boolean mustFetch() {
        Recovery merging = recovery;
        long slot = learner.chosenUpTo() + 1;
        return merging != null
                && slot <= merging.top()
                && !log.isVotedAt(slot, ballot)
                && !merging.decides(slot, members.of(slot));
    }

    /**
     * Returns whether this node proposed a different value in the slot at its current ballot. If so, it must send no
     * further messages at that ballot.
     */
    boolean contradicts(long slot, Value chosen) {
        return !isIdle() && log.isVotedAt(slot, ballot) && !log.value(slot).equals(chosen);
    }

    /**
     * Returns whether this node has a proposal at its current ballot that is not known to be chosen, in any slot up to
     * {@code last}.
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
     * Returns whether this node may propose in the slot. This replaces the usual "phase 1 is complete" condition, and
     * is checked for each slot immediately before proposing in it.
     */
    private boolean mayPropose(long slot) {
        Recovery merging = recovery;
        return merging != null
                && slot <= learner.chosenUpTo() + parameters.alpha()
                && slot <= log.end()
                && merging.decides(slot, members.of(slot));
    }

    /**
     * Returns the number of new slots that can be proposed now. Chosen slots after a pending one stay in memory and
     * count toward the memory limit.
     */
    int openSlots() {
        if (closed || !isElected() || !mayPropose(slotIn) || log.bytes() > parameters.memoryBytesMax()) {
            return 0;
        }
        if (bytesInFlight >= Math.min(parameters.inFlightBytesMax(), IN_FLIGHT_BYTES_MAX)) {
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

    /** Proposes the values found in phase 1 again, and no-ops in the gaps, as far as the window allows. */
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
        bytesInFlight += value.bytes();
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
                    bytesInFlight -= log.value(slot).bytes();
                }
            }
        });
    }

    /**
     * Resends the slots that have been pending for a retransmission interval to the nodes that have not voted for them.
     * It starts with the lowest slots and sends about one chunk per call.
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

    /** Discards the promises and votes of the member in this seat. */
    void forget(int seat) {
        if (recovery != null) {
            recovery.forget(seat);
        }
        for (int i = 0; i < votes.length; i++) {
            votes[i] &= ~(1L << seat);
        }
    }

    /** Recomputes the bytes in flight after slots became chosen other than through the votes that this node counted. */
    void recountBytesInFlight() {
        bytesInFlight = 0;
        for (long slot = learner.chosenUpTo() + 1; slot < slotIn && slot <= log.top(); slot++) {
            if (log.isVotedAt(slot, ballot) && !log.isChosen(slot)) {
                bytesInFlight += log.value(slot).bytes();
            }
        }
    }

    /**
     * Returns whether the watermark has advanced since it was last sent to all members, in which case the caller must
     * send it. While much data is in flight, the watermark waits for the next proposal or for that data to be chosen,
     * one of which happens within a round trip.
     */
    boolean takeUnannouncedWatermark() {
        if (bytesInFlight >= BUSY_BYTES) {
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
     * Returns the seats whose votes this node counted for its own proposal, for diagnostics. Counting stops once the
     * value is chosen.
     */
    long counted(long slot) {
        return !isIdle() && log.isVotedAt(slot, ballot) ? votes[at(slot)] : 0;
    }
}
