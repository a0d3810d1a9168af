package dev.multipaxos.core;

import dev.multipaxos.core.Message.HeartbeatAck;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;

/**
 * Serves linearizable reads by confirming leadership ({@code docs/internals/protocol.md} §9). The leader first records
 * the end of its chosen prefix. <i>Then</i> each member of a phase-2 quorum confirms that it has promised no ballot
 * higher than the leader's. This exchange is called a round. One round serves all reads that are waiting when the round
 * begins, and several rounds can be in flight. A response to a round also confirms all earlier rounds.
 */
final class ReadBarrier {

    /**
     * The maximum number of rounds in flight. The limit is high so that, even on slow networks, reads rarely have to
     * wait before their round can start. On fast networks the limit is not reached.
     */
    static final int ROUNDS_MAX = 16;

    /**
     * A round that awaits responses.
     *
     * @param number the number of the round within this ballot
     * @param noted the end of the chosen prefix when the round began
     * @param reads the tokens (identifiers from the caller) of the reads that the round serves
     * @param voterSet the voters of the next slot at that time; only they can confirm that this node was still the
     *     leader
     */
    record Round(long number, long noted, List<Long> reads, VoterSet voterSet) {}

    /**
     * The complete state, as a value.
     *
     * @param waiting the reads that arrived since the last round began
     * @param pending the rounds in flight, oldest first
     * @param lastRound the number of the last round at this ballot
     * @param confirmed for each member index, the last round that the node confirmed; 0 if the node confirmed none of
     *     the rounds in flight
     */
    record State(List<Long> waiting, List<Round> pending, long lastRound, List<Long> confirmed)
            implements ReplicaState.Part {}

    private final int self;
    private final Members members;
    private List<Long> waiting = new ArrayList<>();
    private final ArrayDeque<Round> pending = new ArrayDeque<>();
    private long lastRound;
    private final PerMember confirmed;

    ReadBarrier(int self, Members members) {
        this.self = self;
        this.members = members;
        this.confirmed = new PerMember(members.indexCount(), 0);
    }

    void onRead(long token) {
        waiting.add(token);
    }

    /** Returns the number of the last round if that round still awaits responses, and 0 otherwise. */
    long openRound() {
        return pending.isEmpty() ? 0 : lastRound;
    }

    /**
     * Begins a round if reads are waiting and the limit on rounds in flight allows it.
     *
     * @param chosenUpTo an upper bound on the slots acknowledged so far
     * @return true if a round began and heartbeats must be sent to confirm it
     */
    boolean begin(long chosenUpTo, Effects effects) {
        if (!pending.isEmpty() && !pending.getFirst().voterSet().equals(members.of(chosenUpTo + 1))) {
            abandonRounds();
        }
        if (waiting.isEmpty() || pending.size() == ROUNDS_MAX) {
            return false;
        }
        pending.add(new Round(++lastRound, chosenUpTo, waiting, members.of(chosenUpTo + 1)));
        waiting = new ArrayList<>();
        confirm(self, lastRound, effects);
        return !pending.isEmpty();
    }

    /** Lets the reads of all rounds wait for a new round, because removed voters may never respond. */
    private void abandonRounds() {
        List<Long> reads = new ArrayList<>();
        pending.forEach(round -> reads.addAll(round.reads()));
        reads.addAll(waiting);
        waiting = reads;
        pending.clear();
        confirmed.forgetAll();
    }

    /**
     * Records a member's confirmation: at some time after the round began, the member had not yet promised a higher
     * ballot.
     */
    void onHeartbeatAck(int from, HeartbeatAck message, Effects effects) {
        confirm(from, message.readRound(), effects);
    }

    private void confirm(int node, long round, Effects effects) {
        if (pending.isEmpty() || round < pending.getFirst().number()) {
            return;
        }
        confirmed.raise(members.memberIndexOf(node), round);
        while (!pending.isEmpty()
                && pending.getFirst()
                        .voterSet()
                        .isPhase2Quorum(confirmed.atLeast(pending.getFirst().number()))) {
            Round over = pending.removeFirst();
            over.reads().forEach(token -> effects.readReady(token, over.noted()));
        }
        if (pending.isEmpty()) {
            confirmed.forgetAll();
        }
    }

    /** Discards the confirmations from the node at the given index. */
    void forget(int memberIndex) {
        confirmed.forget(memberIndex);
    }

    /** Refuses all reads, because this node is no longer the leader. */
    void refuseAll(Effects effects) {
        pending.forEach(round -> round.reads().forEach(effects::readRefused));
        waiting.forEach(effects::readRefused);
        pending.clear();
        waiting = new ArrayList<>();
        lastRound = 0;
        confirmed.forgetAll();
    }

    State state() {
        return new State(
                List.copyOf(waiting),
                pending.stream()
                        .map(round ->
                                new Round(round.number(), round.noted(), List.copyOf(round.reads()), round.voterSet()))
                        .toList(),
                lastRound,
                confirmed.toList());
    }

    void restore(State state) {
        waiting = new ArrayList<>(state.waiting());
        pending.clear();
        pending.addAll(state.pending());
        lastRound = state.lastRound();
        confirmed.restore(state.confirmed());
    }
}
