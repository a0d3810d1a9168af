package dev.multipaxos.runtime.state.metadata;

import dev.multipaxos.wire.stored.StoredMetadata;
import java.util.ArrayDeque;
import java.util.List;

/**
 * The commands that are in the log but were not executed, such as retries. The change feed needs this list, because the
 * journal alone does not show which commands were executed. Guarded by the {@link GroupMetadata} that owns it.
 */
final class SkippedCommands {
    /**
     * Skipped commands are stored as ranges of consecutive commands. This many ranges are kept even if no cursor needs
     * them.
     */
    private static final int UNNEEDED_MAX = 64;

    /** The number of ranges that are kept for cursors. They must fit into the header of a snapshot. */
    private static final int RANGES_MAX = 32_768;

    private final ArrayDeque<StoredMetadata.Skipped> ranges = new ArrayDeque<>(0);
    private long completeFrom = 1;

    /** Adds a command, and forgets old ones. Cursors need the commands from the slot {@code neededFrom} on. */
    void add(long slot, int index, long neededFrom) {
        StoredMetadata.Skipped last = ranges.peekLast();
        boolean continues = last != null && last.slot() == slot && last.last() + 1 == index;
        ranges.add(
                new StoredMetadata.Skipped(slot, continues ? ranges.removeLast().first() : index, index));
        forget(neededFrom);
    }

    void forget(long neededFrom) {
        while (ranges.size() > RANGES_MAX
                || (ranges.size() > UNNEEDED_MAX && ranges.element().slot() < neededFrom)) {
            completeFrom = ranges.remove().slot() + 1;
        }
    }

    long completeFrom() {
        return completeFrom;
    }

    List<StoredMetadata.Skipped> between(long fromSlot, long toSlot) {
        return ranges.stream()
                .filter(range -> range.slot() >= fromSlot && range.slot() <= toSlot)
                .toList();
    }

    void restore(long from, List<StoredMetadata.Skipped> stored) {
        completeFrom = from;
        ranges.clear();
        ranges.addAll(stored);
    }
}
