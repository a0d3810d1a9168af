package dev.multipaxos.runtime.host.journal;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.spi.DurableStorage.RecordVisitor;
import java.io.IOException;
import java.util.ArrayList;

/**
 * The votes and choices of one group, and the damage between them, from the start of the host until the group opens.
 */
final class HeldRecords {

    private static final long OVERHEAD_BYTES = 80;

    private interface Held {
        void tell(int group, RecordVisitor visitor) throws IOException;
    }

    private record Lost(long slotFrom, long slotTo, Ballot promised) implements Held {
        @Override
        public void tell(int group, RecordVisitor visitor) throws IOException {
            visitor.damaged(group, slotFrom, slotTo, promised.round(), promised.node());
        }
    }

    private final ArrayList<Held> all = new ArrayList<>();
    private long bytes;
    private boolean isWhole = true;

    /** {@return how many more bytes are held} */
    long add(int kind, long slot, Bytes body) {
        if (!isWhole) {
            return 0;
        }
        all.add((group, visitor) -> visitor.record(group, kind, slot, slot, body));
        bytes += body.length() + OVERHEAD_BYTES;
        return body.length() + OVERHEAD_BYTES;
    }

    void addLost(long slotFrom, long slotTo, Ballot promised) {
        all.add(new Lost(slotFrom, slotTo, promised));
    }

    long bytes() {
        return bytes;
    }

    /** {@return whether all records are here; if not, only the damage is} */
    boolean isWhole() {
        return isWhole;
    }

    /** Forgets the records, and takes no more. {@return how many bytes that frees} */
    long letGo() {
        long freed = bytes;
        all.removeIf(held -> !(held instanceof Lost));
        all.trimToSize();
        bytes = 0;
        isWhole = false;
        return freed;
    }

    /** Tells all in their order, and forgets them. */
    void tell(int group, RecordVisitor visitor) throws IOException {
        for (Held held : all) {
            held.tell(group, visitor);
        }
        letGo();
    }
}
