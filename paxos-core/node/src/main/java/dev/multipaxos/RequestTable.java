package dev.multipaxos;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.requestids.IdSpans;
import dev.multipaxos.requestids.SpanContext;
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
 * <p>The retention period should be far longer than the clock skew between callers. The capacity must exceed the number
 * of requests in one retention period by a tenth. A clock that was wrong for a while, on a caller or a member, does not
 * affect later ids.
 *
 * <p>From feature level 13 on, the table works however far the callers' clocks and log time differ. Below that level,
 * and with a context that the library did not create, it compares the creation time of an id with log time.
 *
 * @param <R> the type of results
 */
public final class RequestTable<R extends @Nullable Object> {
    /** What is known about a request. */
    public enum State {
        /** The request was executed exactly once. */
        EXECUTED,
        /** The request was not executed and never will be. */
        CANCELLED,
        /**
         * The retention period of ids with this creation time has passed. The request may already have been executed,
         * but no further attempt will execute it.
         */
        EXPIRED,
        /** The table is full. The request has not been executed, but a later attempt may execute it. */
        TABLE_FULL,
        /**
         * The id's creation time is ahead of the log time by more than the table's retention period. The request has
         * not been executed, but a later attempt may execute it. From feature level 13 on, only an id that is millions
         * of years ahead has this state.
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
    public record Outcome<R extends @Nullable Object>(
            State state, @Nullable R result) {}

    private static final int FORMAT = 1;
    private static final int FORMAT_WITH_SPANS = 2;
    private static final UUID LOWEST = new UUID(Long.MIN_VALUE, Long.MIN_VALUE);
    private static final int CANCELLED_LENGTH = -1;
    private static final int NULL_LENGTH = -2;

    private final Codec<R> results;
    private final long retentionMillis;
    private final int capacity;
    private final TreeMap<RequestId, Outcome<Bytes>> outcomes =
            new TreeMap<>(Comparator.comparingLong(RequestId::createdMillis).thenComparing(RequestId::unique));
    private long expiredBeforeMillis = Long.MIN_VALUE; // unused once there are spans
    private @Nullable IdSpans spans;

    /**
     * Creates an empty table. The arguments affect the replicated state, so they must be the same on all members and
     * in every replay of the log.
     *
     * @param results encodes the stored results
     * @param retention how long an outcome is kept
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
        long idMillis = id.createdMillis();
        if (spans == null && SpanContext.switchesAt(at)) {
            spans = spansOfOutcomes(nowMillis);
        }
        IdSpans current = spans;
        State refusal = current == null ? expireByLogTime(idMillis, nowMillis) : expire(current, idMillis, nowMillis);
        Outcome<Bytes> stored = outcomes.get(id);
        if (stored == null) {
            if (refusal != null || outcomes.size() >= capacity) {
                return new Outcome<>(refusal == null ? State.TABLE_FULL : refusal, null);
            }
            stored = firstAttempt.get();
            outcomes.put(id, stored);
            if (current != null) {
                current.record(idMillis, nowMillis);
            }
        }
        Bytes result = stored.result();
        return new Outcome<>(stored.state(), result == null ? null : results.decode(result));
    }

    private IdSpans spansOfOutcomes(long nowMillis) {
        IdSpans made = new IdSpans(retentionMillis);
        made.closeBefore(expiredBeforeMillis, expiredBeforeMillis);
        outcomes.keySet().forEach(id -> made.record(id.createdMillis(), Math.min(id.createdMillis(), nowMillis)));
        return made;
    }

    /** Removes expired outcomes, and returns why an id without an outcome must not be executed; null if it may. */
    private @Nullable State expire(IdSpans by, long idMillis, long nowMillis) {
        if (idMillis >= IdSpans.MILLIS_MAX) {
            return State.CLOCK_AHEAD;
        }
        // The outcomes of a caller whose clock was ahead must not fill the table until their time has come.
        by.expire(outcomes.size() >= capacity ? Long.MAX_VALUE : idMillis, nowMillis);
        boolean hasMore = true;
        while (hasMore) {
            hasMore = by.deleteSome(this::delete);
        }
        return by.isExpired(idMillis) ? State.EXPIRED : null;
    }

    private long delete(long fromMillis, long beforeMillis) {
        outcomes.subMap(new RequestId(fromMillis, LOWEST), new RequestId(beforeMillis, LOWEST))
                .clear();
        return beforeMillis;
    }

    /** Like {@link #expire}, by the rule of earlier versions. */
    private @Nullable State expireByLogTime(long idMillis, long nowMillis) {
        expiredBeforeMillis = Math.max(expiredBeforeMillis, nowMillis - retentionMillis);
        while (!outcomes.isEmpty() && outcomes.firstKey().createdMillis() < expiredBeforeMillis) {
            outcomes.pollFirstEntry();
        }
        if (idMillis < expiredBeforeMillis) {
            return State.EXPIRED;
        }
        return idMillis - nowMillis > retentionMillis ? State.CLOCK_AHEAD : null;
    }

    /** {@return a copy of the table, to be written as part of the state machine's snapshot} */
    public Snapshot snapshot() {
        Map<RequestId, Outcome<Bytes>> captured = new TreeMap<>(outcomes);
        long capturedExpiryMillis = expiredBeforeMillis;
        byte[] capturedSpans = spans == null ? null : spans.encode();
        return stream -> {
            DataOutputStream out = new DataOutputStream(stream);
            if (capturedSpans == null) {
                out.writeByte(FORMAT);
                out.writeLong(capturedExpiryMillis);
            } else {
                out.writeByte(FORMAT_WITH_SPANS);
                out.writeInt(capturedSpans.length);
                out.write(capturedSpans);
            }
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
        if (format != FORMAT && format != FORMAT_WITH_SPANS) {
            throw new IOException(
                    "the request table has format " + format + ", but this version reads up to " + FORMAT_WITH_SPANS);
        }
        outcomes.clear();
        expiredBeforeMillis = format == FORMAT ? in.readLong() : Long.MIN_VALUE;
        spans = format == FORMAT ? null : IdSpans.decode(retentionMillis, read(in, in.readInt(), "the list of spans"));
        for (int left = in.readInt(); left > 0; left--) {
            outcomes.put(new RequestId(in.readLong(), new UUID(in.readLong(), in.readLong())), readOutcome(in));
        }
    }

    private static Outcome<Bytes> readOutcome(DataInputStream in) throws IOException {
        int length = in.readInt();
        if (length == CANCELLED_LENGTH || length == NULL_LENGTH) {
            return new Outcome<>(length == CANCELLED_LENGTH ? State.CANCELLED : State.EXECUTED, null);
        }
        return new Outcome<>(State.EXECUTED, Bytes.wrap(read(in, length, "a result")));
    }

    private static byte[] read(DataInputStream in, int length, String what) throws IOException {
        byte[] bytes = in.readNBytes(Math.max(0, length));
        if (bytes.length != length) {
            throw new IOException(what + " in the request table has " + bytes.length + " bytes instead of " + length);
        }
        return bytes;
    }
}
