package dev.multipaxos.rocksdb;

import dev.multipaxos.Codec;
import dev.multipaxos.RequestId;
import dev.multipaxos.RequestTable.Outcome;
import dev.multipaxos.RequestTable.State;
import dev.multipaxos.StateMachine;
import dev.multipaxos.bytes.Bytes;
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
public final class RocksRequestTable<R> {
    /**
     * The prefix of all keys of the table. The prefix itself is also a key, whose value holds two timestamps. Request
     * ids that were created before the first timestamp have expired. The rows of ids that were created before the
     * second timestamp have been deleted.
     */
    private static final byte[] PREFIX = "__requests/".getBytes(StandardCharsets.UTF_8);

    /**
     * A command that adds a row also deletes up to this many expired rows, so that no command has to delete them all.
     */
    private static final int DELETIONS_MAX = 4;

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
        ByteBuffer times =
                ByteBuffer.wrap(Objects.requireNonNullElse(read(transaction, PREFIX), new byte[2 * Long.BYTES]));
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
            // Run the action before writing any row, because the action may roll the transaction back.
            row = firstAttempt.get();
            transaction.put(key, row);
            deleteExpired(transaction, times.getLong(), expiredBefore);
        }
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
     * Deletes a few expired rows. To avoid visiting tombstones, the scan starts after the rows that are already
     * deleted.
     */
    private static void deleteExpired(RocksTransaction transaction, long deletedBefore, long expiredBefore) {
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
        long resumeAt = keys.size() < DELETIONS_MAX
                ? expiredBefore
                : ByteBuffer.wrap(keys.get(DELETIONS_MAX - 1)).getLong(PREFIX.length);
        transaction.put(
                PREFIX,
                ByteBuffer.allocate(2 * Long.BYTES)
                        .putLong(expiredBefore)
                        .putLong(resumeAt)
                        .array());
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
