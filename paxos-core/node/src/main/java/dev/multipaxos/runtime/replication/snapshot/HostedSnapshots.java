package dev.multipaxos.runtime.replication.snapshot;

import dev.multipaxos.Retention;
import dev.multipaxos.runtime.state.checkpoint.DirectoryStore;
import dev.multipaxos.spi.SnapshotStore;

/**
 * The snapshot store of a hosted group. Small snapshots are journal records. They become durable with the next journal
 * fsync, after {@link SnapshotStore.Writer#commit} has returned.
 */
public interface HostedSnapshots extends SnapshotStore {

    /** The maximum size of a small snapshot. */
    int SMALL_BYTES_MAX = 64 << 10;

    /** Runs an action, on any thread, once all previously committed snapshots are durable. */
    void whenDurable(Runnable then);

    /**
     * Declares that the group saves directories. The host cannot try such a save on a second state machine, so the
     * store keeps unverified snapshots and their fallback, like that of a node. Must be called before any other method.
     */
    void keepFallbacks();

    /** {@return the rate limiter shared by the snapshot transfers of all groups on the host} */
    Throttle throttle();

    /** {@return the leases of backups, which all groups on the host share} */
    BackupLeases leases();

    /** {@return the retention settings of the host} */
    Retention retention();

    /**
     * Works like {@link #whenDurable}, but accepts any snapshot store. In the store of a standalone node, committed
     * snapshots are already durable, so the action runs immediately.
     */
    static void whenDurableIn(SnapshotStore store, Runnable then) {
        if (store instanceof HostedSnapshots hosted) {
            hosted.whenDurable(then);
        } else {
            then.run();
        }
    }

    /** {@return whether a store belongs to a hosted group} */
    static boolean isHosted(SnapshotStore store) {
        return (store instanceof DirectoryStore directories ? directories.files() : store) instanceof HostedSnapshots;
    }
}
