package dev.multipaxos;

import dev.multipaxos.bytes.Bytes;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.Comparator;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Records the outcomes of requests, so that any caller can repeat a request safely or find out whether it was executed.
 * A state machine keeps the table as part of its state, and includes it in its snapshots. The table is held in memory,
 * so it does not suit a {@link DurableStateMachine}, which restarts without a snapshot. Use the table only on the apply
 * thread.
 *
 * @param <R> the type of results
 */
public final class RequestTable<R> {
    /** What is known about a request. */
    public enum State {
        /** The request was executed exactly once. */
        EXECUTED,
        /** The request was not executed and never will be. */
        CANCELLED,
        /**
         * The id is older than the table's retention period. The request may already have been executed, but no further
         * attempt will execute it.
         */
        EXPIRED,
        /** The table is full. The request has not been executed, but a later attempt may execute it. */
        TABLE_FULL,
        /**
         * The id's creation time is ahead of the log time by more than the table's retention period. The request has
         * not been executed, but a later attempt may execute it.
         */
        CLOCK_AHEAD
    }

    /**
     * The outcome of a request.
     *
     * @param state what is known about the request
     * @param result the result of the execution; null unless the state is {@link State#EXECUTED}
     * @param <R> the type of results
     */
    public record Outcome<R>(State state, @Nullable R result) {}

    private static final int FORMAT = 1;
    private static final int CANCELLED_LENGTH = -1;
    private static final int NULL_LENGTH = -2;

    private final Codec<R> results;
    private final long retentionMillis;
    private final int capacity;
    private final TreeMap<RequestId, Outcome<Bytes>> outcomes =
            new TreeMap<>(Comparator.comparingLong(RequestId::createdMillis).thenComparing(RequestId::unique));
    private long expiredBeforeMillis = Long.MIN_VALUE;

    /**
     * Creates an empty table. The arguments affect the replicated state, so they must be the same on all members and
     * in every replay of the log.
     *
     * @param results encodes the stored results
     * @param retention how long an outcome is kept, measured in log time from the creation of the request's id
     * @param capacity the maximum number of outcomes
     * @throws IllegalArgumentException if the retention or the capacity is not positive
     */
    public RequestTable(Codec<R> results, Duration retention, int capacity) {
        if (retention.toMillis() < 1 || capacity < 1) {
            throw new IllegalArgumentException(
                    "retention " + retention + " and capacity " + capacity + " must be positive");
        }
        this.results = Objects.requireNonNull(results, "results");
        this.retentionMillis = retention.toMillis();
        this.capacity = capacity;
    }

    /**
     * Executes a request unless it already has an outcome. Call this only from {@link StateMachine#apply}.
     *
     * @param at the context of {@code apply}
     * @param id the id that the command carries
     * @param action changes the state and returns the result
     * @return the outcome of the first attempt
     */
    public Outcome<R> executeOnce(StateMachine.Context at, RequestId id, Supplier<? extends @Nullable R> action) {
        return decide(at, id, () -> {
            R result = action.get();
            // The encoded result may be a slice of a whole batch of commands. Copy it, so that the table does not keep
            // that batch in memory.
            return new Outcome<>(
                    State.EXECUTED,
                    result == null ? null : Bytes.wrap(results.encode(result).toArray()));
        });
    }

    /**
     * Returns the outcome of a request, and cancels the request if it has none. The cancellation makes the answer
     * final even if an attempt is still in flight. Call this only from {@link StateMachine#apply}.
     *
     * @param at the context of {@code apply}
     * @param id the id of the request
     * @return the outcome
     */
    public Outcome<R> resolve(StateMachine.Context at, RequestId id) {
        return decide(at, id, () -> new Outcome<>(State.CANCELLED, null));
    }

    private Outcome<R> decide(StateMachine.Context at, RequestId id, Supplier<Outcome<Bytes>> firstAttempt) {
        long nowMillis = at.logTime().toEpochMilli();
        expiredBeforeMillis = Math.max(expiredBeforeMillis, nowMillis - retentionMillis);
        while (!outcomes.isEmpty() && outcomes.firstKey().createdMillis() < expiredBeforeMillis) {
            outcomes.pollFirstEntry();
        }
        Outcome<Bytes> stored = outcomes.get(id);
        if (stored == null) {
            if (id.createdMillis() < expiredBeforeMillis) {
                return new Outcome<>(State.EXPIRED, null);
            } else if (id.createdMillis() - nowMillis > retentionMillis) {
                return new Outcome<>(State.CLOCK_AHEAD, null);
            } else if (outcomes.size() >= capacity) {
                return new Outcome<>(State.TABLE_FULL, null);
            }
            stored = firstAttempt.get();
            outcomes.put(id, stored);
        }
        Bytes result = stored.result();
        return new Outcome<>(stored.state(), result == null ? null : results.decode(result));
    }

    /** {@return a copy of the table, to be written as part of the state machine's snapshot} */
    public Snapshot snapshot() {
        Map<RequestId, Outcome<Bytes>> captured = new TreeMap<>(outcomes);
        long capturedExpiryMillis = expiredBeforeMillis;
        return stream -> {
            DataOutputStream out = new DataOutputStream(stream);
            out.writeByte(FORMAT);
            out.writeLong(capturedExpiryMillis);
            out.writeInt(captured.size());
            for (Map.Entry<RequestId, Outcome<Bytes>> entry : captured.entrySet()) {
                write(entry.getKey(), entry.getValue(), out);
            }
        };
    }

    private static void write(RequestId id, Outcome<Bytes> outcome, DataOutputStream out) throws IOException {
        out.writeLong(id.createdMillis());
        out.writeLong(id.unique().getMostSignificantBits());
        out.writeLong(id.unique().getLeastSignificantBits());
        Bytes result = outcome.result();
        if (result == null) {
            out.writeInt(outcome.state() == State.CANCELLED ? CANCELLED_LENGTH : NULL_LENGTH);
        } else {
            out.writeInt(result.length());
            out.write(result.array(), result.offset(), result.length());
        }
    }

    /**
     * Replaces the contents of the table. This method reads exactly the bytes that {@link #snapshot} wrote.
     *
     * @param stream the snapshot, positioned at the table
     * @throws IOException if the stream fails or does not contain a table
     */
    public void restore(InputStream stream) throws IOException {
        DataInputStream in = new DataInputStream(stream);
        int format = in.readUnsignedByte();
        if (format != FORMAT) {
            throw new IOException("the request table has format " + format + ", but this version reads " + FORMAT);
        }
        outcomes.clear();
        expiredBeforeMillis = in.readLong();
        for (int left = in.readInt(); left > 0; left--) {
            outcomes.put(new RequestId(in.readLong(), new UUID(in.readLong(), in.readLong())), readOutcome(in));
        }
    }

    private static Outcome<Bytes> readOutcome(DataInputStream in) throws IOException {
        int length = in.readInt();
        if (length == CANCELLED_LENGTH || length == NULL_LENGTH) {
            return new Outcome<>(length == CANCELLED_LENGTH ? State.CANCELLED : State.EXECUTED, null);
        }
        byte[] result = in.readNBytes(Math.max(0, length));
        if (result.length != length) {
            throw new IOException("a result in the request table has " + result.length + " bytes instead of " + length);
        }
        return new Outcome<>(State.EXECUTED, Bytes.wrap(result));
    }
}
