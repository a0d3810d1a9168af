package dev.multipaxos.runtime.replication.journal;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Record;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.wire.ResponseChecksum;
import dev.multipaxos.wire.stored.RecordCodec;
import dev.multipaxos.wire.stored.RuntimeRecord;
import org.jspecify.annotations.Nullable;

/**
 * Encodes a group's records and appends them to the storage. All of a node's journal writes pass through this class.
 * Records are not durable until the next sync. The threading rules of {@link DurableStorage#append} apply.
 */
public record RecordAppender(DurableStorage storage, int group) {

    /**
     * Appends a protocol record.
     *
     * @param promised the highest promised ballot, including any promise that this record makes
     * @throws StorageException if the write failed
     */
    public void append(Record record, Ballot promised) throws StorageException {
        append(
                RecordCodec.kind(record),
                RecordCodec.slotFrom(record),
                RecordCodec.slotTo(record),
                promised,
                RecordCodec.head(record),
                RecordCodec.body(record));
    }

    /** Appends the end of the chosen prefix, together with a checksum of responses if that is not null. */
    void append(Record.ChosenUpTo prefix, @Nullable ResponseChecksum responses, Ballot promised)
            throws StorageException {
        append(RecordCodec.kind(prefix), 0, 0, promised, RecordCodec.head(prefix, responses), Bytes.EMPTY);
    }

    /**
     * Appends a runtime record, which belongs to no slot.
     *
     * @param promised the highest promised ballot
     * @throws StorageException if the write failed
     */
    public void append(RuntimeRecord record, Ballot promised) throws StorageException {
        append(RecordCodec.kind(record), 0, 0, promised, RecordCodec.encode(record), Bytes.EMPTY);
    }

    private void append(int kind, long slotFrom, long slotTo, Ballot promised, Bytes head, Bytes body)
            throws StorageException {
        storage.append(group, kind, slotFrom, slotTo, promised.round(), promised.node(), head, body);
    }
}
