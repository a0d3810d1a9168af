package dev.multipaxos.runtime.snapshot;

import dev.multipaxos.spi.SnapshotStore;

/**
 * The snapshots of one of a host's groups. Small ones are records of the journal, and become durable with its next
 * force: later than {@link SnapshotStore.Writer#commit} returns.
 */
public interface HostedSnapshots extends SnapshotStore {

    /** A snapshot of no more bytes is small. */
    int SMALL_BYTES_MAX = 64 << 10;

    /** Runs something, on any thread, once all snapshots are durable that were committed before. */
    void whenDurable(Runnable then);

    /** {@return what lets through the snapshots that all groups of the host send} */
    Throttle throttle();

    /** Does the same for any store; in that of a single node all is durable that was committed. */
    static void whenDurableIn(SnapshotStore store, Runnable then) {
        if (store instanceof HostedSnapshots hosted) {
            hosted.whenDurable(then);
        } else {
            then.run();
        }
    }
}
