package dev.multipaxos.wire.stored;

import dev.multipaxos.wire.proto.MetadataProto;
import java.util.List;
import java.util.stream.Stream;

/**
 * A consumer's named position in the change feed, which is the stream of executed commands. The members keep their
 * journals from that position on, up to a size limit.
 *
 * <p>The size of the log after the cursor is measured in steps of a sixteenth of the limit. Each time the log has grown
 * by another step, the current slot is recorded as a <i>mark</i>.
 *
 * @param name the name
 * @param id distinguishes the cursor from a deleted one with the same name
 * @param slot the slot of the first command that the consumer has not yet reported as processed
 * @param index the index of that command within its slot
 * @param retainedBytesMax the limit. If more log than this follows the cursor, the journals are no longer kept for it
 * @param marks the most recent marks that the cursor has not passed yet
 */
public record StoredCursor(String name, long id, long slot, int index, long retainedBytesMax, List<Long> marks) {
    private static final int STEPS = 16;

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

    /** {@return a copy with another mark} */
    public StoredCursor marked(long at) {
        return new StoredCursor(
                name,
                id,
                slot,
                index,
                retainedBytesMax,
                Stream.concat(marks.stream().skip(retains() ? 0 : 1), Stream.of(at))
                        .toList());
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
                        marks.stream().filter(mark -> mark >= toSlot).toList());
    }

    /** {@return a copy with another limit} The log that already exists does not count against a new limit. */
    public StoredCursor limitedTo(long bytes) {
        return bytes == retainedBytesMax ? this : new StoredCursor(name, id, slot, index, bytes, List.of());
    }

    public MetadataProto.Cursor toProto() {
        return MetadataProto.Cursor.newBuilder()
                .setName(name)
                .setId(id)
                .setSlot(slot)
                .setIndex(index)
                .setRetainedBytesMax(retainedBytesMax)
                .addAllMarks(marks)
                .build();
    }

    public static StoredCursor of(MetadataProto.Cursor proto) {
        return new StoredCursor(
                proto.getName(),
                proto.getId(),
                proto.getSlot(),
                proto.getIndex(),
                proto.getRetainedBytesMax(),
                proto.getMarksList());
    }
}
