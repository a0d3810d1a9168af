package dev.multipaxos.wire.stored;

import dev.multipaxos.wire.proto.MetadataProto;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;

/**
 * A consumer's named position in the change feed. The members keep their journals from that position on, up to a size
 * limit.
 *
 * <p>The size of the log after the cursor is measured in steps of a sixteenth of the limit. Each time the log has grown
 * by another step, the current slot is recorded as a <i>mark</i>.
 *
 * @param id distinguishes the cursor from a deleted one with the same name
 * @param slot the slot of the first command that the consumer has not yet reported as processed
 * @param index the index of that command within its slot
 * @param retainedBytesMax the limit. If more log than this follows the cursor, the journals are no longer kept for it
 * @param marks the most recent marks that the cursor has not passed yet
 * @param unmarkedBytes the amount of log since the last mark
 * @param cluster the cluster id of the group when the cursor was created, which a restore changes; 0 if it is unknown
 */
public record StoredCursor(
        String name,
        long id,
        long slot,
        int index,
        long retainedBytesMax,
        List<Long> marks,
        long unmarkedBytes,
        long cluster) {
    private static final int STEPS = 16;
    private static final int UNITS_PER_STEP = 1_024;

    /** The fractional part of the golden ratio, whose multiples are spread evenly. */
    private static final long GOLDEN = 0x9E3779B97F4A7C15L;

    /** {@return the amount of log between two marks} */
    public long stepBytes() {
        return retainedBytesMax / STEPS + 1;
    }

    /**
     * {@return whether the log after the cursor is within the limit} Sixteen marks still count as within the limit,
     * because the log between the cursor and the first mark may be less than a full step.
     */
    public boolean retains() {
        return marks.size() <= STEPS;
    }

    /**
     * {@return the cursor after a slot was added to the log} Every member must reach the same result, even if it
     * restarts, so the count must be stored whenever it changes. To spare a state machine's store a write for every
     * slot, sizes are rounded to a coarse unit, and most small slots count as nothing. The slot number decides whether
     * to round up or down, so that the errors cancel out.
     */
    public StoredCursor logged(long at, long bytes) {
        long unit = stepBytes() / UNITS_PER_STEP + 1;
        long dither = (long) (((at * GOLDEN) >>> 11) * 0x1p-53 * unit);
        // Count a little less, so that the remaining error cannot put a cursor over its limit too early.
        long counted = (bytes - bytes / 32 + dither) / unit * unit;
        if (counted == 0) {
            return this;
        }
        long unmarked = unmarkedBytes + counted;
        Stream<Long> added = Collections.nCopies((int) Math.min(unmarked / stepBytes(), STEPS + 1), at).stream();
        List<Long> all = Stream.concat(marks.stream(), added).toList();
        List<Long> recent = List.copyOf(all.subList(Math.max(0, all.size() - STEPS - 1), all.size()));
        return new StoredCursor(name, id, slot, index, retainedBytesMax, recent, unmarked % stepBytes(), cluster);
    }

    /** {@return a copy that is over its limit at least until it has been moved to the given slot} */
    public StoredCursor overLimitBefore(long firstSlot) {
        List<Long> later = marks.stream().filter(mark -> mark >= firstSlot).toList();
        List<Long> filled = Stream.concat(
                        Collections.nCopies(Math.max(0, STEPS + 1 - later.size()), firstSlot - 1).stream(),
                        later.stream())
                .toList();
        return new StoredCursor(name, id, slot, index, retainedBytesMax, filled, unmarkedBytes, cluster);
    }

    /** {@return a copy at the given position, or this cursor if it is already past that position} */
    public StoredCursor advancedTo(long toSlot, int toIndex) {
        return toSlot < slot || (toSlot == slot && toIndex <= index)
                ? this
                : new StoredCursor(
                        name,
                        id,
                        toSlot,
                        toIndex,
                        retainedBytesMax,
                        marks.stream().filter(mark -> mark >= toSlot).toList(),
                        unmarkedBytes,
                        cluster);
    }

    /** {@return a copy with another limit} The log that already exists does not count against a new limit. */
    public StoredCursor limitedTo(long bytes) {
        return bytes == retainedBytesMax ? this : new StoredCursor(name, id, slot, index, bytes, List.of(), 0, cluster);
    }

    public MetadataProto.Cursor toProto() {
        return MetadataProto.Cursor.newBuilder()
                .setName(name)
                .setId(id)
                .setSlot(slot)
                .setIndex(index)
                .setRetainedBytesMax(retainedBytesMax)
                .addAllMarks(marks)
                .setUnmarkedBytes(unmarkedBytes)
                .setCluster(cluster)
                .build();
    }

    public static StoredCursor of(MetadataProto.Cursor proto) {
        return new StoredCursor(
                proto.getName(),
                proto.getId(),
                proto.getSlot(),
                proto.getIndex(),
                proto.getRetainedBytesMax(),
                proto.getMarksList(),
                proto.getUnmarkedBytes(),
                proto.getCluster());
    }
}
