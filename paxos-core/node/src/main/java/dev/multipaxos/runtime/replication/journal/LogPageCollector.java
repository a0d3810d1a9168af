package dev.multipaxos.runtime.replication.journal;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Record;
import dev.multipaxos.core.SlotRanges;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.peer.LogPage;
import dev.multipaxos.wire.peer.LogRequest;
import dev.multipaxos.wire.stored.RecordCodec;
import java.util.Map;
import java.util.TreeMap;

/**
 * Reads one {@link LogPage} from the journal. Unlike a read for a lagging member, this read also covers the slots
 * before an installed snapshot, so it must tell chosen values from mere votes.
 */
final class LogPageCollector implements DurableStorage.RecordVisitor {
    /** An upper bound on the encoded size of a record without its value. */
    private static final int RECORD_OVERHEAD_BYTES = 64;

    private final JournalWriter journal;
    private final long silentUpTo;
    private final Map<Long, Record> latest = new TreeMap<>();
    private SlotRanges lost;
    private long newlyLostUpTo;

    /**
     * Creates a collector.
     *
     * @param lost the slots whose records were found to be lost at startup
     * @param silentUpTo the slot up to which a snapshot may have been installed, even if the record of that is lost
     */
    LogPageCollector(JournalWriter journal, SlotRanges lost, long silentUpTo) {
        this.silentUpTo = silentUpTo;
        this.journal = journal;
        this.lost = lost;
    }

    /** {@return the highest slot with lost records that were not known at startup; 0 if the read met none} */
    long newlyLostUpTo() {
        return newlyLostUpTo;
    }

    LogPage read(DurableStorage storage, int group, LogRequest request) throws StorageException {
        long from = request.fromSlot();
        long to = from + Math.min(request.toSlot() - from, LogPage.SLOTS_MAX - 1);
        SlotRanges chosen =
                journal.chosenSlots(silentUpTo); // Taken before the read, so that the read sees their records.
        long readTo = storage.read(group, from, to, request.pageBytes(), this);
        long trimmedUpTo = journal.trimmedUpTo(); // Taken after the read, which a trim may have overtaken.
        Map<Long, Record> records = new TreeMap<>();
        long bytes = 0;
        long slot = from;
        for (; slot <= Math.max(from, Math.min(readTo, to)); slot++) {
            Record record = latest.get(slot);
            boolean mayLackVote = lost.containsAll(slot, slot) || (record == null && slot <= trimmedUpTo);
            bytes += record instanceof Record.Accepted vote
                    ? vote.value().bytes() + RECORD_OVERHEAD_BYTES
                    : record instanceof Record.Chosen choice ? choice.value().bytes() + RECORD_OVERHEAD_BYTES : 0;
            if ((mayLackVote && !(record instanceof Record.Chosen)) || (slot > from && bytes > request.pageBytes())) {
                break;
            } else if (record instanceof Record.Accepted vote && chosen.containsAll(slot, slot)) {
                records.put(slot, new Record.Chosen(slot, vote.value()));
            } else if (record != null) {
                records.put(slot, record);
            }
        }
        return new LogPage(slot - 1, records);
    }

    @Override
    public void record(int group, int kind, long slotFrom, long slotTo, Bytes body) throws WireException {
        if (!(latest.get(slotTo) instanceof Record.Chosen)) {
            latest.put(slotTo, RecordCodec.decode(kind, body));
        }
    }

    @Override
    public void damaged(int group, long slotFrom, long slotTo, long promisedRound, int promisedNode) {
        if (slotTo != 0 && !lost.containsAll(Math.max(1, slotFrom), slotTo)) {
            newlyLostUpTo = Math.max(newlyLostUpTo, slotTo);
            lost = lost.with(Math.max(1, slotFrom), slotTo);
        }
    }
}
