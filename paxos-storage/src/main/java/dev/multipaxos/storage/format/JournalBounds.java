package dev.multipaxos.storage.format;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The part of the {@link Manifest} that limits what the journal below the manifest's mark can hold. With these limits,
 * recovery can report the loss of any range below the mark, however long it is ({@code docs/decisions/0103}).
 *
 * @param starts the journal position at which each segment of the manifest begins
 * @param groups the limits of each group that has records below the mark
 * @param lastBatch the number of the last batch if the journal ends at the mark; 0 if it may continue
 * @param lastCrc the CRC of the last record if the journal ends at the mark
 */
public record JournalBounds(List<Long> starts, SortedMap<Integer, Group> groups, long lastBatch, int lastCrc) {

    /**
     * The limits of one group's records.
     *
     * @param round the round of the highest promised ballot
     * @param node the node of that ballot
     * @param slot the highest slot; 0 if no record belongs to a slot
     * @param end a journal position that no record exceeds
     */
    public record Group(long round, int node, long slot, long end) {

        /** {@return the limits that cover both these limits and the given ones} */
        public Group and(Group other) {
            Group promise = other.round > round || (other.round == round && other.node > node) ? other : this;
            return new Group(promise.round, promise.node, Math.max(slot, other.slot), Math.max(end, other.end));
        }
    }

    public JournalBounds {
        starts = List.copyOf(starts);
        groups = Collections.unmodifiableSortedMap(new TreeMap<>(groups));
    }

    int bytes() {
        return 16 + 8 * starts.size() + 32 * groups.size();
    }

    void write(ByteBuffer payload) {
        starts.forEach(payload::putLong);
        payload.putLong(lastBatch).putInt(lastCrc).putInt(groups.size());
        groups.forEach((id, group) -> payload.putInt(id)
                .putInt(group.node)
                .putLong(group.round)
                .putLong(group.slot)
                .putLong(group.end));
    }

    static JournalBounds read(ByteBuffer payload, int segments) {
        List<Long> starts = new ArrayList<>();
        for (int i = 0; i < segments; i++) {
            starts.add(payload.getLong());
        }
        long lastBatch = payload.getLong();
        int lastCrc = payload.getInt();
        SortedMap<Integer, Group> groups = new TreeMap<>();
        for (int left = payload.getInt(); left > 0; left--) {
            int id = payload.getInt();
            int node = payload.getInt();
            groups.put(id, new Group(payload.getLong(), node, payload.getLong(), payload.getLong()));
        }
        return new JournalBounds(starts, groups, lastBatch, lastCrc);
    }
}
