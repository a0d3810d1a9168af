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
 * The versions of a range's keys. Equal calls leave equal versions on all members, whether or not they were restored in
 * between. Owned by the thread that applies.
 */
final class Versions {

    /** The heap holds about so much for a version besides its key and value. */
    private static final int OVERHEAD_BYTES = 160;

    /** Versions that newer ones hide go early when they take more, or one key could fill the heap. */
    static final long HIDDEN_BYTES_MAX = 32 << 20;

    /** One command removes about so many old versions at most, which takes some milliseconds. */
    private static final int COLLECTED_MAX = 16_384;

    /** By key, and the newest version of a key first. */
    static final Comparator<Version> ORDER = (one, other) -> {
        int byKey = Span.compare(one.getKey(), other.getKey());
        return byKey != 0 ? byKey : Long.compare(other.getTimestamp(), one.getTimestamp());
    };

    private final NavigableSet<Version> all = new TreeSet<>(ORDER);

    /** Every version that is a deletion or hides an older one is here, or among the kept deletions. */
    private final Queue<Version> hiding =
            new PriorityQueue<>(Comparator.comparingLong(Version::getTimestamp).thenComparing(ORDER));

    private final List<Version> keptDeletions = new ArrayList<>();
    private long bytes;
    private long hiddenBytes;
    private long completeFrom;

    /** Adds a version, unless it is there. */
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

    /** {@return all versions in a span that has keys, as a view} */
    NavigableSet<Version> in(Span span) {
        return all.subSet(place(span.start(), Long.MAX_VALUE), true, place(span.end(), Long.MAX_VALUE), false);
    }

    /**
     * Removes versions that nobody can see who reads at a timestamp or above, and younger ones while too many are
     * hidden.
     *
     * @param clock nothing is removed that can be seen at this timestamp
     * @param keepsDeletions true during a transfer, whose receiver would otherwise keep what was deleted meanwhile
     */
    void collect(long oldest, long clock, boolean keepsDeletions) {
        if (!keepsDeletions) {
            hiding.addAll(keptDeletions);
            keptDeletions.clear();
        }
        int count = all.size(); // Only what is removed counts, since a restored member has fewer that remove nothing.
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

    /** {@return from this timestamp on nothing that can be seen was removed, and above it no deletion} */
    long completeFrom() {
        return completeFrom;
    }

    void lackBelow(long timestamp) {
        completeFrom = Math.max(completeFrom, timestamp);
    }

    /** {@return whether there is something to collect once time has passed} */
    boolean hasOld() {
        return !hiding.isEmpty();
    }

    /** Removes all versions in a span that has keys. */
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

    /** {@return about how much of the heap they take} */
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
     * {@return the versions from some key on} The key is found by choosing byte after byte among those that occur, so
     * each key can be reached without walking to it.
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
