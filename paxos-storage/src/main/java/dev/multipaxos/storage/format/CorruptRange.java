package dev.multipaxos.storage.format;

import dev.multipaxos.spi.DurableStorage.RecordVisitor;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.spi.StorageException.Code;
import dev.multipaxos.storage.io.StorageErrors;
import java.io.IOException;

/**
 * The location of durable records that are now corrupt or unreadable.
 *
 * @param path the file
 * @param offset the offset of the first affected record
 */
public record CorruptRange(String path, long offset) {

    /** Reports the possible loss to a visitor. If the visitor throws, the location is added to the exception. */
    public void reportTo(RecordVisitor visitor, int group, long slotFrom, long slotTo, long round, int node)
            throws StorageException {
        try {
            visitor.damaged(group, slotFrom, slotTo, round, node);
        } catch (StorageException e) {
            throw e.code() == Code.DAMAGED
                    ? StorageErrors.damaged(path, offset, "the record differs from what was written", e)
                    : e;
        } catch (IOException e) {
            throw StorageErrors.damaged(path, offset, "the record differs from what was written", e);
        }
    }

    /** Reports the loss of a batch to a visitor, with one report for each group in the batch's summary. */
    public void reportTo(RecordVisitor visitor, BatchSummary lost) throws StorageException {
        for (int i = 0; i < lost.count(); i++) {
            reportTo(
                    visitor,
                    lost.group(i),
                    lost.slotFrom(i),
                    lost.slotTo(i),
                    lost.promisedRound(i),
                    lost.promisedNode(i));
        }
    }
}
