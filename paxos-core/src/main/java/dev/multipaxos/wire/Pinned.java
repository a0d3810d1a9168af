package dev.multipaxos.wire;

import org.jspecify.annotations.Nullable;

/**
 * A record of the runtime: this member has met another one, and from now on believes it only with the storage that it had
 * then. A member that comes back with an empty disk has forgotten its votes and must not pass for the one that gave them.
 *
 * <p>Written again now and then with what was seen of that storage since, so that an old copy of it is known for one. Of several
 * records the highest numbers count.
 *
 * @param node the other member
 * @param storageId its storage, not 0
 * @param bootCount the latest life of it that was seen; 0 if an earlier version wrote this
 * @param position the highest durable journal position of it that was seen; 0 if an earlier version wrote this
 * @param cluster the cluster as whose member it was met; 0 if an earlier version wrote this, which knew only one
 * @param restartToken the token of the peer's {@link RestartPoint} at that boot count; 0 if it is not known
 * @param ownRestartPoint the restart point of this storage itself; null in a record that was written on contact
 */
public record Pinned(
        int node,
        long storageId,
        long bootCount,
        long position,
        long cluster,
        long restartToken,
        @Nullable RestartPoint ownRestartPoint)
        implements RuntimeRecord {

    /** Creates a record without restart points. */
    public Pinned(int node, long storageId, long bootCount, long position, long cluster) {
        this(node, storageId, bootCount, position, cluster, 0, null);
    }

    /** {@return the same record, carrying the given restart point of this storage, or none} */
    public Pinned carrying(@Nullable RestartPoint own) {
        return new Pinned(node, storageId, bootCount, position, cluster, restartToken, own);
    }

    /**
     * Says this of the only cluster that the storage was ever founded as.
     *
     * @param node the other member
     * @param storageId its storage, not 0
     * @param bootCount the latest life of it that was seen
     * @param position the highest durable journal position of it that was seen
     */
    public Pinned(int node, long storageId, long bootCount, long position) {
        this(node, storageId, bootCount, position, 0);
    }

    /**
     * Says the same of a given cluster.
     *
     * @param id the cluster
     * @return the record
     */
    public Pinned in(long id) {
        return new Pinned(node, storageId, bootCount, position, id, restartToken, ownRestartPoint);
    }

    /**
     * Says no less than another record of the same storage: an earlier version, run in between, may have said more before
     * it was said again.
     *
     * @param other the other; null or of another storage if there is none
     * @return the record with the highest numbers of both
     */
    public Pinned atLeast(@Nullable Pinned other) {
        return other == null || other.storageId() != storageId
                ? this
                : new Pinned(
                        node,
                        storageId,
                        Math.max(bootCount, other.bootCount()),
                        Math.max(position, other.position()),
                        cluster,
                        other.bootCount() > bootCount ? other.restartToken() : restartToken,
                        ownRestartPoint);
    }
}
