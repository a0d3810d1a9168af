package dev.multipaxos.rocksdb;

import dev.multipaxos.Codec;
import dev.multipaxos.RequestId;
import dev.multipaxos.RequestTable.Outcome;
import dev.multipaxos.RequestTable.State;
import dev.multipaxos.StateMachine;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.requestids.IdSpans;
import dev.multipaxos.requestids.SpanContext;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Makes requests safe to repeat, like {@link dev.multipaxos.RequestTable}, but keeps the outcomes in the database. The
 * keys are in the default column family and start with {@code __requests/}. Call the methods only from {@code apply}.
 *
 * @param <R> the type of results
 */
public final class RocksRequestTable<R extends @Nullable Object> {
    /**
     * The prefix of all keys of the table. The prefix itself is also a key, whose value holds the {@link IdSpans}.
     * Below feature level 13, it holds two timestamps instead. Request ids that were created before the first timestamp
     * have expired. The rows of ids that were created before the second timestamp have been deleted.
     */
    private static final byte[] PREFIX = "__requests/".getBytes(StandardCharsets.UTF_8);

    /**
     * A command that adds a row also deletes up to this many expired rows, so that no command has to delete them all.
     */
    private static final int DELETIONS_MAX = 4;

    /** The length of the two timestamps. No list of spans has this length. */
    private static final int TIMES_BYTES = 2 * Long.BYTES;

    // The first byte of a row.
    private static final byte CANCELLED = 0;
    private static final byte NULL_RESULT = 1;
    private static final byte RESULT = 2;

    private final Codec<R> results;
    private final long retentionMillis;

    /**
     * Creates a table.
     *
     * @param results the codec for results
     * @param retention how long a request id stays valid after it was created. The value must be the same on all
     *     members
     */
    public RocksRequestTable(Codec<R> results, Duration retention) {
        if (retention.toMillis() < 1) {
            throw new IllegalArgumentException("retention " + retention + " must be positive");
        }
        this.results = Objects.requireNonNull(results, "results");
        this.retentionMillis = retention.toMillis();
    }

    /**
     * Runs an action unless the request already has an outcome.
     *
     * @param at the context of the command
     * @param transaction the transaction of the command
     * @param id the id of the request
     * @param action changes the state, and returns the result
     * @return the outcome, whose state is never {@code TABLE_FULL}
     */
    public Outcome<R> executeOnce(
            StateMachine.Context at,
            RocksTransaction transaction,
            RequestId id,
            Supplier<? extends @Nullable R> action) {
        return decide(at, transaction, id, () -> {
            R result = action.get();
            byte[] encoded =
                    result == null ? new byte[0] : results.encode(result).toArray();
            return ByteBuffer.allocate(1 + encoded.length)
                    .put(result == null ? NULL_RESULT : RESULT)
                    .put(encoded)
                    .array();
        });
    }

    /**
     * Returns the outcome of a request, and cancels the request if it has not been executed.
     *
     * @param at the context of the command
     * @param transaction the transaction of the command
     * @param id the id of the request
     * @return the outcome
     */
    public Outcome<R> resolve(StateMachine.Context at, RocksTransaction transaction, RequestId id) {
        return decide(at, transaction, id, () -> new byte[] {CANCELLED});
    }

    private Outcome<R> decide(
            StateMachine.Context at, RocksTransaction transaction, RequestId id, Supplier<byte[]> firstAttempt) {
        long nowMillis = at.logTime().toEpochMilli();
        byte[] header = read(transaction, PREFIX);
        if ((header == null || header.length == TIMES_BYTES) && !SpanContext.switchesAt(at)) {
            ByteBuffer times = ByteBuffer.wrap(header == null ? new byte[TIMES_BYTES] : header);
            return decideByLogTime(nowMillis, times, transaction, id, firstAttempt);
        }
        long idMillis = id.createdMillis();
        byte[] key = key(idMillis, id.unique());
        byte[] row = read(transaction, key);
        if (row == null) {
            IdSpans spans = spans(header, nowMillis);
            if (idMillis >= IdSpans.MILLIS_MAX || spans.isExpired(idMillis)) {
                return new Outcome<>(idMillis >= IdSpans.MILLIS_MAX ? State.CLOCK_AHEAD : State.EXPIRED, null);
            }
            // Run the action before writing any row, because the action may roll the transaction back.
            row = firstAttempt.get();
            transaction.put(key, row);
            spans.record(idMillis, nowMillis);
            spans.expire(idMillis, nowMillis);
            spans.deleteSome((from, before) -> deleteSome(transaction, from, before));
            transaction.put(PREFIX, spans.encode());
        }
        return outcome(row);
    }

    private IdSpans spans(byte @Nullable [] header, long nowMillis) {
        if (header != null && header.length != TIMES_BYTES) {
            try {
                return IdSpans.decode(retentionMillis, header);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        IdSpans spans = new IdSpans(retentionMillis);
        if (header != null) {
            ByteBuffer times = ByteBuffer.wrap(header);
            long expiredBefore = times.getLong();
            spans.closeBefore(times.getLong(), expiredBefore);
            // The last row was written one retention period after that time, and no id was more than another ahead.
            spans.open(expiredBefore, expiredBefore + 2 * Math.min(retentionMillis, IdSpans.MILLIS_MAX) + 1, nowMillis);
        }
        return spans;
    }

    /** Decides by the rule of earlier versions. */
    private Outcome<R> decideByLogTime(
            long nowMillis,
            ByteBuffer times,
            RocksTransaction transaction,
            RequestId id,
            Supplier<byte[]> firstAttempt) {
        long expiredBefore = Math.max(times.getLong(), nowMillis - retentionMillis);
        if (id.createdMillis() < expiredBefore) {
            return new Outcome<>(State.EXPIRED, null);
        }
        byte[] key = key(id.createdMillis(), id.unique());
        byte[] row = read(transaction, key);
        if (row == null) {
            if (id.createdMillis() - nowMillis > retentionMillis) {
                return new Outcome<>(State.CLOCK_AHEAD, null);
            }
            row = firstAttempt.get();
            transaction.put(key, row);
            long resumeAt = deleteSome(transaction, times.getLong(), expiredBefore);
            transaction.put(
                    PREFIX,
                    ByteBuffer.allocate(TIMES_BYTES)
                            .putLong(expiredBefore)
                            .putLong(resumeAt)
                            .array());
        }
        return outcome(row);
    }

    private Outcome<R> outcome(byte[] row) {
        return new Outcome<>(
                row[0] == CANCELLED ? State.CANCELLED : State.EXECUTED,
                row[0] == RESULT ? results.decode(Bytes.wrap(row, 1, row.length - 1)) : null);
    }

    /** Reads a row, and fails if a custom comparator has confused its key with another. */
    private static byte @Nullable [] read(RocksTransaction transaction, byte[] key) {
        byte[] value = transaction.get(key);
        if (value != null && transaction.database.keyOrder(RocksReader.DEFAULT_FAMILY) == KeyOrder.CUSTOM) {
            try (Stream<KeyValue> rows = transaction.scan(KeyRange.between(key, null))) {
                if (rows.limit(1).noneMatch(row -> Arrays.equals(row.key(), key))) {
                    throw new IllegalStateException("RocksRequestTable cannot tell its keys apart with the comparator"
                            + " of the column family \"default\". Use that comparator only in other column families");
                }
            }
        }
        return value;
    }

    /**
     * Deletes a few expired rows, and returns the time at which to resume. To avoid visiting tombstones, the scan
     * starts after the rows that are already deleted.
     */
    private static long deleteSome(RocksTransaction transaction, long deletedBefore, long expiredBefore) {
        UUID lowest = new UUID(0, 0);
        byte[] from = key(deletedBefore, lowest);
        byte[] before = key(expiredBefore, lowest);
        List<byte[]> keys;
        try (Stream<KeyValue> rows = transaction.scan(KeyRange.between(from, before))) {
            keys = rows.limit(DELETIONS_MAX)
                    .map(KeyValue::key)
                    // A custom comparator may sort other rows between the bounds.
                    .filter(key -> Arrays.compareUnsigned(from, key) <= 0 && Arrays.compareUnsigned(key, before) < 0)
                    .toList();
        }
        keys.forEach(transaction::delete);
        return keys.size() < DELETIONS_MAX
                ? expiredBefore
                : ByteBuffer.wrap(keys.get(DELETIONS_MAX - 1)).getLong(PREFIX.length);
    }

    private static byte[] key(long millis, UUID unique) {
        return ByteBuffer.allocate(PREFIX.length + 3 * Long.BYTES)
                .put(PREFIX)
                .putLong(millis)
                .putLong(unique.getMostSignificantBits())
                .putLong(unique.getLeastSignificantBits())
                .array();
    }
}
