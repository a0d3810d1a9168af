package dev.multipaxos.ranges.machine;

import dev.multipaxos.ranges.proto.RangesProto.BlockReference;
import dev.multipaxos.ranges.proto.RangesProto.StoredBlock;
import java.util.Collection;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/** An expiry queue that writes its entries to a store in sorted blocks, and reads a block back when it is due. */
final class StoredExpiryQueue extends ExpiryQueue {

    private static final int BLOCK_BYTES = 64 << 10;

    private final Rows rows;
    private final Queue<BlockReference> blocks =
            new PriorityQueue<>(Comparator.comparingLong(BlockReference::getLowest));

    StoredExpiryQueue(Rows rows, List<BlockReference> stored) {
        this.rows = rows;
        blocks.addAll(stored);
    }

    @Override
    @Nullable
    VersionId peek(long upTo) {
        VersionId first = super.peek(upTo);
        while (!blocks.isEmpty() && blocks.element().getLowest() <= (first == null ? upTo : first.timestamp())) {
            long id = blocks.remove().getId();
            rows.getBlock(id).forEach(entry -> add(new VersionId(entry.getTimestamp(), entry.getKey())));
            rows.putBlock(id, null);
            first = super.peek(upTo);
        }
        return first;
    }

    @Override
    boolean isEmpty() {
        return super.isEmpty() && blocks.isEmpty();
    }

    /**
     * Moves all entries from memory to the pending batch of writes to the store. The caller must write the batch before
     * it uses this queue again.
     *
     * @return the blocks of the queue
     */
    Collection<BlockReference> save() {
        for (Iterator<VersionId> entries = drain().iterator(); entries.hasNext(); ) {
            StoredBlock.Builder block = StoredBlock.newBuilder();
            for (int bytes = 0; bytes < BLOCK_BYTES && entries.hasNext(); ) {
                VersionId entry = entries.next();
                block.addVersions(Versions.version(entry.key(), entry.timestamp(), null));
                bytes += entry.bytes();
            }
            long id = rows.newBlockId();
            rows.putBlock(id, block.build());
            blocks.add(BlockReference.newBuilder()
                    .setId(id)
                    .setLowest(block.getVersions(0).getTimestamp())
                    .build());
        }
        return blocks;
    }
}
