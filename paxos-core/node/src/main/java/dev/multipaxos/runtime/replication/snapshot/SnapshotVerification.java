package dev.multipaxos.runtime.replication.snapshot;

import dev.multipaxos.Retention;
import dev.multipaxos.runtime.base.loop.NodeLog;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.util.OneLineLog;
import org.jspecify.annotations.Nullable;

/**
 * Protects against a state machine whose {@code restore} cannot read what its {@code writeTo} writes. For some time
 * after a start, called the verification period, new snapshots count as unverified. An unverified snapshot does not
 * replace the log until it is promoted to a verified snapshot. During the period, the latest verified snapshot and the
 * log after it are therefore kept too. The next start can fall back on them if {@code restore} cannot read the
 * unverified snapshot.
 *
 * <p>If the node has restored a complete snapshot at startup, the application's code is probably correct. In that case
 * the period is shorter: it ends once the log has grown beyond the size that {@link Retention} allows even without
 * verification. When the period ends, the newest snapshot is promoted without having been restored. Later snapshots are
 * no less reliable than that one, so no new period begins until the node restarts. Owned by the event loop.
 */
final class SnapshotVerification {
    private static final OneLineLog LOG = NodeLog.of(SnapshotVerification.class);

    private final int self;
    private final Retention retention;
    private boolean isOn;
    // Whether an earlier start failed to restore a snapshot, and no restore has succeeded since.
    private boolean failed;
    private boolean warned; // Whether the warning about that failure was logged.
    private boolean verified; // Whether the state machine was restored from a snapshot and read all of it.
    private long startPosition; // The journal after this position is needed if the unverified snapshot fails.
    private SnapshotStore.@Nullable Id snapshot; // The newest unverified snapshot.

    /**
     * Creates an instance.
     *
     * @param self this node's id
     * @param retention limits how much of the log is retained
     * @param isOn false if there is no state to fall back on
     * @param verified whether a snapshot has been restored, and no snapshot has been discarded since then
     * @param failed whether {@code restore} failed on a snapshot, and no snapshot has been restored since then
     * @param position the position after which the journal is needed if an unverified snapshot fails
     */
    SnapshotVerification(int self, Retention retention, boolean isOn, boolean verified, boolean failed, long position) {
        this.self = self;
        this.retention = retention;
        this.isOn = isOn && retention.unverifiedSnapshotLogBytes() > 0;
        this.verified = verified;
        this.failed = failed;
        this.startPosition = position;
    }

    boolean isOn() {
        return isOn;
    }

    /** {@return whether the whole log is kept, because {@code restore} is known to fail} */
    boolean keepsWholeLog() {
        return isOn && failed;
    }

    /** Records a new unverified snapshot. */
    void begin(SnapshotStore.Id id) {
        snapshot = id;
    }

    /** {@return whether the snapshot of this slot waits for its promotion} */
    boolean isUnverified(long slot) {
        return snapshot != null && snapshot.slot() == slot;
    }

    /** {@return the unverified snapshot that must now be promoted; null if there is none} It is returned only once. */
    SnapshotStore.@Nullable Id takeSnapshotToPromote() {
        SnapshotStore.Id over = isOn ? null : snapshot;
        snapshot = over == null ? snapshot : null;
        return over;
    }

    /**
     * Records that the state machine was restored from a member's snapshot, which needs no further verification.
     *
     * @param whole whether the state machine read all of the snapshot
     * @param position the end of the journal
     */
    void restored(boolean whole, long position) {
        snapshot = null;
        verified = whole;
        failed &= !whole;
        startPosition = position;
    }

    /**
     * Records that the state machine's own store covers the journal up to this position, so that part is not needed.
     */
    void stored(long position) {
        startPosition = position;
    }

    /** Records that the snapshots up to a slot were deleted, so that none of them is promoted. */
    void deleted(long upTo) {
        snapshot = snapshot != null && snapshot.slot() <= upTo ? null : snapshot;
    }

    /**
     * Ends the verification period because the journal or a required snapshot is damaged, or because a member needs a
     * snapshot instead of the log.
     */
    void end() {
        isOn = false;
    }

    /** {@return whether {@code restore} has read a complete snapshot since this node started} */
    boolean isVerified() {
        return verified;
    }

    /** Ends the verification period if the journal has grown too much since the latest verified snapshot. */
    void endIfLong(long position) {
        long usual = retention.snapshotEveryBytes() + retention.keepBytes();
        long most = verified ? usual : usual + retention.unverifiedSnapshotLogBytes();
        if (isOn && position - startPosition > most) {
            end("more than " + most + " bytes of log have accumulated (Retention.unverifiedSnapshotLogBytes is "
                    + retention.unverifiedSnapshotLogBytes() + ")");
        }
    }

    /**
     * Ends the verification period, unless {@code restore} is known to fail. In that case the period continues until a
     * restore succeeds. Meanwhile the disk may fill up. The node then rejects new commands, but no commands are lost.
     */
    void end(String why) {
        if (keepsWholeLog()) {
            if (!warned) {
                warned = true;
                LOG.warn(
                        "node {} keeps its whole log although {}: `restore` failed at an earlier start, or the"
                                + " replay after it differed. If you have not done so yet, correct the cause that the"
                                + " start has named. Then restart the node: as soon as it has restored a snapshot, it"
                                + " deletes the log that the snapshot covers",
                        self,
                        why);
            }
            return;
        }
        if (isOn && !verified) {
            LOG.warn(
                    "node {} now deletes the log that its snapshots cover, although no snapshot has been"
                            + " restored yet: {}. If `restore` cannot read what `writeTo` writes, that part of the"
                            + " state is lost. To find out, restart one member while the others run: if it starts,"
                            + " `restore` works",
                    self,
                    why);
        }
        isOn = false;
    }
}
