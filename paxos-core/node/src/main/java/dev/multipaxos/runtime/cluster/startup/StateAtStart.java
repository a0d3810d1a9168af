package dev.multipaxos.runtime.cluster.startup;

import dev.multipaxos.runtime.replication.snapshot.Snapshots;

/**
 * The position of the state machine before the journal is replayed ({@link StateRestorer}).
 *
 * @param slot the last slot whose effects the state machine holds
 * @param snapshot the restored snapshot, or {@link Snapshots.View#NONE}
 */
record StateAtStart(long slot, Snapshots.View snapshot) {}
