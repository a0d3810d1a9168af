package dev.multipaxos.ranges.machine;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import dev.multipaxos.ranges.proto.RangesProto.StoredRange;
import dev.multipaxos.ranges.proto.RangesProto.Version;
import dev.multipaxos.ranges.wire.Span;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The versions of a range's keys. The same sequence of calls produces the same versions on all members, even if a
 * member restores a snapshot between two calls. Owned by the apply thread.
 */
final class Versions {

    /**
     * The size of a version, excluding its key and value. It approximates heap usage. It must not change, because the
     * replicated state depends on the computed sizes.
     */
    static final int OVERHEAD_BYTES = 160;

    /**
     * If the overwritten versions together exceed this size, they are garbage-collected early. Without this limit, the
     * versions of one key could fill the heap.
     */
    static final long HIDDEN_BYTES_MAX = 32 << 20;

    /**
     * The approximate maximum number of old versions that one command removes. Removing this many takes a few
     * milliseconds.
     */
    private static final int COLLECTED_MAX = 16_384;

    /** Orders versions by key, and the versions of one key from newest to oldest. */
    static final Comparator<Version> ORDER = (one, other) -> {
        int byKey = Span.compare(one.getKey(), other.getKey());
        return byKey != 0 ? byKey : Long.compare(other.getTimestamp(), one.getTimestamp());
    };

    private final Chains chains;

    /**
     * The queue for garbage collection. It holds every version that is a deletion or that overwrites an older version,
     * with one exception. A deletion that expires during a transfer of keys moves to the queue {@code keptDeletions}.
     * Both queues can also have entries for versions that no longer exist.
     */
    private final ExpiryQueue hiding;

    private final ExpiryQueue keptDeletions;
    private long count;
    private long bytes;
    private long hiddenBytes;
    private long completeFrom;

    /** Creates an empty set of versions in the heap. */
    Versions() {
        this(new HeapChains(), new ExpiryQueue(), new ExpiryQueue(), StoredRange.getDefaultInstance());
    }

    Versions(Chains chains, ExpiryQueue hiding, ExpiryQueue keptDeletions, StoredRange sizes) {
        this.chains = chains;
        this.hiding = hiding;
        this.keptDeletions = keptDeletions;
        this.count = sizes.getVersions();
        this.bytes = sizes.getBytes();
        this.hiddenBytes = sizes.getOverwrittenBytes();
    }

    /** Adds a version unless it is already present. */
    void add(Version version) {
        add(version, version.getTimestamp());
    }

    /** Adds a write as the version with the given timestamp, unless that version is already present. */
    VersionId add(Version write, long timestamp) {
        Chain chain = chains.edit(write.getKey());
        VersionId id = new VersionId(timestamp, chain.key);
        Version older = chain.at(timestamp);
        if (older != null && older.getTimestamp() == timestamp) {
            return id;
        }
        count++;
        bytes += bytes(write);
        if (!write.hasValue() || older != null) {
            hiding.add(id);
        }
        if (chain.newest != null && chain.newest.getTimestamp() > timestamp) {
            hiding.add(new VersionId(chain.timestampAfter(timestamp), chain.key));
            hiddenBytes += bytes(write);
        } else if (older != null) {
            hiddenBytes += bytes(older);
        }
        chain.add(version(chain.key, timestamp, write.hasValue() ? write.getValue() : null));
        return id;
    }

    static Version version(ByteString key, long timestamp, @Nullable ByteString value) {
        Version.Builder version = Version.newBuilder().setKey(key).setTimestamp(timestamp);
        return value == null ? version.build() : version.setValue(value).build();
    }

    @Nullable
    Version newest(ByteString key) {
        Chain chain = chains.get(key);
        return chain == null ? null : chain.newest;
    }

    @Nullable
    Version get(VersionId id) {
        Chain chain = chains.get(id.key());
        Version version = chain == null ? null : chain.at(id.timestamp());
        return version != null && version.getTimestamp() == id.timestamp() ? version : null;
    }

    /** {@return the keys in a non-empty span that have versions} */
    Iterator<Chain> keysIn(Span span) {
        if (!span.isOneKey()) {
            return chains.scan(span.start(), span.end(), false);
        }
        Chain chain = chains.get(span.start());
        return chain == null || chain.newest == null
                ? Collections.emptyIterator()
                : List.of(chain).iterator();
    }

    /**
     * {@return the versions in a non-empty span, in {@link #ORDER}}
     *
     * @param after if not null, the result starts after this version. The version's key must be in the span
     */
    Iterable<Version> in(Span span, @Nullable Version after) {
        return () -> versionsOf(keysIn(after == null ? span : span.from(after.getKey())), after);
    }

    Iterable<Version> all() {
        return () -> versionsOf(chains.scan(ByteString.EMPTY, null, false), null);
    }

    private static Iterator<Version> versionsOf(Iterator<Chain> keys, @Nullable Version after) {
        return new LazyIterator<>() {
            private @Nullable Chain chain;
            private @Nullable Version last;

            @Override
            @Nullable
            Version compute() {
                last = chain == null || last == null ? null : chain.before(last);
                while (last == null && keys.hasNext()) {
                    chain = keys.next();
                    last = after != null && after.getKey().equals(chain.key) ? chain.before(after) : chain.newest;
                }
                return last;
            }
        };
    }

    /**
     * Removes old versions, in the order in which they were overwritten.
     *
     * @param oldest returns the lowest timestamp that must remain readable. It is called after each removal, because
     *     its result depends on {@link #hiddenBytes}
     * @param keepsDeletions true while keys are being transferred to another range. If deletions were removed at that
     *     time, the receiving range would keep keys that were deleted during the transfer
     */
    void collect(LongSupplier oldest, boolean keepsDeletions, long bytesMax) {
        // The limit counts removed versions, not queue entries, because the number of entries can differ between
        // members. Some entries refer to versions that no longer exist, and a member that has restored a snapshot has
        // fewer such entries.
        long bytesBefore = bytes;
        for (long before = count; before - count < COLLECTED_MAX && bytesBefore - bytes < bytesMax; ) {
            VersionId id = takeExpired(oldest.getAsLong(), keepsDeletions);
            if (id == null) {
                return;
            }
            Version version = get(id);
            if (version != null) {
                Chain chain = chains.edit(id.key());
                while (chain.hasVersionBelow(id.timestamp())) {
                    removeOldest(chain);
                    lackBelow(id.timestamp());
                }
                if (!version.hasValue() && keepsDeletions) {
                    keptDeletions.add(id);
                } else if (!version.hasValue()) {
                    removeOldest(chain);
                    lackBelow(id.timestamp());
                }
            }
        }
    }

    private @Nullable VersionId takeExpired(long upTo, boolean keepsDeletions) {
        VersionId next = hiding.peek(upTo);
        VersionId kept = keepsDeletions ? null : keptDeletions.peek(upTo);
        if (kept != null && (next == null || kept.compareTo(next) < 0)) {
            keptDeletions.removeFirst();
            return kept;
        } else if (next != null) {
            hiding.removeFirst();
        }
        return next;
    }

    private void removeOldest(Chain chain) {
        int size = bytes(chain.removeOldest());
        count--;
        bytes -= size;
        if (chain.newest == null) {
            chains.onEmptied(chain);
        } else {
            hiddenBytes -= size;
        }
    }

    /**
     * {@return the timestamp from which the history is complete} Every version that is visible at or above this
     * timestamp is still stored, and so is every deletion above this timestamp.
     */
    long completeFrom() {
        return completeFrom;
    }

    void lackBelow(long timestamp) {
        completeFrom = Math.max(completeFrom, timestamp);
    }

    /** {@return whether any version may become collectable as time passes} */
    boolean hasOld() {
        return !hiding.isEmpty() || !keptDeletions.isEmpty();
    }

    /**
     * Removes the versions in a non-empty span, from its start, until about {@code bytesMax} have been removed.
     *
     * @return the part of the span that may still have versions
     */
    Span drop(Span span, long bytesMax) {
        List<ByteString> keys = new ArrayList<>();
        long listed = 0;
        for (Iterator<Chain> rest = keysIn(span); listed < bytesMax && rest.hasNext(); ) {
            Chain chain = rest.next();
            keys.add(chain.key);
            listed += bytes(requireNonNull(chain.newest));
        }
        long before = bytes;
        for (ByteString key : keys) {
            for (Chain chain = chains.edit(key); chain.newest != null; ) {
                removeOldest(chain);
                if (before - bytes >= bytesMax) {
                    return span.from(key);
                }
            }
        }
        return Span.NONE;
    }

    long count() {
        return count;
    }

    /** {@return the size of all versions} */
    long bytes() {
        return bytes;
    }

    static int bytes(Version version) {
        return version.getKey().size() + version.getValue().size() + OVERHEAD_BYTES;
    }

    /** {@return the size of the overwritten versions} */
    long hiddenBytes() {
        return hiddenBytes;
    }

    /**
     * {@return the versions starting at a random key} The starting key is chosen from the existing keys, one byte at a
     * time. Any key can therefore be chosen without iterating over the keys before it.
     */
    Iterator<Version> fromAnywhere(SplittableRandom random) {
        if (count == 0) {
            return Collections.emptyIterator();
        }
        ByteString low = chains.scan(ByteString.EMPTY, null, false).next().key;
        ByteString high = chains.scan(low, null, true).next().key;
        while (!low.equals(high)) {
            int same = Span.commonPrefix(low, high);
            int lowest = same == low.size() ? 0 : Byte.toUnsignedInt(low.byteAt(same)) + 1;
            byte[] cut = high.substring(0, same + 1).toByteArray();
            cut[same] = (byte) random.nextInt(lowest, Byte.toUnsignedInt(cut[same]) + 1);
            ByteString border = ByteString.copyFrom(cut);
            if (random.nextBoolean()) {
                high = chains.scan(low, border, true).next().key;
            } else {
                low = chains.scan(border, null, false).next().key;
            }
        }
        return versionsOf(chains.scan(low, null, false), null);
    }
}
