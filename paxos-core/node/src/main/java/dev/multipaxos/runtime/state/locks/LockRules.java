package dev.multipaxos.runtime.state.locks;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.state.locks.LockQueue.Claim;
import dev.multipaxos.wire.locks.LockReply;
import dev.multipaxos.wire.locks.LockRequest;
import dev.multipaxos.wire.locks.LockRequest.Kind;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Executes lock requests on a key-value store ({@code docs/decisions/0068}). All replicated state is in the store. An
 * instance only tracks, on the local clock, how long ago each lock of one store was renewed. Queries may run
 * concurrently with commands.
 */
public final class LockRules {
    /** The prefix, in UTF-8, of all keys. */
    public static final String KEY_PREFIX = "__locks/";

    public static final Duration TIMEOUT_MIN = Duration.ofSeconds(2);
    public static final Duration TIMEOUT_MAX = Duration.ofMinutes(10);
    public static final long FLOOR_MAX = 1L << 62; // The remaining numbers suffice for centuries.
    public static final int CLAIMS_MAX = 1_000;
    public static final long TABLE_BYTES_MAX = 4 << 20; // Applies only to the table that the library keeps in memory.
    static final long VERSIONS_PER_MILLI = 1_000;

    /** Reads from the store. */
    @FunctionalInterface
    public interface Lookup {
        /** {@return the value of a key, or null if there is none} */
        byte @Nullable [] get(byte[] key);
    }

    private final VersionAges ages;

    /** Creates the rules for one store. The clock is monotonic and counts nanoseconds. */
    public LockRules(LongSupplier clock) {
        this.ages = new VersionAges(clock);
    }

    /** Applies a command deterministically. An invalid command changes nothing and gets an error reply. */
    public LockReply apply(
            long logTimeMillis,
            LockRequest request,
            Lookup get,
            BiConsumer<byte[], byte[]> put,
            Consumer<byte[]> delete) {
        return apply(logTimeMillis, request, new LockRecords(get, put, delete));
    }

    LockReply apply(long logTimeMillis, LockRequest request, LockRecords records) {
        if (!isValidCommand(request)) {
            return LockReply.of(LockReply.INVALID);
        }
        if (request.kind() == Kind.RAISE) {
            records.saveVersion(Math.max(records.version(), request.number()));
            return LockReply.of(0);
        }
        // Each claim (a caller's place in a lock's queue) has a version, and versions also serve as fencing tokens.
        // Versions are derived from log time. After a restore from a backup, new tokens are therefore higher than all
        // old ones, even those that the backup lacks.
        long version = Math.max(records.version() + 1, logTimeMillis * VERSIONS_PER_MILLI);
        LockQueue queue = records.queue(request.name());
        if (!change(queue, request, version)) {
            return queue.reply(request.kind() == Kind.JOIN ? LockReply.QUEUE_FULL : 0);
        }
        records.save(queue);
        records.saveVersion(version);
        ages.assigned(version);
        return queue.reply(0);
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
        Claim first = queue.first();
        Claim claim = queue.find(request.claim());
        if (claim == null) {
            if (request.kind() != Kind.JOIN || queue.size() >= CLAIMS_MAX) {
                return false;
            }
            queue.put(new Claim(request.claim(), Bytes.utf8(request.owner()), request.number(), version));
        } else if (request.kind() == Kind.JOIN || request.kind() == Kind.RENEW) {
            queue.put(new Claim(claim.id(), claim.owner(), claim.timeoutMillis(), version));
            return true;
        } else if (request.kind() == Kind.EXPIRE && request.number() != claim.version()) {
            return false;
        } else {
            queue.remove(claim);
        }
        if (first == null || first.id().equals(request.claim())) {
            queue.token = version;
        }
        return true;
    }

    /** Executes a query. The result may depend on this replica's clock. */
    public LockReply query(LockRequest request, Lookup get) {
        return query(request, new LockRecords(get, (key, value) -> {}, key -> {}));
    }

    LockReply query(LockRequest request, LockRecords records) {
        return switch (request.kind()) {
            case HOLDER -> records.queue(request.name()).reply(0);
            case INSPECT -> inspect(records.queue(request.name()), records.version());
            case SAMPLE -> inspect(records.sample(request.number()), records.version());
            case UPTIME -> LockReply.of(ages.uptimeNanos());
            case JOIN, RENEW, RELEASE, EXPIRE, RAISE -> LockReply.of(LockReply.INVALID);
        };
    }

    private LockReply inspect(LockQueue queue, long latestVersion) {
        Claim first = queue.first();
        if (first == null) {
            return queue.reply(0);
        }
        long ageMillis = TimeUnit.NANOSECONDS.toMillis(ages.ageNanos(first.version(), latestVersion));
        return queue.reply(ageMillis >= first.timeoutMillis() ? first.version() : 0);
    }
}
