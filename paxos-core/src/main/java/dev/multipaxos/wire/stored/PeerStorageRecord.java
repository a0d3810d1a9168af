package dev.multipaxos.wire.stored;

import org.jspecify.annotations.Nullable;

/**
 * A runtime record that pins a peer to the storage it had at first contact; this member accepts the peer only with that
 * storage. A member that returns with an empty disk has lost its votes and must not be mistaken for the member that
 * cast them.
 *
 * <p>The record is periodically rewritten with the latest observed state of that storage, so that a stale copy can be
 * detected. Among several records, the highest numbers apply.
 *
 * @param node the peer
 * @param storageId its storage id, not 0
 * @param bootCount its highest observed boot count; 0 if an earlier version wrote the record
 * @param position its highest observed durable journal position; 0 if an earlier version wrote the record
 * @param cluster the cluster in which the peer was contacted; 0 if written by an earlier version, which knew only one
 * @param restartToken the token of the peer's {@link RestartPoint} at that boot count; 0 if it is not known
 * @param ownRestartPoint the restart point of this storage itself; null in a record that was written on contact
 */
public record PeerStorageRecord(
        int node,
        long storageId,
        long bootCount,
        long position,
        long cluster,
        long restartToken,
        @Nullable RestartPoint ownRestartPoint)
        implements RuntimeRecord {

    /** Creates a record without restart points. */
    public PeerStorageRecord(int node, long storageId, long bootCount, long position, long cluster) {
        this(node, storageId, bootCount, position, cluster, 0, null);
    }

    /** {@return the same record, carrying the given restart point of this storage, or none} */
    public PeerStorageRecord carrying(@Nullable RestartPoint own) {
        return new PeerStorageRecord(node, storageId, bootCount, position, cluster, restartToken, own);
    }

    /** Creates a record without a cluster id, for a storage that was bootstrapped for only one cluster. */
    public PeerStorageRecord(int node, long storageId, long bootCount, long position) {
        this(node, storageId, bootCount, position, 0);
    }

    /** Returns the same record for the given cluster. */
    public PeerStorageRecord in(long id) {
        return new PeerStorageRecord(node, storageId, bootCount, position, id, restartToken, ownRestartPoint);
    }

    /**
     * Merges this record with another for the same storage. An earlier version that ran in between may have recorded
     * higher numbers before this record was rewritten.
     *
     * @param other the other record; ignored if null or for a different storage
     * @return a record with the higher numbers of the two
     */
    public PeerStorageRecord atLeast(@Nullable PeerStorageRecord other) {
        return other == null || other.storageId() != storageId
                ? this
                : new PeerStorageRecord(
                        node,
                        storageId,
                        Math.max(bootCount, other.bootCount()),
                        Math.max(position, other.position()),
                        cluster,
                        other.bootCount() > bootCount ? other.restartToken() : restartToken,
                        ownRestartPoint);
    }
}
