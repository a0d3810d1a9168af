package dev.multipaxos.core;

import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A protocol message between the members of one group. Losing, duplicating, delaying or reordering a message can delay
 * progress, but cannot violate safety. A message depends only on its sender's state, so senders in equal states send
 * equal messages.
 */
public sealed interface Message {

    /**
     * Dispatches this message to the handler method for its type.
     *
     * @param handler the receiver
     * @param from the sender
     * @param effects receives the actions that the handler requests
     */
    void deliverTo(Handler handler, int from, Effects effects);

    /**
     * A message whose content the sender must still honor after a crash. The driver (the code that runs the replica)
     * delays the message until all previously appended journal records are durable. The content of the message is fixed
     * at creation, and does not change during that delay.
     */
    sealed interface Binding extends Message permits Prepare, Promise, Accepted, Holds {}

    /** A visitor with one method per message type, so that the compiler detects an unhandled type. */
    @SuppressWarnings("MissingJavadocMethod")
    interface Handler {
        void onPreVote(int from, PreVote message, Effects effects);

        void onPreVoteReply(int from, PreVoteReply message, Effects effects);

        void onPrepare(int from, Prepare message, Effects effects);

        void onPromise(int from, Promise message, Effects effects);

        void onAccept(int from, Accept message, Effects effects);

        void onAccepted(int from, Accepted message, Effects effects);

        void onRejected(int from, Rejected message, Effects effects);

        void onHeartbeat(int from, Heartbeat message, Effects effects);

        void onHeartbeatAck(int from, HeartbeatAck message, Effects effects);

        void onHolds(int from, Holds message, Effects effects);

        void onCatchUpRequest(int from, CatchUpRequest message, Effects effects);

        void onCatchUpReply(int from, CatchUpReply message, Effects effects);

        /**
         * Ignores the message by default. A handler need not support this type, which is a later addition.
         */
        default void onTakeOver(int from, TakeOver message, Effects effects) {}

        /** Ignores the message by default, like {@link #onTakeOver}. */
        default void onQuorumRead(int from, QuorumRead message, Effects effects) {}

        /** Ignores the message by default, like {@link #onTakeOver}. */
        default void onQuorumReadReply(int from, QuorumReadReply message, Effects effects) {}
    }

    /**
     * Asks whether the receiver would promise a ballot. The request does not change the receiver's state. Here and in
     * other messages, a node's <i>chosen prefix</i> is the last slot up to which the node knows all slots to be chosen.
     *
     * @param ballot the ballot that the sender would use
     * @param chosenUpTo the sender's chosen prefix
     */
    record PreVote(Ballot ballot, long chosenUpTo) implements Message {
        @Override
        public void deliverTo(Handler handler, int from, Effects effects) {
            handler.onPreVote(from, this, effects);
        }
    }

    /**
     * The response to a {@link PreVote}.
     *
     * @param ballot the ballot of the request
     * @param granted whether the sender would promise that ballot now
     * @param promised the sender's promised ballot, so that a rejected candidate can retry with a higher one
     * @param chosenUpTo the sender's chosen prefix
     */
    record PreVoteReply(Ballot ballot, boolean granted, Ballot promised, long chosenUpTo) implements Message {
        @Override
        public void deliverTo(Handler handler, int from, Effects effects) {
            handler.onPreVoteReply(from, this, effects);
        }
    }

    /**
     * Phase 1a. A retransmission carries the same {@code fromSlot}.
     *
     * @param ballot the sender's ballot
     * @param fromSlot the first requested slot. It is the first slot that the sender did not know to be chosen when
     *     phase 1 started
     * @param resumeAt the first slot for which the receiver's response is still missing; equal to {@code fromSlot} if
     *     no part of the response has arrived
     * @param releases the ballot that the previous leader gave up when it transferred leadership to the sender, or
     *     {@link Ballot#ZERO} if there was no transfer. If the receiver granted a lease at exactly that ballot, the
     *     lease ends
     */
    record Prepare(Ballot ballot, long fromSlot, long resumeAt, Ballot releases) implements Binding {
        /**
         * Creates a request that is not part of a leadership transfer.
         *
         * @param ballot the sender's ballot
         * @param fromSlot the first requested slot
         * @param resumeAt the first slot for which the receiver's response is still missing
         */
        public Prepare(Ballot ballot, long fromSlot, long resumeAt) {
            this(ballot, fromSlot, resumeAt, Ballot.ZERO);
        }

        /**
         * Creates an initial request.
         *
         * @param ballot the sender's ballot
         * @param fromSlot the first requested slot
         */
        public Prepare(Ballot ballot, long fromSlot) {
            this(ballot, fromSlot, fromSlot);
        }

        /** {@return whether part of the response has already arrived} */
        public boolean isResumed() {
            return resumeAt > fromSlot;
        }

        @Override
        public void deliverTo(Handler handler, int from, Effects effects) {
            handler.onPrepare(from, this, effects);
        }

        // A start calls this, and the generated method would keep the class loader (docs/decisions/0037).
        @Override
        public boolean equals(@Nullable Object other) {
            return other instanceof Prepare that
                    && ballot.equals(that.ballot)
                    && fromSlot == that.fromSlot
                    && resumeAt == that.resumeAt
                    && releases.equals(that.releases);
        }

        @Override
        public int hashCode() {
            return Objects.hash(ballot, fromSlot, resumeAt, releases);
        }
    }

    /**
     * The response to a {@link Prepare} (phase 1b), or one chunk of that response. Each chunk covers a range of slots.
     * If the chunk has no entry for a slot in that range, the sender has no value for the slot. Slots whose contents
     * the sender has lost ({@code unknown}) lie outside the range of every chunk, so they are never reported as empty.
     *
     * @param ballot the promised ballot
     * @param fromSlot the first requested slot
     * @param coveredFrom the first slot that this chunk covers
     * @param coveredTo the last slot that this chunk covers; {@link Long#MAX_VALUE} in the last chunk
     * @param entries the sender's entries in that range, in ascending order
     * @param chosenUpTo the sender's chosen prefix; {@code entries} omits the slots in this prefix
     * @param clearedUpTo the prefix that every member has stored durably and applied
     * @param unknown the slots whose contents the sender has lost, as at most {@link #UNKNOWN_MAX} disjoint ranges in
     *     ascending order. The ranges include at least the lost slots between the previous chunk and this chunk
     * @param more whether the response has reached its size limit, in which case the candidate must request the rest
     */
    record Promise(
            Ballot ballot,
            long fromSlot,
            long coveredFrom,
            long coveredTo,
            List<Entry> entries,
            long chosenUpTo,
            long clearedUpTo,
            List<Unknown> unknown,
            boolean more)
            implements Binding {
        /** The maximum number of ranges of unknown slots in one chunk. */
        public static final int UNKNOWN_MAX = 1_024;

        /** Makes immutable copies of the lists. */
        public Promise {
            entries = List.copyOf(entries);
            unknown = List.copyOf(unknown);
        }

        /**
         * Creates a chunk that requires no further request: either it is the last chunk, or the remaining chunks follow
         * automatically.
         *
         * @param ballot the promised ballot
         * @param fromSlot the first requested slot
         * @param coveredFrom the first slot that this chunk covers
         * @param coveredTo the last slot that this chunk covers
         * @param entries the sender's entries in that range, in ascending order
         * @param chosenUpTo the sender's chosen prefix
         * @param clearedUpTo the prefix that every member has stored durably and applied
         * @param unknown the slots whose contents the sender has lost
         */
        public Promise(
                Ballot ballot,
                long fromSlot,
                long coveredFrom,
                long coveredTo,
                List<Entry> entries,
                long chosenUpTo,
                long clearedUpTo,
                List<Unknown> unknown) {
            this(ballot, fromSlot, coveredFrom, coveredTo, entries, chosenUpTo, clearedUpTo, unknown, false);
        }

        /**
         * Creates a chunk from an acceptor that has lost no records.
         *
         * @param ballot the promised ballot
         * @param fromSlot the first requested slot
         * @param coveredFrom the first slot that this chunk covers
         * @param coveredTo the last slot that this chunk covers
         * @param entries the sender's entries in that range, in ascending order
         * @param chosenUpTo the sender's chosen prefix
         * @param clearedUpTo the prefix that every member has stored durably and applied
         */
        public Promise(
                Ballot ballot,
                long fromSlot,
                long coveredFrom,
                long coveredTo,
                List<Entry> entries,
                long chosenUpTo,
                long clearedUpTo) {
            this(ballot, fromSlot, coveredFrom, coveredTo, entries, chosenUpTo, clearedUpTo, List.of(), false);
        }

        @Override
        public void deliverTo(Handler handler, int from, Effects effects) {
            handler.onPromise(from, this, effects);
        }

        // A start calls this, and the generated method would keep the class loader (docs/decisions/0037).
        @Override
        public boolean equals(@Nullable Object other) {
            return other instanceof Promise that
                    && ballot.equals(that.ballot)
                    && fromSlot == that.fromSlot
                    && coveredFrom == that.coveredFrom
                    && coveredTo == that.coveredTo
                    && entries.equals(that.entries)
                    && chosenUpTo == that.chosenUpTo
                    && clearedUpTo == that.clearedUpTo
                    && unknown.equals(that.unknown)
                    && more == that.more;
        }

        @Override
        public int hashCode() {
            return Objects.hash(
                    ballot, fromSlot, coveredFrom, coveredTo, entries, chosenUpTo, clearedUpTo, unknown, more);
        }
    }

    /**
     * An acceptor's report of one slot.
     *
     * @param ballot the ballot at which the value was accepted, or {@link Ballot#ZERO} if the sender learned the chosen
     *     value without voting for it
     * @param chosen whether the sender knows that the value is chosen
     */
    record Entry(long slot, Ballot ballot, Value value, boolean chosen) {
        // A start calls this, and the generated method would keep the class loader (docs/decisions/0037).
        @Override
        public boolean equals(@Nullable Object other) {
            return other instanceof Entry that
                    && slot == that.slot
                    && chosen == that.chosen
                    && ballot.equals(that.ballot)
                    && value.equals(that.value);
        }

        @Override
        public int hashCode() {
            return Objects.hash(slot, ballot, value, chosen);
        }
    }

    /**
     * A range of slots whose contents an acceptor has lost. The acceptor might have voted for any value in each of
     * these slots.
     *
     * @param first the first slot
     * @param last the last slot
     * @param upTo an upper bound on the ballots of the lost votes
     */
    record Unknown(long first, long last, Ballot upTo) {}

    /**
     * Asks the receiver to vote for a value in a slot (phase 2a).
     *
     * @param ballot the leader's ballot
     * @param value the value that is proposed in the slot
     * @param chosenUpTo the leader's chosen prefix
     */
    record Accept(Ballot ballot, long slot, Value value, long chosenUpTo) implements Message {
        @Override
        public void deliverTo(Handler handler, int from, Effects effects) {
            handler.onAccept(from, this, effects);
        }
    }

    /**
     * Reports the sender's votes (phase 2b). In each of the given slots, the sender has voted for the value that the
     * ballot's leader proposed.
     *
     * @param ballot the ballot of the votes
     * @param slots the slots; empty if the sender only reports its chosen prefix
     * @param chosenUpTo the sender's chosen prefix
     */
    record Accepted(Ballot ballot, SlotRanges slots, long chosenUpTo) implements Binding {
        @Override
        public void deliverTo(Handler handler, int from, Effects effects) {
            handler.onAccepted(from, this, effects);
        }

        // A start calls this, and the generated method would keep the class loader (docs/decisions/0037).
        @Override
        public boolean equals(@Nullable Object other) {
            return other instanceof Accepted that
                    && ballot.equals(that.ballot)
                    && slots.equals(that.slots)
                    && chosenUpTo == that.chosenUpTo;
        }

        @Override
        public int hashCode() {
            return Objects.hash(ballot, slots, chosenUpTo);
        }
    }

    /**
     * The response to a {@link Prepare}, {@link Accept} or {@link Heartbeat} whose ballot is too low.
     *
     * @param promised the sender's promised ballot
     */
    record Rejected(Ballot promised) implements Message {
        @Override
        public void deliverTo(Handler handler, int from, Effects effects) {
            handler.onRejected(from, this, effects);
        }
    }

    /**
     * Signals that the leader is alive, and carries its watermark (commit index). A heartbeat never changes the
     * receiver's promised ballot.
     *
     * @param ballot the leader's ballot
     * @param chosenUpTo the leader's chosen prefix
     * @param clearedUpTo the prefix that every member has stored durably and applied
     * @param readRound identifies the group of linearizable reads that is waiting for responses to this heartbeat; 0 if
     *     no reads are waiting
     * @param leaseNanos the duration of the requested lease, or 0 if none is requested
     * @param leaseAskedNanos the time on the leader's clock at which the lease was requested, which is never negative;
     *     0 if no lease is requested
     */
    record Heartbeat(
            Ballot ballot, long chosenUpTo, long clearedUpTo, long readRound, long leaseNanos, long leaseAskedNanos)
            implements Message {

        /** Creates a heartbeat that requests no lease. */
        public Heartbeat(Ballot ballot, long chosenUpTo, long clearedUpTo, long readRound) {
            this(ballot, chosenUpTo, clearedUpTo, readRound, 0, 0);
        }

        @Override
        public void deliverTo(Handler handler, int from, Effects effects) {
            handler.onHeartbeat(from, this, effects);
        }
    }

    /**
     * The response to a {@link Heartbeat}, sent if the heartbeat's ballot is at least the responding node's promised
     * ballot. A heartbeat that only announces chosen slots gets no response. The leader needs no response in that case,
     * because it has just received votes from a quorum.
     *
     * @param ballot the ballot of the heartbeat
     * @param chosenUpTo the sender's chosen prefix
     * @param readRound the read round of the heartbeat
     * @param leaseNanos the duration of the granted lease, which equals the requested duration; 0 if no lease is
     *     granted
     * @param leaseAskedNanos the time of the lease request, copied from the heartbeat
     */
    record HeartbeatAck(Ballot ballot, long chosenUpTo, long readRound, long leaseNanos, long leaseAskedNanos)
            implements Message {

        /** Creates a response that grants no lease. */
        public HeartbeatAck(Ballot ballot, long chosenUpTo, long readRound) {
            this(ballot, chosenUpTo, readRound, 0, 0);
        }

        @Override
        public void deliverTo(Handler handler, int from, Effects effects) {
            handler.onHeartbeatAck(from, this, effects);
        }
    }

    /**
     * Reports which slots the sender holds, so that they can be evicted from memory. The sender has applied all slots
     * up to {@code upTo}. Its disk contains the values of those slots, and a {@link Record.ChosenUpTo} record that
     * marks them as chosen.
     *
     * @param upTo the last slot
     */
    record Holds(long upTo) implements Binding {
        @Override
        public void deliverTo(Handler handler, int from, Effects effects) {
            handler.onHolds(from, this, effects);
        }

        // A start calls this, and the generated method would keep the class loader (docs/decisions/0037).
        @Override
        public boolean equals(@Nullable Object other) {
            return other instanceof Holds that && upTo == that.upTo;
        }

        @Override
        public int hashCode() {
            return Long.hashCode(upTo);
        }
    }

    /**
     * Requests chosen values.
     *
     * @param fromSlot the first requested slot
     * @param toSlot the last requested slot
     * @param inParts whether the response may have several parts
     */
    record CatchUpRequest(long fromSlot, long toSlot, boolean inParts) implements Message {
        /**
         * Creates a request for a response in one part.
         *
         * @param fromSlot the first requested slot
         * @param toSlot the last requested slot
         */
        public CatchUpRequest(long fromSlot, long toSlot) {
            this(fromSlot, toSlot, false);
        }

        @Override
        public void deliverTo(Handler handler, int from, Effects effects) {
            handler.onCatchUpRequest(from, this, effects);
        }
    }

    /**
     * The response to a {@link CatchUpRequest}, or one part of that response. The message contains as many consecutive
     * chosen values as fit into one chunk.
     *
     * @param fromSlot the slot of the first value
     * @param values the values; empty if the sender has none of the requested values
     * @param chosenUpTo the sender's chosen prefix
     * @param more whether another part follows without a further request
     */
    record CatchUpReply(long fromSlot, List<Value> values, long chosenUpTo, boolean more) implements Message {
        /** Makes an immutable copy of the list. */
        public CatchUpReply {
            values = List.copyOf(values);
        }

        /**
         * Creates the last or only part of a response.
         *
         * @param fromSlot the slot of the first value
         * @param chosenUpTo the sender's chosen prefix
         */
        public CatchUpReply(long fromSlot, List<Value> values, long chosenUpTo) {
            this(fromSlot, values, chosenUpTo, false);
        }

        @Override
        public void deliverTo(Handler handler, int from, Effects effects) {
            handler.onCatchUpReply(from, this, effects);
        }
    }

    /**
     * Instructs the receiver to campaign immediately. The sender was the leader, and sends no further messages at this
     * ballot. The sender does not have to record this decision on disk, because it never reuses a ballot after a
     * restart.
     *
     * @param ballot the ballot that the sender has given up
     */
    record TakeOver(Ballot ballot) implements Message {
        @Override
        public void deliverTo(Handler handler, int from, Effects effects) {
            handler.onTakeOver(from, this, effects);
        }
    }

    /**
     * Requests the highest slot in which the receiver has accepted or learned a value. The request does not change the
     * receiver's state.
     *
     * @param round the sender's number for the request
     */
    record QuorumRead(long round) implements Message {
        @Override
        public void deliverTo(Handler handler, int from, Effects effects) {
            handler.onQuorumRead(from, this, effects);
        }
    }

    /**
     * The response to a {@link QuorumRead}. A node does not respond if its disk has lost some of its votes.
     *
     * @param round the number from the request
     * @param upTo the highest slot in which the sender has accepted or learned a value, or 0 if there is none
     */
    record QuorumReadReply(long round, long upTo) implements Message {
        @Override
        public void deliverTo(Handler handler, int from, Effects effects) {
            handler.onQuorumReadReply(from, this, effects);
        }
    }
}
