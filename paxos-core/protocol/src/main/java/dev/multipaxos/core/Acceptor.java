package dev.multipaxos.core;

import dev.multipaxos.core.Message.Accept;
import dev.multipaxos.core.Message.Accepted;
import dev.multipaxos.core.Message.Entry;
import dev.multipaxos.core.Message.Prepare;
import dev.multipaxos.core.Message.Promise;
import dev.multipaxos.core.Message.Rejected;
import dev.multipaxos.core.Message.Unknown;
import java.util.ArrayList;
import java.util.List;

/**
 * The Paxos acceptor, which keeps the node's promises and votes ({@code docs/internals/protocol.md} §4 and §5). The
 * acceptor responds to requests from any node, and leaves it to the proposer to decide which nodes' votes count. The
 * promised ballot never decreases.
 */
final class Acceptor {

    /**
     * The acceptor writes the commit index to its journal. While {@link Input.Defer} is on, the acceptor writes the
     * index again only after this many further slots have been chosen.
     */
    private static final int DEFERRED_SLOTS = 8;

    private final Parameters parameters;
    private final ReplicatedLog log;
    private final Learner learner;
    private final Compaction compaction;

    private Ballot promised; // This ballot is never lower than the ballot of an entry in the log.

    // The votes cast in this turn. They are sent together when the turn ends, so the set is empty between turns.
    private SlotRanges voted = SlotRanges.EMPTY;
    private Ballot votedAt = Ballot.ZERO;

    Acceptor(Parameters parameters, ReplicatedLog log, Learner learner, Compaction compaction, Ballot promised) {
        this.parameters = parameters;
        this.log = log;
        this.learner = learner;
        this.compaction = compaction;
        this.promised = promised;
    }

    Ballot promised() {
        return promised;
    }

    /**
     * Responds with the acceptor's current state. The response starts at the first slot that the candidate still needs.
     * A retry is handled like the first request.
     */
    void onPrepare(int from, Prepare message, Effects effects) {
        if (message.ballot().isBelow(promised)) {
            effects.send(from, new Rejected(promised));
            return;
        }
        if (promised.isBelow(message.ballot())) {
            promised = message.ballot();
            effects.append(new Record.Promised(promised));
        }
        long covered = message.resumeAt();
        UnknownSlots unknown = log.unknown().within(Math.max(covered, learner.chosenUpTo() + 1), Long.MAX_VALUE);
        PrepareResponse response = new PrepareResponse(from, message, effects);
        List<Unknown> before =
                // The response is sent in chunks, which skip the slots that the disk has lost. This list collects the
                // ranges skipped since the previous chunk. The next chunk reports them as unknown.
                new ArrayList<>();
        for (Unknown lost : unknown.ranges()) {
            if (covered < lost.first()) {
                if (!response.sendRange(covered, lost.first() - 1, before)) {
                    return;
                }
                before = new ArrayList<>();
            }
            addLostRange(lost, before);
            covered = lost.last() + 1;
        }
        response.sendRange(covered, Long.MAX_VALUE, before);
    }

    /**
     * Adds a range of slots that the disk has lost to a list of adjacent lost ranges. If the list already has as many
     * ranges as fit into a message, the new range is merged into the last range, which takes the higher of the two
     * ballots. The merged range still covers only lost slots, and its ballot is still an upper bound on the ballot of
     * every lost vote.
     */
    private static void addLostRange(Unknown lost, List<Unknown> before) {
        if (before.size() == Promise.UNKNOWN_MAX) {
            Unknown last = before.remove(before.size() - 1);
            before.add(new Unknown(last.first(), lost.last(), last.upTo().max(lost.upTo())));
        } else {
            before.add(lost);
        }
    }

    /**
     * The response to a {@code Prepare}, which is sent in chunks. The total size is limited to the amount that every
     * transport can buffer. If the response were longer, a transport would drop the same part of it on every retry.
     */
    private final class PrepareResponse {
        private final int to;
        private final Prepare request;
        private final Effects effects;
        private long sentBytes; // The number of bytes sent so far.

        PrepareResponse(int to, Prepare request, Effects effects) {
            this.to = to;
            this.request = request;
            this.effects = effects;
        }

        /** Sends the entries in a range of slots. Returns false if the response reached its size limit first. */
        boolean sendRange(long coveredFrom, long coveredTo, List<Unknown> unknown) {
            long covered = coveredFrom;
            List<Entry> chunk = new ArrayList<>();
            long bytes = 0;
            long slot = Math.max(coveredFrom, learner.chosenUpTo() + 1);
            for (; slot <= Math.min(coveredTo, log.top()); slot++) {
                if (log.isEmpty(slot)) {
                    continue;
                }
                Value value = log.value(slot);
                int size = value.bytes() + Parameters.ENTRY_OVERHEAD_BYTES;
                if (!chunk.isEmpty() && bytes + size > parameters.chunkBytes()) {
                    sentBytes += bytes;
                    boolean more = sentBytes >= parameters.responseBytes();
                    send(covered, slot - 1, chunk, unknown, more);
                    if (more) {
                        return false;
                    }
                    covered = slot;
                    chunk = new ArrayList<>();
                    bytes = 0;
                }
                chunk.add(new Entry(slot, log.ballot(slot), value, log.isChosen(slot)));
                bytes += size;
            }
            sentBytes += bytes;
            send(covered, coveredTo, chunk, unknown, false);
            return true;
        }

        private void send(long coveredFrom, long coveredTo, List<Entry> entries, List<Unknown> unknown, boolean more) {
            effects.send(
                    to,
                    new Promise(
                            request.ballot(),
                            request.fromSlot(),
                            coveredFrom,
                            coveredTo,
                            entries,
                            learner.chosenUpTo(),
                            compaction.clearedUpTo(),
                            unknown,
                            more));
        }
    }

    /** Handles an {@code Accept} according to the current state. A retransmission is treated like a first request. */
    void onAccept(int from, Accept message, Effects effects) {
        Ballot ballot = message.ballot();
        long slot = message.slot();
        if (ballot.isBelow(promised)) {
            effects.send(from, new Rejected(promised));
            return;
        }
        if (slot <= log.base() || isOtherwiseChosen(slot, message.value())) {
            // This slot is already chosen, so cast no vote. The response carries this node's commit index. The leader
            // will fetch the chosen value and compare it with its own proposal.
            vote(ballot, SlotRanges.EMPTY, effects);
            return;
        }
        if (slot > log.end()) {
            // Ignore the request, because the slot is too far ahead to fit into the in-memory log. A slot number
            // received from the network must never make that log grow beyond its capacity. This node catches up once it
            // sees the leader's commit index.
            return;
        }
        if (log.isVotedAt(slot, ballot)) {
            Invariants.oneValuePerBallot(slot, ballot, log.value(slot), message.value());
        } else {
            if (!promised.equals(ballot)) { // Even storing an equal reference makes work for the garbage collector.
                promised = ballot;
            }
            log.accept(slot, promised, message.value());
            effects.append(new Record.Accepted(slot, ballot, message.value()));
        }
        vote(ballot, SlotRanges.of(slot, slot), effects);
    }

    /** Returns whether {@link #onAccept} would store a new vote. */
    boolean wouldStore(Accept message) {
        return !message.ballot().isBelow(promised)
                && message.slot() > log.base()
                && message.slot() <= log.end()
                && !isOtherwiseChosen(message.slot(), message.value())
                && !log.isVotedAt(message.slot(), message.ballot());
    }

    /**
     * Returns whether a value other than the given one is chosen in the slot. A different value does not prove that the
     * protocol has failed. A leader with an older ballot may still be sending a value that was never chosen. This node
     * cannot rule that out: if it merely learned the chosen value, it does not know at which ballot that value was
     * chosen.
     */
    private boolean isOtherwiseChosen(long slot, Value value) {
        return log.isChosen(slot) && !log.value(slot).equals(value);
    }

    private void vote(Ballot ballot, SlotRanges slots, Effects effects) {
        if (!votedAt.equals(ballot)) {
            endTurn(false, effects);
            votedAt = ballot;
        }
        if (voted.isEmpty()) {
            voted = slots;
            return;
        }
        for (int i = 0; i < slots.count(); i++) {
            voted = voted.with(slots.first(i), slots.last(i));
        }
    }

    /**
     * Sends the votes of this turn in one message. A leader sends its own votes to itself.
     *
     * @param defers whether the journal record that marks the end of the chosen prefix may lag by a few slots
     */
    void endTurn(boolean defers, Effects effects) {
        if (votedAt.equals(Ballot.ZERO)) {
            return;
        }
        if (!defers || learner.chosenUpTo() - learner.recordedUpTo() >= DEFERRED_SLOTS) {
            learner.recordChosenUpTo(effects); // One fsync makes both this record and the votes durable.
        }
        effects.send(votedAt.node(), new Accepted(votedAt, voted, learner.chosenUpTo()));
        voted = SlotRanges.EMPTY;
        votedAt = Ballot.ZERO;
    }
}
