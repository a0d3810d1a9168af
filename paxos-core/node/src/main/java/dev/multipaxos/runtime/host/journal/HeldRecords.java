package dev.multipaxos.runtime.host.journal;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.SlotRanges;
import dev.multipaxos.spi.DurableStorage.RecordVisitor;
import java.io.IOException;
import java.util.ArrayList;

/**
 * Buffers the votes, chosen values and corrupt slot ranges that the host finds for one group when it reads the shared
 * journal at startup. They stay in the buffer until the group opens.
 */
final class HeldRecords {

    private static final long OVERHEAD_BYTES = 80;

    private interface Held {
        void replayTo(int group, RecordVisitor visitor) throws IOException;
    }

    private record Lost(long slotFrom, long slotTo, Ballot promised) implements Held {
        @Override
        public void replayTo(int group, RecordVisitor visitor) throws IOException {
            visitor.damaged(group, slotFrom, slotTo, promised.round(), promised.node());
        }
    }

    private final ArrayList<Held> all = new ArrayList<>();
    private SlotRanges slots = SlotRanges.EMPTY; // The slots of all added records, even of discarded ones.
    private long bytes;
    private boolean isComplete = true;

    /** {@return how many additional bytes are buffered} */
    long add(int kind, long slot, Bytes body) {
        slots = slots.with(slot, slot);
        if (!isComplete) {
            return 0;
        }
        all.add((group, visitor) -> visitor.record(group, kind, slot, slot, body));
        bytes += body.length() + OVERHEAD_BYTES;
        return body.length() + OVERHEAD_BYTES;
    }

    void addLost(long slotFrom, long slotTo, Ballot promised) {
        all.add(new Lost(slotFrom, slotTo, promised));
    }

    SlotRanges slots() {
        return slots;
    }

    long bytes() {
        return bytes;
    }

    /** {@return whether all records are buffered; if false, the buffer holds only the corrupt ranges} */
    boolean isComplete() {
        return isComplete;
    }

    /** Discards the records and stops buffering. Returns the number of bytes freed. */
    long discard() {
        long freed = bytes;
        all.removeIf(held -> !(held instanceof Lost));
        all.trimToSize();
        bytes = 0;
        isComplete = false;
        return freed;
    }

    /** Replays the buffered entries in order, then discards the records. */
    void replayTo(int group, RecordVisitor visitor) throws IOException {
        for (Held held : all) {
            held.replayTo(group, visitor);
        }
        discard();
    }
}
