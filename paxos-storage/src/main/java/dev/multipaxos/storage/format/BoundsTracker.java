package dev.multipaxos.storage.format;

import dev.multipaxos.storage.format.JournalBounds.Group;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.TreeMap;

/**
 * Collects the {@link JournalBounds} of all batches that were replayed or written. Owned by the thread that replays or
 * writes the journal.
 */
public final class BoundsTracker {
    private final Map<Long, Long> starts = new HashMap<>();
    private final Map<Integer, Group> groups = new HashMap<>();

    public void add(SegmentHeader segment) {
        starts.put(segment.segment(), segment.logicalStart());
    }

    /** Adds a batch that ends at the given journal position. */
    public void add(BatchSummary batch, long end) {
        for (int i = 0; i < batch.count(); i++) {
            add(batch.group(i), new Group(batch.promisedRound(i), batch.promisedNode(i), batch.slotTo(i), end));
        }
    }

    public void add(int group, Group limits) {
        groups.merge(group, limits, Group::and);
    }

    public Map<Integer, Group> groups() {
        return Collections.unmodifiableMap(groups);
    }

    /** {@return the bounds for a manifest} Segments and groups that the manifest has trimmed are forgotten. */
    public JournalBounds of(Manifest manifest, long lastBatch, int lastCrc) {
        starts.keySet().retainAll(new HashSet<>(manifest.segments()));
        groups.values().removeIf(group -> group.end() <= manifest.start());
        return new JournalBounds(
                manifest.segments().stream().map(starts::get).toList(), new TreeMap<>(groups), lastBatch, lastCrc);
    }
}
