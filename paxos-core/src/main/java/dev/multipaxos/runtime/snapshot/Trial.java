package dev.multipaxos.runtime.snapshot;

import dev.multipaxos.Retention;
import dev.multipaxos.spi.SnapshotStore;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Whether new snapshots are on trial: then the newest one that counts, and the log behind it, stay beside them, and are what the next start
 * falls back on if {@code restore} cannot read the newer one. That a start has restored a whole snapshot says much for the program: then the
 * trial lasts no longer than the log would have stayed anyway. Once it is over, it is for the rest of this life: what follows is as good or
 * as bad as the snapshot that counts by then. Owned by the event loop.
 */
final class Trial {
    private static final Logger LOG = LoggerFactory.getLogger(Trial.class);

    private final int self;
    private final Retention retention;
    private boolean isOn;
    private boolean failed; // an earlier start could not restore a snapshot, and none has restored one since
    private boolean complained; // of that
    private boolean proved; // the state machine was set to a snapshot, and has wanted all of it
    private long begunPosition; // of the journal: what lies behind is needed if the snapshot on trial fails
    private SnapshotStore.@Nullable Id snapshot; // the newest on trial

    /**
     * Begins.
     *
     * @param self this node
     * @param retention how much of the log may stay
     * @param isOn false if there is nothing to fall back on
     * @param proved whether a snapshot was restored, and none was dismissed since
     * @param failed whether {@code restore} failed over one, and none was restored since
     * @param position of the journal, behind which lies what is needed if a snapshot on trial fails
     */
    Trial(int self, Retention retention, boolean isOn, boolean proved, boolean failed, long position) {
        this.self = self;
        this.retention = retention;
        this.isOn = isOn && retention.unprovedBytes() > 0;
        this.proved = proved;
        this.failed = failed;
        this.begunPosition = position;
    }

    boolean isOn() {
        return isOn;
    }

    /** A snapshot is on trial. */
    void begin(SnapshotStore.Id id) {
        snapshot = id;
    }

    /** {@return the snapshot that was on trial and is to count now, once; null if there is none} */
    SnapshotStore.@Nullable Id takeOver() {
        SnapshotStore.Id over = isOn ? null : snapshot;
        snapshot = over == null ? snapshot : null;
        return over;
    }

    /**
     * The state machine was set to a member's snapshot, which counts.
     *
     * @param whole whether it wanted all of it
     * @param position the end of the journal
     */
    void restored(boolean whole, long position) {
        snapshot = null;
        proved = whole;
        failed &= !whole;
        begunPosition = position;
    }

    /** The state machine's own store stands for the log up to this position: so much less has gathered. */
    void stored(long position) {
        begunPosition = position;
    }

    /** The log alone does not have everything, or a member needs a snapshot in its place. */
    void end() {
        isOn = false;
    }

    /** The disk has little room. */
    void endForRoom() {
        end("the disk has little room");
    }

    /** {@return whether {@code restore} has read a whole snapshot since this node started} */
    boolean isProved() {
        return proved;
    }

    /** Ends the trial, unless {@code restore} is known to fail, so that the log under old keys can be deleted. */
    void endForKeyRotation() {
        end("a key rotation is being finished");
    }

    /** Ends if too much of the journal lies behind the snapshot that counts. */
    void endIfLong(long position) {
        long usual = retention.snapshotEveryBytes() + retention.keepBytes();
        long most = proved ? usual : usual + retention.unprovedBytes();
        if (position - begunPosition > most) {
            end("more than " + most + " bytes of it have gathered (Retention.unprovedBytes is "
                    + retention.unprovedBytes() + ")");
        }
    }

    /** Where it is known that {@code restore} fails nothing but a proof ends the trial: a full disk takes no commands, but loses none. */
    private void end(String why) {
        if (isOn && failed) {
            if (!complained) {
                complained = true;
                LOG.warn(
                        "node {} keeps its whole log though {}: `restore` failed at an earlier start, and has not succeeded since. If you"
                                + " have not done so yet, correct `writeTo` or `restore`. Then start the node again: as soon as it has restored a"
                                + " snapshot it deletes the log that the snapshot stands for",
                        self,
                        why);
            }
            return;
        }
        if (isOn && !proved) {
            LOG.warn(
                    "node {} deletes the log that its snapshots stand for from now on, though none has been restored yet: {}. If"
                            + " `restore` cannot read what `writeTo` writes, that part of the state is lost. To find out, restart one member"
                            + " while the others run: if it starts, `restore` works",
                    self,
                    why);
        }
        isOn = false;
    }
}
