package dev.multipaxos.wire.stored;

import org.jspecify.annotations.Nullable;

/**
 * A journal record of the storage id that a peer had at first contact. This member accepts the peer only with that
 * storage id. If a peer returns with an empty disk, it has lost its votes and must not be mistaken for the member that
 * cast those votes.
 *
 * <p>The record is periodically rewritten with the peer's latest observed boot count and journal position, so that a
 * stale copy of the peer's data directory can be detected. If there are several records for a peer, the highest boot
 * count and the highest position apply.
 *
 * @param node the peer
 * @param storageId the peer's storage id, not 0
 * @param bootCount the peer's highest observed boot count; 0 if an earlier version wrote the record
 * @param position the highest observed position up to which the peer's journal was durable; 0 if an earlier version
 *     wrote the record
 * @param cluster the cluster in which the peer was contacted; 0 if the record was written by an earlier version, which
 *     knew only one cluster
 * @param restartToken the random number in the peer's {@link RestartPoint} at that boot count; 0 if it is not known
 * @param ownRestartPoint the restart point of this member's own data directory. At startup, the member stores that
 *     point in a new copy of the record of an arbitrary peer. Null in a record that was written on contact with the
 *     peer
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

    /** {@return a copy of this record with the given value, which may be null, as this member's own restart point} */
    public PeerStorageRecord carrying(@Nullable RestartPoint own) {
        return new PeerStorageRecord(node, storageId, bootCount, position, cluster, restartToken, own);
    }

    /** Returns a copy of this record with the given cluster id. */
    public PeerStorageRecord in(long id) {
        return new PeerStorageRecord(node, storageId, bootCount, position, id, restartToken, ownRestartPoint);
    }

    /**
     * Merges this record with another record for the same storage id. The record that was written later need not have
     * the higher numbers. For example, a node writes one record and is then downgraded. The earlier library version
     * notes the peer's progress in a second record. If the node then appends the first record again, the latest record
     * has the lower numbers.
     *
     * @param other the other record; it is ignored if it is null or has a different storage id
     * @return a record with the higher of the two boot counts and the higher of the two positions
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
