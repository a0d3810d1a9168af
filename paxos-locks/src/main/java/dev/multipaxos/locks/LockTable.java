package dev.multipaxos.locks;

import dev.multipaxos.StateMachine;
import dev.multipaxos.locks.LockRequest.Kind;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Executes lock requests on a key-value store, for a state machine that has its own database. A state machine that
 * keeps its state in memory uses {@link LockStateMachine} instead. See {@code docs/guide/locks.md}.
 *
 * <p>All replicated state is in the store. The table itself only tracks, on the local clock, how long ago each lock was
 * renewed. Each state machine instance must therefore create its own table. Queries may run concurrently with commands.
 * A malformed request changes nothing and gets an error reply.
 */
public final class LockTable {
    /** The prefix, in UTF-8, of all keys that the table uses. The application must not change these keys. */
    public static final String KEY_PREFIX = "__locks/";

    static final Duration TIMEOUT_MIN = Duration.ofSeconds(2);
    static final Duration TIMEOUT_MAX = Duration.ofMinutes(10);
    static final long FLOOR_MAX = 1L << 62; // The remaining numbers suffice for centuries.
    private static final long VERSIONS_PER_MILLI = 1_000;

    /** Reads from the store. */
    @FunctionalInterface
    public interface Lookup {
        /**
         * Reads a key, including the changes of all earlier commands.
         *
         * @param key the key
         * @return the value, or null if there is none
         */
        byte @Nullable [] get(byte[] key);
    }

    private final VersionAges ages;

    /** Creates the table of one state machine instance. */
    public LockTable() {
        this(System::nanoTime);
    }

    LockTable(LongSupplier clock) {
        this.ages = new VersionAges(clock);
    }

    /**
     * Applies a command deterministically.
     *
     * @param at the context that the state machine received
     * @param command the bytes that {@link Locks} sent
     * @param get reads a key in the command's transaction
     * @param put writes a key and a value in that transaction
     * @param delete deletes a key in that transaction
     * @return the bytes to return to {@link Locks}
     */
    public byte[] apply(
            StateMachine.Context at,
            byte[] command,
            Lookup get,
            BiConsumer<byte[], byte[]> put,
            Consumer<byte[]> delete) {
        LockRequest request = parse(command);
        if (request == null || !isValidCommand(request)) {
            return LockReply.of(LockReply.INVALID).encode();
        }
        LockRecords records = new LockRecords(get);
        if (request.kind() == Kind.RAISE) {
            records.saveVersion(Math.max(records.version(), request.number()), put);
            return LockReply.of(0).encode();
        }
        // Each claim (a caller's place in a lock's queue) has a version, and versions also serve as fencing tokens.
        // Versions are derived from log time, the time given by the log's timestamps. After a restore from a backup,
        // new tokens are therefore higher than all old ones, even those that the backup lacks.
        long version = Math.max(records.version() + 1, at.logTime().toEpochMilli() * VERSIONS_PER_MILLI);
        LockQueue queue = records.queue(request.name());
        if (!change(queue, request, version)) {
            return queue.reply(request.kind() == Kind.JOIN ? LockReply.QUEUE_FULL : 0)
                    .encode();
        }
        records.save(queue, put, delete);
        records.saveVersion(version, put);
        ages.assigned(version);
        return queue.reply(0).encode();
    }

    private static boolean isValidCommand(LockRequest request) {
        return switch (request.kind()) {
            case JOIN -> request.number() >= TIMEOUT_MIN.toMillis() && request.number() <= TIMEOUT_MAX.toMillis();
            case RAISE -> request.number() <= FLOOR_MAX;
            case RENEW, RELEASE, EXPIRE -> true;
            case HOLDER, INSPECT, SAMPLE, UPTIME -> false;
        };
    }

    /** {@return whether the request changed the queue} */
    private static boolean change(LockQueue queue, LockRequest request, long version) {
        int position = queue.find(request.claim());
        if (position < 0) {
            if (request.kind() != Kind.JOIN || queue.claims.size() >= LockQueue.CLAIMS_MAX) {
                return false;
            }
            position = queue.claims.size();
            queue.claims.add(new LockQueue.Claim(request.claim(), request.owner(), request.number(), version));
        } else {
            LockQueue.Claim claim = queue.claims.get(position);
            if (request.kind() == Kind.JOIN || request.kind() == Kind.RENEW) {
                queue.claims.set(
                        position, new LockQueue.Claim(claim.id(), claim.owner(), claim.timeoutMillis(), version));
                return true;
            } else if (request.kind() == Kind.EXPIRE && request.number() != claim.version()) {
                return false;
            }
            queue.claims.remove(position);
        }
        if (position == 0) {
            queue.token = version;
        }
        return true;
    }

    /**
     * Executes a query. The result may depend on this replica's clock, so never call this method for a command.
     *
     * @param query the bytes that {@link Locks} sent
     * @param get reads a key in the query's view of the store
     * @return the bytes to return to {@link Locks}
     */
    public byte[] query(byte[] query, Lookup get) {
        LockRequest request = parse(query);
        if (request == null) {
            return LockReply.of(LockReply.INVALID).encode();
        }
        LockRecords records = new LockRecords(get);
        LockReply reply = switch (request.kind()) {
            case HOLDER -> records.queue(request.name()).reply(0);
            case INSPECT -> inspect(records.queue(request.name()), records.version());
            case SAMPLE -> inspect(records.sample(request.number()), records.version());
            case UPTIME -> LockReply.of(ages.uptimeNanos());
            case JOIN, RENEW, RELEASE, EXPIRE, RAISE -> LockReply.of(LockReply.INVALID);
        };
        return reply.encode();
    }

    private LockReply inspect(LockQueue queue, long latestVersion) {
        if (queue.claims.isEmpty()) {
            return queue.reply(0);
        }
        LockQueue.Claim first = queue.claims.get(0);
        long ageMillis = TimeUnit.NANOSECONDS.toMillis(ages.ageNanos(first.version(), latestVersion));
        return queue.reply(ageMillis >= first.timeoutMillis() ? first.version() : 0);
    }

    /**
     * Returns the {@linkplain StateMachine#topic topic} of a request, which identifies its lock.
     *
     * @param request a command or query
     * @return the topic, which starts with {@link #KEY_PREFIX}
     */
    public String topic(byte[] request) {
        LockRequest parsed = parse(request);
        return KEY_PREFIX + (parsed == null ? "" : parsed.name());
    }

    private static @Nullable LockRequest parse(byte[] bytes) {
        try {
            // An application's codec may decode a missing field to null.
            return bytes == null ? null : LockRequest.decode(bytes);
        } catch (IllegalArgumentException malformed) {
            return null;
        }
    }
}
