package dev.multipaxos.ranges.machine;

import com.google.protobuf.ByteString;
import dev.multipaxos.ranges.proto.RangesProto.Version;
import dev.multipaxos.ranges.wire.Span;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The versions of a range's keys. The same sequence of calls produces the same versions on all members, even if a
 * member restores a snapshot between two calls. Owned by the apply thread.
 */
final class Versions {

    /** The approximate heap usage of a version, excluding its key and value. */
    private static final int OVERHEAD_BYTES = 160;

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

    private final NavigableSet<Version> all = new TreeSet<>(ORDER);

    /** If a version is a deletion or overwrites an older version, it is in this queue or in {@code keptDeletions}. */
    private final Queue<Version> hiding =
            new PriorityQueue<>(Comparator.comparingLong(Version::getTimestamp).thenComparing(ORDER));

    private final List<Version> keptDeletions = new ArrayList<>();
    private long bytes;
    private long hiddenBytes;
    private long completeFrom;

    /** Adds a version unless it is already present. */
    void add(Version version) {
        if (!all.add(version)) {
            return;
        }
        bytes += bytes(version);
        Version older = ofSameKey(version, all.higher(version));
        Version newer = ofSameKey(version, all.lower(version));
        if (!version.hasValue() || older != null) {
            hiding.add(version);
        }
        if (newer != null) {
            hiding.add(newer);
            hiddenBytes += bytes(version);
        } else if (older != null) {
            hiddenBytes += bytes(older);
        }
    }

    /** {@return the newest version of a key at or below a timestamp; null if there is none} */
    @Nullable
    Version at(ByteString key, long timestamp) {
        Version place = place(key, timestamp);
        return ofSameKey(place, all.ceiling(place));
    }

    /** {@return the newest version of the lowest key in a span; null if there is none} */
    @Nullable
    Version first(Span span) {
        return within(span, all.ceiling(place(span.start(), Long.MAX_VALUE)));
    }

    /** {@return the newest version of the next key in a span; null if there is none} */
    @Nullable
    Version next(Span span, Version before) {
        return span.isOneKey() ? null : within(span, all.higher(place(before.getKey(), Long.MIN_VALUE)));
    }

    /** {@return a view of all versions in a non-empty span} */
    NavigableSet<Version> in(Span span) {
        return all.subSet(place(span.start(), Long.MAX_VALUE), true, place(span.end(), Long.MAX_VALUE), false);
    }

    /**
     * Removes the versions that no read at or above the timestamp {@code oldest} can see. While the overwritten
     * versions exceed their size limit, this method also removes versions that were overwritten more recently.
     *
     * @param clock the range's clock; a version that is visible at this timestamp is never removed
     * @param keepsDeletions true while keys are being transferred to another range. If deletions were removed at that
     *     time, the receiving range would keep keys that were deleted during the transfer
     */
    void collect(long oldest, long clock, boolean keepsDeletions) {
        if (!keepsDeletions) {
            hiding.addAll(keptDeletions);
            keptDeletions.clear();
        }
        // The limit counts removed versions, not queue entries, because the number of entries can differ between
        // members. Some entries remove nothing, and a member that has restored a snapshot has fewer such entries.
        int count = all.size();
        while (!hiding.isEmpty()
                && hiding.element().getTimestamp() <= (hiddenBytes > HIDDEN_BYTES_MAX ? clock : oldest)
                && count - all.size() < COLLECTED_MAX) {
            Version version = hiding.remove();
            for (Version older = ofSameKey(version, all.higher(version));
                    older != null;
                    older = ofSameKey(version, all.higher(version))) {
                remove(older, version);
            }
            if (!version.hasValue() && keepsDeletions) {
                keptDeletions.add(version);
            } else if (!version.hasValue()) {
                remove(version, version);
            }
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

    /** {@return whether any version will become collectable as time passes} */
    boolean hasOld() {
        return !hiding.isEmpty();
    }

    /** Removes all versions in a non-empty span. */
    void drop(Span span) {
        NavigableSet<Version> dropped = in(span);
        Version before = null;
        for (Version version : dropped) {
            bytes -= bytes(version);
            hiddenBytes -= ofSameKey(version, before) == null ? 0 : bytes(version);
            before = version;
        }
        dropped.clear();
        hiding.removeIf(version -> span.contains(version.getKey()));
        keptDeletions.removeIf(version -> span.contains(version.getKey()));
    }

    /** {@return the approximate heap usage of all versions} */
    long bytes() {
        return bytes;
    }

    static int bytes(Version version) {
        return version.getKey().size() + version.getValue().size() + OVERHEAD_BYTES;
    }

    List<Version> copy() {
        return new ArrayList<>(all);
    }

    /**
     * {@return the versions starting at a random key} The starting key is chosen from the existing keys, one byte at a
     * time. Any key can therefore be chosen without iterating over the keys before it.
     */
    Stream<Version> fromAnywhere(SplittableRandom random) {
        NavigableSet<Version> among = all;
        while (!among.isEmpty() && !among.first().getKey().equals(among.last().getKey())) {
            ByteString low = among.first().getKey();
            ByteString high = among.last().getKey();
            int same = Span.commonPrefix(low, high);
            int lowest = same == low.size() ? 0 : Byte.toUnsignedInt(low.byteAt(same)) + 1;
            byte[] cut = high.substring(0, same + 1).toByteArray();
            cut[same] = (byte) random.nextInt(lowest, Byte.toUnsignedInt(cut[same]) + 1);
            Version border = place(ByteString.copyFrom(cut), Long.MAX_VALUE);
            among = random.nextBoolean() ? among.headSet(border, false) : among.tailSet(border, true);
        }
        return among.isEmpty() ? Stream.empty() : all.tailSet(among.first()).stream();
    }

    private void remove(Version version, Version hider) {
        if (all.remove(version)) {
            bytes -= bytes(version);
            hiddenBytes -= ofSameKey(version, all.lower(version)) == null ? 0 : bytes(version);
            lackBelow(hider.getTimestamp());
        }
    }

    private static Version place(ByteString key, long timestamp) {
        return Version.newBuilder().setKey(key).setTimestamp(timestamp).build();
    }

    private static @Nullable Version ofSameKey(Version one, @Nullable Version other) {
        return other != null && other.getKey().equals(one.getKey()) ? other : null;
    }

    private static @Nullable Version within(Span span, @Nullable Version version) {
        return version != null && Span.compare(version.getKey(), span.end()) < 0 ? version : null;
    }
}
