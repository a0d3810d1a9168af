package dev.multipaxos.ranges.machine;

import com.google.protobuf.ByteString;
import dev.multipaxos.ranges.proto.RangesProto.Answer;
import dev.multipaxos.ranges.proto.RangesProto.Decide;
import dev.multipaxos.ranges.proto.RangesProto.Decision;
import dev.multipaxos.ranges.proto.RangesProto.Held;
import dev.multipaxos.ranges.proto.RangesProto.Holder;
import dev.multipaxos.ranges.proto.RangesProto.Part;
import dev.multipaxos.ranges.proto.RangesProto.Prepare;
import dev.multipaxos.ranges.proto.RangesProto.Relied;
import dev.multipaxos.ranges.proto.RangesProto.Status;
import dev.multipaxos.ranges.proto.RangesProto.Version;
import dev.multipaxos.ranges.wire.Messages;
import dev.multipaxos.ranges.wire.Span;
import org.jspecify.annotations.Nullable;

/**
 * Certifies transactions in a range and applies their writes. To certify a transaction is to check that its reads are
 * still valid. R1 to R10 are the rules of {@code docs/internals/ranges.md}.
 */
final class Commits {

    /** How long a prepared transaction remains able to commit (R4). */
    private static final long PREPARED_MICROS = 2_000_000;

    private Commits() {}

    /** Commits a transaction that lies entirely in this range. */
    static Answer.Builder commit(RangeState state, Part part) {
        Answer.Builder refusal = certify(state, part);
        return refusal != null ? refusal : write(state, part);
    }

    private static Answer.Builder write(RangeState state, Part part) {
        state.write(part, ++state.clock);
        return Messages.answer(Status.OK).setTimestamp(state.clock);
    }

    static Answer.Builder prepare(RangeState state, Prepare prepare) {
        if (state.preparedTransactions.has(prepare.getTransaction())) {
            return Messages.invalid("transaction " + prepare.getTransaction() + " is prepared already");
        }
        Answer.Builder refusal = certify(state, prepare.getPart());
        if (refusal != null) {
            return refusal;
        }
        long timestamp = ++state.clock;
        Holder holder = Holder.newBuilder()
                .setTransaction(prepare.getTransaction())
                .setCoordinator(prepare.getCoordinator())
                .setEnd(timestamp + PREPARED_MICROS)
                .build();
        state.preparedTransactions.add(Held.newBuilder()
                .setHolder(holder)
                .setTimestamp(timestamp)
                .setPart(prepare.getPart())
                .build());
        return Messages.answer(Status.OK).setTimestamp(timestamp).setHolder(holder);
    }

    /**
     * Applies the log entry that commits the transaction. The range's clock is already at least as high as every
     * prepare timestamp (R3).
     */
    static Answer.Builder decide(RangeState state, Decide decide) {
        if (state.clock > decide.getEnd()) {
            return Messages.answer(Status.LATE); // The transaction may already have been reported as aborted (R4).
        }
        Answer.Builder answer = commit(state, decide.getPart());
        if (answer.getStatus() == Status.OK) {
            state.decided.put(
                    decide.getTransaction(),
                    Decision.newBuilder()
                            .setTransaction(decide.getTransaction())
                            .setTimestamp(answer.getTimestamp())
                            .addAllParticipants(decide.getParticipantsList())
                            .build());
        }
        return answer;
    }

    static Answer.Builder finish(RangeState state, Decision decision) {
        Held held = state.preparedTransactions.remove(decision.getTransaction());
        if (held != null && decision.getTimestamp() > 0) {
            // Later transactions on these keys must get higher timestamps (R3).
            state.advanceClock(decision.getTimestamp());
            state.write(held.getPart(), decision.getTimestamp());
        }
        return Messages.answer(Status.OK);
    }

    static Answer.Builder forget(RangeState state, long transaction) {
        state.decided.remove(transaction);
        return Messages.answer(Status.OK);
    }

    /**
     * Returns a transaction's outcome. An undecided transaction counts as aborted once the clock has passed its
     * deadline. The clock never goes back, so the abort need not be recorded (R4).
     */
    static Answer.Builder ask(RangeState state, Holder holder) {
        Decision decision = state.decided.get(holder.getTransaction());
        if (decision != null) {
            return Messages.answer(Status.OK).setTimestamp(decision.getTimestamp());
        }
        return Messages.answer(state.clock > holder.getEnd() ? Status.LATE : Status.UNDECIDED);
    }

    /** Certifies a read-only transaction, which needs no log entry (R10). */
    static Answer.Builder check(RangeState state, Part part) {
        Answer.Builder refusal = certify(state, part);
        return refusal != null ? refusal : Messages.answer(Status.OK);
    }

    /**
     * {@return the rejection if this range's part of a transaction cannot commit now, or null if the part can commit}
     */
    private static Answer.@Nullable Builder certify(RangeState state, Part part) {
        for (Relied read : part.getReadsList()) {
            Span keys = Span.of(read.getKeys());
            if (!state.span.contains(keys)) {
                return Messages.answer(Status.MOVED);
            }
            ByteString changed = changed(state, keys, read.getSince());
            if (changed != null) {
                return Messages.answer(Status.CHANGED).addKeys(changed);
            }
            Held writer = state.preparedTransactions.writer(keys);
            if (writer != null) {
                return held(keys.start(), writer);
            }
        }
        for (Version write : part.getWritesList()) {
            ByteString key = write.getKey();
            if (!state.span.contains(key)) {
                return Messages.answer(Status.MOVED);
            }
            Held writer = state.preparedTransactions.writer(key);
            Held other = writer != null
                    ? writer
                    : state.preparedTransactions.reader(key); // A read lock also conflicts (R2).
            if (other != null) {
                return held(key, other);
            }
        }
        return null;
    }

    /** {@return a key that may have changed after the timestamp {@code since}; null if no key has changed (R1)} */
    private static @Nullable ByteString changed(RangeState state, Span keys, long since) {
        Version newest = state.versions.first(keys);
        if (since < state.versions.completeFrom() && (newest == null || !keys.isOneKey())) {
            return keys.start(); // A deletion after the read may have been garbage-collected.
        }
        while (newest != null && newest.getTimestamp() <= since) {
            newest = state.versions.next(keys, newest);
        }
        return newest == null ? null : newest.getKey();
    }

    private static Answer.Builder held(ByteString key, Held by) {
        return Messages.answer(Status.HELD).addKeys(key).setHolder(by.getHolder());
    }
}
