package dev.multipaxos.storage.format;

import dev.multipaxos.spi.StorageException;
import dev.multipaxos.storage.io.RedundantFile;
import dev.multipaxos.storage.io.StorageErrors;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The list of the directory's contents, stored in {@code MANIFEST} and always replaced as a unit. In format 1, the
 * manifest has no fields after {@code segments}.
 *
 * @param sequence incremented with each replacement
 * @param durable a journal position below which all data was durable when the manifest was written
 * @param segments the ids of the segments, in order
 * @param start the journal position at which the first segment starts; the journal before it is trimmed
 * @param trims for each group that has been trimmed, the point up to which its records are obsolete
 * @param bounds what the journal below {@code durable} can hold; null if an earlier version wrote the manifest
 */
public record Manifest(
        long sequence,
        long storageId,
        long bootCount,
        long durable,
        List<Long> segments,
        long start,
        SortedMap<Integer, TrimPoint> trims,
        @Nullable JournalBounds bounds) {
    public static final String FILE = "MANIFEST";
    public static final int FORMAT = 2;
    public static final long MAGIC = 0x46494E414D58504DL; // "MPXMANIF" in the file

    public Manifest {
        segments = List.copyOf(segments);
        trims = Collections.unmodifiableSortedMap(new TreeMap<>(trims));
    }

    /** Creates a manifest without bounds. */
    public Manifest(
            long sequence,
            long storageId,
            long bootCount,
            long durable,
            List<Long> segments,
            long start,
            SortedMap<Integer, TrimPoint> trims) {
        this(sequence, storageId, bootCount, durable, segments, start, trims, null);
    }

    /** {@return the manifest of a new directory that has never been opened} */
    public static Manifest first(long storageId, long segment) {
        return new Manifest(1, storageId, 0, 0, List.of(segment), 0, new TreeMap<>());
    }

    public Manifest booted(long count) {
        return new Manifest(sequence + 1, storageId, count, durable, segments, start, trims, bounds);
    }

    public Manifest bounded(JournalBounds known) {
        return new Manifest(sequence, storageId, bootCount, durable, segments, start, trims, known);
    }

    /** {@return whether the journal is known to end at the mark, because its writer stopped in an orderly way} */
    public boolean isFinal() {
        return bounds != null && bounds.lastBatch() > 0;
    }

    /** {@return whether the bounds cover the whole segment with this index} */
    public boolean covers(int segment) {
        return bounds != null && (segment < segments.size() - 1 || isFinal());
    }

    public Manifest durableTo(long position) {
        return new Manifest(sequence + 1, storageId, bootCount, position, segments, start, trims);
    }

    public Manifest with(long segment, long durableNow) {
        List<Long> more = new ArrayList<>(segments);
        more.add(segment);
        return new Manifest(sequence + 1, storageId, bootCount, durableNow, more, start, trims);
    }

    /** {@return a copy of this manifest without its oldest segments} */
    public Manifest without(int oldest, long startNow, Map<Integer, TrimPoint> trimsNow, long durableNow) {
        List<Long> left = segments.subList(oldest, segments.size());
        return new Manifest(sequence + 1, storageId, bootCount, durableNow, left, startNow, new TreeMap<>(trimsNow));
    }

    public TrimPoint trim(int group) {
        return trims.getOrDefault(group, TrimPoint.NONE);
    }

    /** {@return the names of the segments, in order} */
    public Set<String> names() {
        Set<String> names = new LinkedHashSet<>();
        segments.forEach(segment -> names.add(Segment.name(segment)));
        return names;
    }

    public ByteBuffer encode() {
        ByteBuffer payload = ByteBuffer.allocate(
                        48 + 8 * segments.size() + 20 * trims.size() + (bounds == null ? 0 : bounds.bytes()))
                .order(ByteOrder.LITTLE_ENDIAN);
        payload.putLong(sequence).putLong(storageId).putLong(bootCount).putLong(durable);
        payload.putInt(segments.size());
        for (long segment : segments) {
            payload.putLong(segment);
        }
        payload.putLong(start).putInt(trims.size());
        trims.forEach(
                (group, point) -> payload.putInt(group).putLong(point.upTo()).putLong(point.restatedFrom()));
        if (bounds != null) {
            bounds.write(payload);
        }
        return payload.flip();
    }

    /**
     * Decodes the format of {@link #encode}.
     *
     * @throws StorageException if the content is malformed despite a valid checksum
     */
    public static Manifest decode(RedundantFile.Content content) throws StorageException {
        try {
            return read(content.payload(), content.format());
        } catch (BufferUnderflowException e) {
            throw StorageErrors.damaged(content.path(), "it cannot be understood: it ends too early");
        }
    }

    private static Manifest read(ByteBuffer payload, int format) {
        long sequence = payload.getLong();
        long storageId = payload.getLong();
        long bootCount = payload.getLong();
        long durable = payload.getLong();
        int count = payload.getInt();
        if (count < 1) {
            throw new BufferUnderflowException(); // There is always a segment to write to.
        }
        List<Long> segments = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            segments.add(payload.getLong());
        }
        long start = 0;
        SortedMap<Integer, TrimPoint> trims = new TreeMap<>();
        if (format > 1) {
            start = payload.getLong();
            int trimmed = payload.getInt();
            for (int i = 0; i < trimmed; i++) {
                trims.put(payload.getInt(), new TrimPoint(payload.getLong(), payload.getLong()));
            }
        }
        JournalBounds bounds = format > 1 && payload.hasRemaining() ? JournalBounds.read(payload, count) : null;
        return new Manifest(sequence, storageId, bootCount, durable, segments, start, trims, bounds);
    }
}
