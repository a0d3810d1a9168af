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
 * Gets values chosen at one ballot: phase 1 once, then many slots at a time ({@code docs/internals/protocol.md} §4 and §5). What it
 * proposed is what the node's own acceptor holds at its ballot, so there is no second copy to disagree with.
 */
final class Proposer {

    /**
     * Everything, as a value.
     *
     * @param ballot the ballot, {@link Ballot#ZERO} when idle
     * @param recovery what the acceptors answered; null when idle
     * @param slotIn the next fresh slot
     * @param votes the voters of each open slot, from the first one that is not chosen to the last one in memory
     * @param resendBelow open slots below were open at the last retransmission
     * @param saidUpTo the highest watermark said to everybody at this ballot
     * @param releases the ballot that was given up for this one
     */
    record State(
            Ballot ballot,
            Recovery.@Nullable State recovery,
            long slotIn,
            List<Long> votes,
            long resendBelow,
            long saidUpTo,
            Ballot releases)
            implements ReplicaState.Part {
        static final State IDLE = new State(Ballot.ZERO, null, 0, List.of(), 0, 0, Ballot.ZERO);
    }

    /**
     * What is in flight stands in queues: of sockets, of receivers, of disks. Some megabytes keep all of them busy;
     * what is more makes the queues longer, until they are too long and drop it. It waits here, whatever the memory
     * allows.
     */
    private static final long IN_FLIGHT_BYTES_MAX = 8 << 20;

    /** With so much in flight, messages that only tell of choices would take a tenth of the members' time. */
    private static final long BUSY_BYTES = 8 << 10;

    private final int self;
    private final Parameters parameters;
    private final Members members;
    private final ReplicatedLog log;
    private final Learner learner;
    private final Acceptor acceptor;
    private final long[] votes; // by slot, in a ring as large as the log's; valid for open slots only

    private Ballot ballot = Ballot.ZERO;
    private @Nullable Recovery recovery;
    private long slotIn;
    private long resendBelow;
    private long bytesInFlight; // payload of the slots that are open at this ballot
    private long saidUpTo; // the highest watermark said to everybody at this ballot
    private long invited; // seats of nodes that are to become members
    private Ballot releases = Ballot.ZERO; // what was given up for this ballot
    private boolean closed; // nothing fresh is proposed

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

    /** Takes a ballot that was never used, and asks for promises; another one may have been given up for it. */
    void prepare(Ballot fresh, Ballot givenUp, Effects effects) {
        ballot = fresh;
        releases = givenUp;
        recovery = new Recovery(members.seats(), learner.chosenUpTo() + 1);
        slotIn = learner.chosenUpTo() + 1;
        resendBelow = slotIn;
        saidUpTo = 0;
        bytesInFlight = 0;
        askForPromises(effects);
    }

    /**
     * Those who are told what is proposed: all who may decide about it, or soon will; and this node even if it was removed, since its acceptor
     * is its memory of what it proposed.
     */
    private long audience() {
        return members.needed() | invited | members.bit(self);
    }

    /** Nodes are to become members: they are asked and told what members are. */
    void invite(long seats) {
        invited = seats;
    }

    /** Asks those that have not answered completely; the first time that is everybody, this node included. */
    void askForPromises(Effects effects) {
        Recovery merging = recovery;
        if (merging == null) {
            return;
        }
        long silent = audience() & ~merging.complete();
        long own = members.bit(self);
        if ((silent & own) != 0) { // first: its record must be on the disk before anybody hears of the ballot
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

    /** Gives the ballot up for good. */
    void abandon() {
        ballot = Ballot.ZERO;
        releases = Ballot.ZERO;
        recovery = null;
        slotIn = 0;
        resendBelow = 0;
        saidUpTo = 0;
        bytesInFlight = 0;
    }

    /**
     * Takes a chunk, and asks at once for what follows it, if it is to be asked for.
     *
     * @return whether it told something new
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

    /** A slot was learned to be chosen: nothing is proposed there any more, and what lies below belongs to recovery. */
    void onLearned(long slot) {
        Recovery merging = recovery;
        if (merging != null) {
            merging.raiseTop(slot);
            slotIn = Math.max(slotIn, merging.top() + 1);
        }
    }

    /** Whether a phase-1 quorum of the configuration of the first open slot has answered completely. */
    boolean isElected() {
        Recovery merging = recovery;
        return merging != null && members.of(learner.chosenUpTo() + 1).isPhase1Quorum(merging.complete());
    }

    /** The seats that have answered completely. */
    long answered() {
        return recovery == null ? 0 : recovery.complete();
    }

    /** Whether every slot that phase 1 reported is chosen by now; only then does this node know all that was acknowledged. */
    boolean isRecovered() {
        Recovery merging = recovery;
        return isElected() && merging != null && learner.chosenUpTo() >= merging.top();
    }

    /** Whether the first open slot can only be learned from somebody else. */
    boolean mustFetch() {
        Recovery merging = recovery;
        long slot = learner.chosenUpTo() + 1;
        return merging != null
                && slot <= merging.top()
                && !log.isVotedAt(slot, ballot)
                && !merging.decides(slot, members.of(slot));
    }

    /**
     * Whether this node has proposed another value there at its present ballot. Then it must not say another word at that
     * ballot.
     */
    boolean contradicts(long slot, Value chosen) {
        return !isIdle() && log.isVotedAt(slot, ballot) && !log.value(slot).equals(chosen);
    }

    /** Whether this node has proposed, at its present ballot, in a slot up to this one whose choice it does not know. */
    boolean hasProposedUpTo(long last) {
        for (long slot = learner.chosenUpTo() + 1; !isIdle() && slot <= Math.min(last, log.top()); slot++) {
            if (log.isVotedAt(slot, ballot) && !log.isChosen(slot)) {
                return true;
            }
        }
        return false;
    }

    /** The rule that replaces "phase 1 is done": asked for each slot, immediately before proposing in it. */
    private boolean mayPropose(long slot) {
        Recovery merging = recovery;
        return merging != null
                && slot <= learner.chosenUpTo() + parameters.alpha()
                && slot <= log.end()
                && merging.decides(slot, members.of(slot));
    }

    /**
     * How many fresh slots can be taken now. What is chosen behind a slot that is still open stays in memory, and
     * counts.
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

    /** From now on nothing fresh is proposed. */
    void close() {
        closed = true;
    }

    void open() {
        closed = false;
    }

    void proposeFresh(Value value, Effects effects) {
        propose(slotIn++, value, effects);
    }

    /** Proposes again what phase 1 found, and nothing where it found nothing, as far as the window allows. */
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

    /** Forgets what phase 1 found in slots that are chosen by now. */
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
        saidUpTo = accept.chosenUpTo();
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

    /** Sends again what was open a retransmission time ago, lowest slots first and not all at once, to those that did not vote. */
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

    /** What was said from a seat counts no more. */
    void forget(int seat) {
        if (recovery != null) {
            recovery.forget(seat);
        }
        for (int i = 0; i < votes.length; i++) {
            votes[i] &= ~(1L << seat);
        }
    }

    /** Counts the open bytes afresh, after slots were chosen other than by this node's count. */
    void recountBytesInFlight() {
        bytesInFlight = 0;
        for (long slot = learner.chosenUpTo() + 1; slot < slotIn && slot <= log.top(); slot++) {
            if (log.isVotedAt(slot, ballot) && !log.isChosen(slot)) {
                bytesInFlight += log.value(slot).bytes();
            }
        }
    }

    /**
     * Whether the watermark has moved since everybody was told; who asks sees to telling them. While much is in flight
     * it waits for the next proposal, or for the choice of what is in flight: one of them comes within a round trip.
     */
    boolean takeUnsaidWatermark() {
        if (bytesInFlight >= BUSY_BYTES) {
            return false;
        }
        boolean unsaid = saidUpTo < learner.chosenUpTo();
        saidUpTo = learner.chosenUpTo();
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
        return new State(ballot, recovery.state(), slotIn, open, resendBelow, saidUpTo, releases);
    }

    void restore(State state) {
        ballot = state.ballot();
        recovery = state.recovery() == null ? null : new Recovery(state.recovery());
        slotIn = state.slotIn();
        resendBelow = state.resendBelow();
        saidUpTo = state.saidUpTo();
        releases = state.releases();
        for (int i = 0; i < state.votes().size(); i++) {
            votes[at(learner.chosenUpTo() + 1 + i)] = state.votes().get(i);
        }
        recountBytesInFlight();
    }

    /**
     * Those whose votes for its own proposal it has counted, for people; it counts no more once the value is chosen.
     */
    long counted(long slot) {
        return !isIdle() && log.isVotedAt(slot, ballot) ? votes[at(slot)] : 0;
    }
}
