package dev.multipaxos.runtime.replication.peer;

import dev.multipaxos.wire.FeatureLevels;
import dev.multipaxos.wire.stored.PeerStorageRecord;
import dev.multipaxos.wire.stored.RestartPoint;
import org.jspecify.annotations.Nullable;

/**
 * The identity and observed progress of a peer's storage. The boot count rises each time the peer starts, and the
 * durable position of the peer's journal never decreases. Therefore, if the peer starts with a lower boot count or
 * position than this node has observed, the peer has lost data that it acknowledged. Thread-safe.
 */
final class KnownStorage {

    /**
     * The number of bytes by which a peer's journal must grow before this node persists the peer's position again. If
     * this node restarts, it forgets the progress that it has not persisted.
     */
    static final long NOTED_EVERY_BYTES = 1 << 20;

    private final long cluster;
    private final int node;
    private final long storageId;

    // The following fields are guarded by this.
    private boolean durable; // Whether the peer's storage id is recorded on this node's disk.
    private long bootCount; // The boot count of the peer's latest run that this node has observed.
    private long incarnationId; // The id of that run, or 0 if unknown.
    // The random id of that run's RestartPoint; 0 if unknown.
    private long restartToken;
    private FeatureLevels levels = FeatureLevels.NONE; // The levels last announced in that run.
    private boolean hasAnnounced; // Whether the peer has connected since this node started.
    private long instanceId; // The instance id from the last handshake in that run.
    private long position; // The highest position observed in any run.
    // The highest position observed before the latest run. That run cannot start at a lower position.
    private long positionBefore;
    // Whether recordToPersist has returned a record.
    private boolean noted;
    private long notedBootCount;
    private long notedPosition;

    KnownStorage(long cluster, int node, long storageId) {
        this.cluster = cluster;
        this.node = node;
        this.storageId = storageId;
    }

    long storageId() {
        return storageId;
    }

    synchronized boolean isDurable() {
        return durable;
    }

    /** Notes that the record of the peer's storage is durable on this node's disk. */
    synchronized void noted(PeerStorageRecord peerStorageRecord) {
        durable = true;
        noted = true;
        notedBootCount = Math.max(notedBootCount, peerStorageRecord.bootCount());
        notedPosition = Math.max(notedPosition, peerStorageRecord.position());
        if (peerStorageRecord.bootCount() > bootCount) {
            bootCount = peerStorageRecord.bootCount();
            restartToken = peerStorageRecord.restartToken();
        }
        position = Math.max(position, peerStorageRecord.position());
    }

    /**
     * Checks the state announced in a handshake against earlier runs of the storage. Positions within one run are not
     * compared, because a run has several connections and a handshake on one connection may be older than messages that
     * were already received on another connection.
     *
     * @param itsBootCount the boot count
     * @param id a number unique to the run, or 0; two runs with equal boot counts and different ids reveal a copied
     *     storage
     * @param at the durable position
     * @param point the state that the peer's storage had when the peer first restarted after its last contact with
     *     another node; null if the peer has sent none
     * @return null if the state is plausible, otherwise the observation that contradicts it
     */
    synchronized @Nullable String problem(long itsBootCount, long id, long at, @Nullable RestartPoint point) {
        if (itsBootCount < bootCount) {
            return "its boot count " + bootCount + ", but its boot count is now " + itsBootCount;
        }
        if (itsBootCount == bootCount && incarnationId != 0 && id != 0 && id != incarnationId) {
            return "a different run with boot count " + itsBootCount;
        }
        long least = itsBootCount == bootCount ? positionBefore : position;
        if (at < least) {
            return "position " + least + " of its journal, which now ends at " + at;
        }
        if (itsBootCount > bootCount) {
            String problem = point == null ? null : problem(point);
            if (problem != null) {
                return problem;
            }
            restartToken = point == null ? 0 : point.token();
            bootCount = itsBootCount;
            positionBefore = position;
            incarnationId = id;
        }
        if (incarnationId == 0) {
            incarnationId = id;
        }
        position = Math.max(position, at);
        return null;
    }

    /**
     * Checks the peer's {@link RestartPoint}. The peer sets a new restart point at its first start after it has had
     * contact with another node. Any run that this node has observed had such contact. If the restart point has
     * changed, the new point must therefore be later than every run that this node has observed.
     */
    private @Nullable String problem(RestartPoint point) {
        if (point.token() == restartToken) {
            return null;
        } else if (point.bootCount() <= bootCount) {
            return restartToken == 0
                    ? null
                    : "a different run with boot count " + bootCount
                            + "; the copy has had no contact with another node since boot count "
                            + (point.bootCount() - 1);
        }
        return point.position() < position
                ? "position " + position + " of its journal, which ended at " + point.position()
                        + " before its last restarts"
                : null;
    }

    /** Records the levels and instance id announced in a run that passed {@link #problem}. */
    synchronized void canRead(long itsBootCount, FeatureLevels announced, long itsInstanceId) {
        if (itsBootCount == bootCount) { // Otherwise the peer has restarted since.
            levels = announced;
            hasAnnounced = true;
            instanceId = itsInstanceId;
        }
    }

    /**
     * {@return the levels that the peer last announced; {@link FeatureLevels#NONE} if it has not connected since this
     * node started}
     */
    synchronized FeatureLevels levels() {
        return levels;
    }

    synchronized boolean hasAnnounced() {
        return hasAnnounced;
    }

    /** {@return the instance id from the peer's last handshake} */
    synchronized long instanceId() {
        return instanceId;
    }

    /** Records the journal position from a message of the peer. */
    synchronized void seen(long at) {
        position = Math.max(position, at);
    }

    /** {@return the record to persist now; null if too little has changed} */
    synchronized @Nullable PeerStorageRecord recordToPersist() {
        if (noted && bootCount == notedBootCount && position - notedPosition < NOTED_EVERY_BYTES) {
            return null;
        }
        noted = true;
        notedBootCount = bootCount;
        notedPosition = position;
        return peerStorageRecord();
    }

    /** {@return the record of the currently known state} */
    synchronized PeerStorageRecord peerStorageRecord() {
        return new PeerStorageRecord(node, storageId, bootCount, position, cluster, restartToken, null);
    }
}
