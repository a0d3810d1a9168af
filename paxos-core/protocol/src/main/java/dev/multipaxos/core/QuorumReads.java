package dev.multipaxos.core;

import dev.multipaxos.core.Message.QuorumRead;
import dev.multipaxos.core.Message.QuorumReadReply;
import java.util.ArrayList;
import java.util.List;
import java.util.ListIterator;

/**
 * Serves linearizable reads on any node, without the leader ({@code docs/internals/protocol.md} §9). The node queries
 * the voters of the next slot that it will execute. Each voter responds with the highest slot in which it has accepted
 * or learned a value. The node waits for responses from a phase-1 quorum. Any command that was acknowledged before the
 * read began was accepted by a phase-2 quorum, and the two quorums intersect. Therefore the command's slot is at or
 * below the highest reported slot. The read runs after the highest reported slot has been executed.
 *
 * <p>The slot that follows the highest reported slot may have different voters, and only those voters can confirm that
 * their slot is empty. In that case the node repeats the query with the new voters, as often as necessary. A read that
 * times out is refused, and the caller can retry it through the leader.
 */
final class QuorumReads {

    /**
     * The maximum number of rounds in flight. A round is one query of the voters, which several reads share. The limit
     * is high so that, even on slow networks, reads rarely have to wait before their round can start.
     */
    static final int ROUNDS_MAX = 16;

    /**
     * A round of requests in flight.
     *
     * @param number unique across all rounds and restarts of the node, so that late responses are ignored
     * @param reads the tokens (identifiers from the caller) of the reads that the round serves
     * @param voters the voters that were queried. When the round began, they were the voters of the next slot to
     *     execute on this node
     * @param responded the members that have responded, with one bit per member index
     * @param upTo the highest slot that any member has reported in this round; the reads run after this slot
     * @param ticks the ticks left until the round times out
     */
    record Round(long number, List<Long> reads, VoterSet voters, long responded, long upTo, int ticks) {

        boolean hasQuorum() {
            return voters.isPhase1Quorum(responded);
        }

        boolean isExpired() {
            return ticks <= 0;
        }

        Round with(long bit, long seen) {
            return new Round(number, reads, voters, responded | bit, Math.max(upTo, seen), ticks);
        }

        Round without(long bit) {
            return new Round(number, reads, voters, responded & ~bit, upTo, ticks);
        }

        Round later() {
            return new Round(number, reads, voters, responded, upTo, ticks - 1);
        }
    }

    /**
     * The complete state, as a value.
     *
     * @param waiting the reads that arrived since the last round began
     * @param pending the rounds in flight, oldest first
     * @param lastRound the number of the last round
     */
    record State(List<Long> waiting, List<Round> pending, long lastRound) implements ReplicaState.Part {}

    private final int self;
    private final int timeoutTicks;
    private final Members members;
    private final ReplicatedLog log;
    private final Learner learner;
    private List<Long> waiting = new ArrayList<>();
    private final List<Round> pending = new ArrayList<>();
    private long lastRound;

    QuorumReads(int self, Parameters parameters, Members members, ReplicatedLog log, Learner learner) {
        this.self = self;
        this.timeoutTicks = Math.max(parameters.heartbeatTicks(), parameters.electionTicks() / 2) + 1;
        this.members = members;
        this.log = log;
        this.learner = learner;
    }

    void onRead(long token) {
        waiting.add(token);
    }

    boolean isIdle() {
        return waiting.isEmpty() && pending.isEmpty();
    }

    /** Starts a round for the waiting reads, and releases the reads whose round is complete. */
    void endTurn(Effects effects) {
        if (!waiting.isEmpty() && pending.size() < ROUNDS_MAX) {
            pending.add(startRound(waiting, timeoutTicks + members.responseTicks(), effects));
            waiting = new ArrayList<>();
        }
        for (ListIterator<Round> each = pending.listIterator(); each.hasNext(); ) {
            Round round = each.next();
            boolean isComplete = round.hasQuorum() && learner.handedOut() >= round.upTo();
            if (isComplete && members.of(round.upTo() + 1).equals(round.voters())) {
                round.reads().forEach(token -> effects.readReady(token, round.upTo()));
                each.remove();
            } else if (isComplete) {
                each.set(startRound(round.reads(), round.ticks(), effects));
            }
        }
    }

    /**
     * Starts a round. The round queries the voters of the slot that follows the last slot passed to the state machine.
     * All earlier slots are chosen, so those voters are known. Round numbers do not repeat after a restart: a round's
     * number is at least the token (identifier) of its last read, and tokens keep increasing across restarts.
     */
    private Round startRound(List<Long> reads, int ticks, Effects effects) {
        long from = learner.handedOut();
        VoterSet deciders = members.of(from + 1);
        long own = members.decides(from + 1) ? members.bit(self) & deciders.mask() : 0;
        lastRound = Math.max(lastRound + 1, reads.get(reads.size() - 1));
        Round round = new Round(lastRound, reads, deciders, 0, from, ticks);
        for (long left = deciders.mask() & ~members.bit(self); left != 0; left &= left - 1) {
            effects.send(members.node(Long.numberOfTrailingZeros(left)), new QuorumRead(round.number()));
        }
        return own == 0 || !knowsAll() ? round : round.with(own, seen());
    }

    /**
     * Returns whether this node's disk has lost no votes. Only then can the node report the highest slot in which it
     * has voted.
     */
    private boolean knowsAll() {
        return log.unknown().isEmpty();
    }

    private long seen() {
        return Math.max(log.top(), learner.chosenUpTo());
    }

    void onRequest(int from, QuorumRead request, Effects effects) {
        if (knowsAll()) {
            effects.send(from, new QuorumReadReply(request.round(), seen()));
        }
    }

    void onReply(int from, QuorumReadReply reply) {
        pending.replaceAll(
                round -> round.number() == reply.round() ? round.with(members.bit(from), reply.upTo()) : round);
    }

    /** Refuses the reads that have timed out. A read times out if members do not respond or if a slot is not chosen. */
    void onTick(Effects effects) {
        if (pending.isEmpty()) {
            return;
        }
        pending.replaceAll(Round::later);
        pending.stream().filter(Round::isExpired).forEach(round -> round.reads().forEach(effects::readRefused));
        pending.removeIf(Round::isExpired);
    }

    /**
     * Refuses all reads, because this node is now the leader. A leader confirms reads through {@link ReadBarrier}
     * instead.
     */
    void refuseAll(Effects effects) {
        if (!isIdle()) { // This check avoids work in the common case.
            pending.forEach(round -> round.reads().forEach(effects::readRefused));
            waiting.forEach(effects::readRefused);
            pending.clear();
            waiting.clear();
        }
    }

    /** Discards the responses from the node at the given index. */
    void forget(int memberIndex) {
        pending.replaceAll(round -> round.without(1L << memberIndex));
    }

    State state() {
        return new State(List.copyOf(waiting), List.copyOf(pending), lastRound);
    }

    void restore(State state) {
        waiting = new ArrayList<>(state.waiting());
        pending.addAll(state.pending());
        lastRound = state.lastRound();
    }
}
