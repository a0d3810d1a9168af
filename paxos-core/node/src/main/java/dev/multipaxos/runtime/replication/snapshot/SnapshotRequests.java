package dev.multipaxos.runtime.replication.snapshot;

import dev.multipaxos.runtime.base.loop.StopReason;
import dev.multipaxos.runtime.state.execution.Applier;
import dev.multipaxos.spi.EncryptionStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Serves the calls that ask for a snapshot, also in order to finish a key rotation. Owned by the event loop. */
public final class SnapshotRequests {

    /** A call that waits for a snapshot. */
    public interface Request {

        /**
         * {@return whether to delete the part of the log that is encrypted with old keys} Normally that part is kept
         * until one restore from a snapshot has succeeded, in case the state machine cannot read its own snapshots. If
         * this method returns true, the part is deleted even before then.
         */
        boolean finishesKeyRotation();

        /** Completes the call with the slot of the snapshot. */
        void succeed(Long slot);

        /** Fails the call because the snapshot of a slot has failed. */
        void fail(long slot, Throwable why);

        void fail(Throwable cause);
    }

    private static final String WITNESS =
            "this node is a witness, which only keeps the snapshots of other members: take the snapshot on one of them";
    private static final String OLD_KEYS_STAY = "the part of the log that is encrypted with the old keys cannot be"
            + " deleted, because `restore` has failed or has not read all of a snapshot. Correct `writeTo` or"
            + " `restore`, and restart the node";

    private final Snapshots snapshots;
    private final Applier apply;
    private final JournalTrim trim;
    private final SnapshotVerification verification;
    private final List<Request> waiting = new ArrayList<>(); // Calls that wait for the next snapshot to begin.
    private final List<Request> served = new ArrayList<>(); // Calls that wait for the snapshot in progress.
    private Supplier<EncryptionStatus> encryption = () -> EncryptionStatus.NONE;

    SnapshotRequests(Snapshots snapshots, Applier apply, JournalTrim trim, SnapshotVerification verification) {
        this.snapshots = snapshots;
        this.apply = apply;
        this.trim = trim;
        this.verification = verification;
    }

    /** Sets the source that reports whether any files still use old keys. Called before the event loop starts. */
    public void watchKeys(Supplier<EncryptionStatus> status) {
        encryption = status;
    }

    /**
     * Handles the application's request for a snapshot. The requested snapshot must cover all commands executed so far,
     * so a snapshot that is already in progress does not satisfy the request.
     */
    public void add(Request call) {
        if (apply.isWitness() && call.finishesKeyRotation()) {
            retireOldKeysAsWitness(call);
        } else if (apply.isWitness()) {
            refuse(call, WITNESS);
        } else if (snapshots.repair().isRebuilding()) {
            refuse(call, snapshots.repair().refusal());
        } else if (!retireOldKeys(call.finishesKeyRotation()) && call.finishesKeyRotation()) {
            refuse(call, OLD_KEYS_STAY);
        } else {
            waiting.add(call);
            snapshots.onRequested();
        }
    }

    private void refuse(Request call, String why) {
        call.fail(apply.executedUpTo(), new IllegalStateException(why));
    }

    /**
     * Lets the next snapshot replace every part of the journal that is unencrypted or uses an old key. After that
     * replacement, the node cannot fall back on the log if {@code restore} fails. By default, these parts are therefore
     * replaced only after {@code restore} has worked once.
     *
     * @param evenIfUnverified whether to replace these parts even if no snapshot has been restored yet
     * @return false if such a part of the journal has to stay
     */
    private boolean retireOldKeys(boolean evenIfUnverified) {
        EncryptionStatus status = encryption.get();
        if (status.unencryptedFiles() <= 0 && status.oldKeyFiles() <= 0) { // The numbers are negative if unknown.
            return true;
        }
        if (!snapshots.isPartial() && (evenIfUnverified || verification.isVerified())) {
            verification.end("a key rotation is being finished");
        }
        if (!verification.isOn()) {
            trim.roll();
        }
        return !verification.isOn();
    }

    /**
     * A witness takes no snapshots. Instead, it trims its journal up to the snapshot that it has received from another
     * member, and asks the leader for a newer snapshot.
     */
    private void retireOldKeysAsWitness(Request call) {
        trim.roll();
        trim.trim();
        snapshots.awaitNewer();
        call.succeed(snapshots.view().slot());
    }

    boolean hasWaiting() {
        return !waiting.isEmpty();
    }

    boolean isServing() {
        return !served.isEmpty();
    }

    void onBegin() {
        served.addAll(waiting);
        waiting.clear();
    }

    /** Completes the calls of the snapshot that has ended. */
    void end(Consumer<Request> outcome) {
        served.forEach(outcome);
        served.clear();
    }

    /** Fails all calls because the node is stopping. */
    public void failAll(StopReason stopReason) {
        onBegin();
        end(call -> call.fail(stopReason.exception(false)));
    }
}
