package dev.multipaxos.ranges.machine;

import com.google.protobuf.ByteString;
import dev.multipaxos.DurableStateMachine;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.ranges.RangeStore;
import dev.multipaxos.ranges.proto.RangesProto.StoredRange;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * One copy of a replica's state in a store, under its own key prefix, together with its unsaved changes. The state
 * consists of the versions of the keys, and the library's own entries, such as sessions. Installing a snapshot creates
 * a new generation.
 */
final class Generation {

    final int number;
    final Rows rows;
    final StoredChains chains;
    final Versions versions;
    private final StoredExpiryQueue expiring;
    private final StoredExpiryQueue keptDeletions;
    private final Map<Bytes, DurableStateMachine.Entry> changedEntries = new LinkedHashMap<>();

    Generation(RangeStore.Reader store, int storeNumber, StoredRange head) {
        number = head.getGeneration();
        rows = new Rows(store, storeNumber, head);
        chains = new StoredChains(rows);
        expiring = new StoredExpiryQueue(rows, head.getExpiringList());
        keptDeletions = new StoredExpiryQueue(rows, head.getKeptDeletionsList());
        versions = new Versions(chains, expiring, keptDeletions, head);
    }

    void readEntries(Consumer<DurableStateMachine.Entry> entries) {
        rows.scan(Rows.ENTRY, ByteString.EMPTY, null, false)
                .forEachRemaining(row -> entries.accept(new DurableStateMachine.Entry(
                        Bytes.wrap(Rows.suffix(row).toByteArray()), row.value())));
    }

    void changeEntries(List<DurableStateMachine.Entry> entries) {
        entries.forEach(entry -> changedEntries.put(entry.key(), entry));
    }

    /**
     * Adds all changes to the pending batch of {@link #rows}.
     *
     * @return the metadata of the generation as it will be once that batch is written. The caller must add the last
     *     applied slot and the range's state
     */
    StoredRange.Builder save() {
        chains.save();
        changedEntries.forEach((key, entry) -> rows.put(Rows.ENTRY, ByteString.copyFrom(key.toArray()), entry.value()));
        changedEntries.clear();
        return StoredRange.newBuilder()
                .setGeneration(number)
                .setVersions(versions.count())
                .setBytes(versions.bytes())
                .setOverwrittenBytes(versions.hiddenBytes())
                .addAllExpiring(expiring.save())
                .addAllKeptDeletions(keptDeletions.save())
                .setLastBlock(rows.lastBlockId());
    }
}
