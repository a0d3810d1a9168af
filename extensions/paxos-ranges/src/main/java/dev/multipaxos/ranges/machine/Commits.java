package dev.multipaxos.ranges.machine;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import dev.multipaxos.ranges.CheckFailedException;
import dev.multipaxos.ranges.proto.RangesProto.Decide;
import dev.multipaxos.ranges.proto.RangesProto.Decision;
import dev.multipaxos.ranges.proto.RangesProto.Held;
import dev.multipaxos.ranges.proto.RangesProto.Holder;
import dev.multipaxos.ranges.proto.RangesProto.Keys;
import dev.multipaxos.ranges.proto.RangesProto.Part;
import dev.multipaxos.ranges.proto.RangesProto.Prepare;
import dev.multipaxos.ranges.proto.RangesProto.Relied;
import dev.multipaxos.ranges.proto.RangesProto.Response;
import dev.multipaxos.ranges.proto.RangesProto.Status;
import dev.multipaxos.ranges.proto.RangesProto.Update;
import dev.multipaxos.ranges.proto.RangesProto.Version;
import dev.multipaxos.ranges.wire.Counters;
import dev.multipaxos.ranges.wire.Messages;
import dev.multipaxos.ranges.wire.Span;
import java.util.Iterator;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Certifies transactions in a range and applies their writes. A <i>part</i> is the share of a transaction that lies in
 * this range. An <i>update</i> is a {@code require} or {@code add} on a key that holds a number. The range evaluates
 * the updates. A transaction across several ranges uses two-phase commit, in which each range first <i>prepares</i> its
 * part by locking the keys. R1 to R11 are the rules of {@code docs/internals/ranges.md}.
 */
final class Commits {

    /** How long a prepared transaction remains able to commit (R4). */
    private static final long PREPARED_MICROS = 2_000_000;

    private Commits() {}

    /** Commits a transaction that lies entirely in this range. */
    static Response.Builder commit(RangeState state, Part part) {
        return admit(state, part, false, evaluated -> write(state, evaluated));
    }

    /**
     * Runs all checks of a part that may write.
     *
     * @param accept called if the checks pass, with the part's updates replaced by plain reads and writes
     */
    private static Response.Builder admit(
            RangeState state, Part part, boolean locks, Function<Part, Response.Builder> accept) {
        ByteString reserved = state.claims.reservedKey(part, locks);
        if (reserved != null && state.span.contains(reserved)) {
            return Messages.response(Status.HELD).addKeys(reserved).setAhead(1);
        }
        Part evaluated = part;
        Version failed = null;
        if (part.getUpdatesCount() > 0) {
            Part.Builder builder = part.toBuilder().clearUpdates();
            failed = evaluate(state, part.getUpdatesList(), builder);
            evaluated = builder.build();
        }
        // Certify before reporting a failed update. A prepared transaction may be about to change the update's key, and
        // the update might then succeed.
        Response.Builder refusal = certify(state, evaluated);
        if (refusal != null) {
            return refusal;
        } else if (failed != null) {
            return Messages.response(Status.FAILED).addVersions(failed);
        }
        String full = state.claims.full();
        return full != null && !full.isEmpty() && growth(state, evaluated) > 0
                ? Messages.invalid(full)
                : accept.apply(evaluated)
                        .setPauseNanos(
                                state.claims.pauseNanos(part, state.versions.bytes() - state.versions.hiddenBytes()));
    }

    /**
     * Evaluates the updates, and adds each to the part as a plain read or write. Stops at the first update that fails
     * (R11).
     *
     * @return the version on which an update failed, or null. A value that is not a number is replaced by an empty
     *     value
     */
    private static @Nullable Version evaluate(RangeState state, List<Update> updates, Part.Builder part) {
        for (Update update : updates) {
            ByteString key = update.getKey();
            Version newest = state.versions.newest(key);
            ByteString value = newest != null && newest.hasValue() ? newest.getValue() : null;
            try {
                ByteString result = Counters.apply(key, value, update.getStepsList());
                if (update.getWrites()) {
                    part.addWrites(Versions.version(key, 0, result));
                } else {
                    part.addReads(readNow(state, update.getKey()));
                }
            } catch (CheckFailedException e) {
                part.addReads(readNow(state, key));
                return Versions.version(
                        key,
                        newest == null ? 0 : newest.getTimestamp(),
                        value == null || value.size() == Long.BYTES ? value : ByteString.EMPTY);
            }
        }
        return null;
    }

    private static Relied.Builder readNow(RangeState state, ByteString key) {
        return Relied.newBuilder().setKeys(Keys.newBuilder().setStart(key)).setSince(state.clock);
    }

    /** {@return by how many bytes a part changes the size of the range, once old versions are collected} */
    private static long growth(RangeState state, Part part) {
        long bytes = 0;
        for (Version write : part.getWritesList()) {
            Version old = state.versions.newest(write.getKey());
            bytes += write.hasValue() ? Versions.bytes(write) : 0;
            bytes -= old != null && old.hasValue() ? Versions.bytes(old) : 0;
        }
        return bytes;
    }

    private static Response.Builder write(RangeState state, Part part) {
        state.write(part, ++state.clock);
        return Messages.response(Status.OK).setTimestamp(state.clock);
    }

    static Response.Builder prepare(RangeState state, Prepare prepare) {
        if (state.preparedTransactions.has(prepare.getTransaction())) {
            return Messages.invalid("transaction " + prepare.getTransaction() + " is prepared already");
        }
        return admit(state, prepare.getPart(), true, evaluated -> hold(state, prepare, evaluated));
    }

    private static Response.Builder hold(RangeState state, Prepare prepare, Part part) {
        long timestamp = ++state.clock;
        Holder holder = Holder.newBuilder()
                .setTransaction(prepare.getTransaction())
                .setCoordinator(prepare.getCoordinator())
                .setEnd(timestamp + PREPARED_MICROS)
                .build();
        state.preparedTransactions.add(Held.newBuilder()
                .setHolder(holder)
                .setTimestamp(timestamp)
                .setPart(part)
                .build());
        return Messages.response(Status.OK).setTimestamp(timestamp).setHolder(holder);
    }

    /**
     * Applies the log entry that commits the transaction. The commit timestamp comes from this range's clock, which has
     * already reached the timestamp of every prepared part (R3).
     */
    static Response.Builder decide(RangeState state, Decide decide) {
        if (state.clock > decide.getEnd()) {
            return Messages.response(Status.LATE); // The transaction may already have been reported as aborted (R4).
        }
        Response.Builder response = commit(state, decide.getPart());
        if (response.getStatus() == Status.OK) {
            state.decided.put(
                    decide.getTransaction(),
                    Decision.newBuilder()
                            .setTransaction(decide.getTransaction())
                            .setTimestamp(response.getTimestamp())
                            .addAllParticipants(decide.getParticipantsList())
                            .build());
        }
        return response;
    }

    static Response.Builder finish(RangeState state, Decision decision) {
        Held held = state.preparedTransactions.remove(decision.getTransaction());
        if (held != null && decision.getTimestamp() > 0) {
            // Later transactions on these keys must get higher timestamps (R3).
            state.advanceClock(decision.getTimestamp());
            state.write(held.getPart(), decision.getTimestamp());
        }
        return Messages.response(Status.OK);
    }

    static Response.Builder forget(RangeState state, long transaction) {
        state.decided.remove(transaction);
        return Messages.response(Status.OK);
    }

    /**
     * Returns a transaction's outcome. An undecided transaction counts as aborted once the clock has passed its
     * deadline. The clock never goes back, so the abort need not be recorded (R4).
     */
    static Response.Builder outcome(RangeState state, Holder holder) {
        Decision decision = state.decided.get(holder.getTransaction());
        if (decision != null) {
            return Messages.response(Status.OK).setTimestamp(decision.getTimestamp());
        }
        return Messages.response(state.clock > holder.getEnd() ? Status.LATE : Status.UNDECIDED);
    }

    /** Certifies a read-only transaction, which needs no log entry (R10). */
    static Response.Builder check(RangeState state, Part part) {
        Response.Builder refusal = certify(state, part);
        return refusal != null ? refusal : Messages.response(Status.OK);
    }

    /**
     * {@return the rejection if this range's part of a transaction cannot commit now, or null if the part can commit}
     */
    private static Response.@Nullable Builder certify(RangeState state, Part part) {
        for (Relied read : part.getReadsList()) {
            Span keys = Span.of(read.getKeys());
            if (!state.span.contains(keys)) {
                return Messages.response(Status.MOVED);
            }
            ByteString changed = changed(state, keys, read.getSince());
            if (changed != null) {
                return Messages.response(Status.CHANGED).addKeys(changed);
            }
            Held writer = state.preparedTransactions.writer(keys);
            if (writer != null) {
                return held(keys.start(), writer);
            }
        }
        for (Version write : part.getWritesList()) {
            ByteString key = write.getKey();
            if (!state.span.contains(key)) {
                return Messages.response(Status.MOVED);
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
        Iterator<Chain> chains = state.versions.keysIn(keys);
        if (since < state.versions.completeFrom() && (!chains.hasNext() || !keys.isOneKey())) {
            return keys.start(); // A deletion after the read may have been garbage-collected.
        }
        while (chains.hasNext()) {
            Chain chain = chains.next();
            if (requireNonNull(chain.newest).getTimestamp() > since) {
                return chain.key;
            }
        }
        return null;
    }

    private static Response.Builder held(ByteString key, Held by) {
        return Messages.response(Status.HELD).addKeys(key).setHolder(by.getHolder());
    }
}
