package dev.multipaxos.testkit;

import dev.multipaxos.NodeListener;
import dev.multipaxos.Retention;
import dev.multipaxos.spi.SnapshotStore;
import java.io.IOException;
import java.util.Queue;

/** Settings and helpers for tests of snapshots. */
final class SnapshotSupport {

    /** Takes a snapshot after every few commands, and immediately trims the log up to that snapshot. */
    static final Retention SMALL =
            Retention.defaults().withSnapshotEveryBytes(2_000).withKeepBytes(0).withUnverifiedSnapshotLogBytes(0);

    /** Takes a snapshot only on request, and immediately trims the log up to that snapshot. */
    static final Retention ON_DEMAND = SMALL.withSnapshotEveryBytes(0);

    private SnapshotSupport() {}

    /** {@return a listener that adds the slot of each new snapshot to the queue} */
    static NodeListener recordSnapshots(Queue<Long> slots) {
        return new NodeListener() {
            @Override
            public void snapshotTaken(long slot, long bytes) {
                slots.add(slot);
            }
        };
    }

    /** Writes a snapshot directly to a disk. */
    static void store(MemoryStorage disk, long slot, byte[] content) {
        try (SnapshotStore.Writer writer = disk.snapshots().create(1, slot)) {
            writer.write(content, 0, content.length);
            writer.commit();
        } catch (IOException e) {
            throw new IllegalStateException(e);
        }
    }
}
