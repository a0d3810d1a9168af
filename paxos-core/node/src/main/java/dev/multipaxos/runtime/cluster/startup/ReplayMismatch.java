package dev.multipaxos.runtime.cluster.startup;

import dev.multipaxos.wire.ResponseChecksum;

/** Reports that a replay has given other responses than the member gave before. The message names the remedies. */
public final class ReplayMismatch extends IllegalStateException {
    private static final long serialVersionUID = 1;

    /** What has become of the snapshot with which the replay began. */
    enum SnapshotFate {
        KEPT,
        DISMISSED
    }

    private final long firstSlot;
    private final long lastSlot;
    private final boolean isSameBuild;
    private long snapshotSlot; // 0 if the replay began with an empty state
    private SnapshotFate fate = SnapshotFate.KEPT;

    ReplayMismatch(long firstSlot, ResponseChecksum stored, ResponseChecksum replayed) {
        this(firstSlot, stored.upTo(), stored.build() != 0 && stored.build() == replayed.build());
    }

    private ReplayMismatch(long firstSlot, long lastSlot, boolean isSameBuild) {
        this.firstSlot = firstSlot;
        this.lastSlot = lastSlot;
        this.isSameBuild = isSameBuild;
    }

    /** {@return the error of a new build that responds differently in a slot} The test kit reports it in advance. */
    public static ReplayMismatch ofOtherBuild(long slot) {
        return new ReplayMismatch(slot, slot, false);
    }

    /** Adds the snapshot with which the replay began to the message. */
    void beganWith(long slot, SnapshotFate fateOfSnapshot) {
        snapshotSlot = slot;
        fate = fateOfSnapshot;
    }

    @Override
    public String getMessage() {
        return "the replay of " + (firstSlot == lastSlot ? "slot " : "slots " + firstSlot + " to ") + lastSlot
                + " gives other responses than this member gave before, so it would change acknowledged results."
                + " Nothing was served, and nothing is lost. "
                + (isSameBuild ? snapshotAdvice() + sameBuildAdvice() : otherBuildAdvice() + snapshotAdvice())
                + "If responses contain something local, such as the clock, leave it out in"
                + " StateMachine.comparable, and raise responseFormat. To accept other results without"
                + " splitting the cluster, see docs/guide/upgrading.md#if-a-replay-differs";
    }

    private static String sameBuildAdvice() {
        return "The build is the same as before. If a setting that `apply` reads has changed, change it back, and pass"
                + " such values in commands. ";
    }

    private static String otherBuildAdvice() {
        return "The previous build can start again. If this build changes what `apply` does, or a setting that it"
                + " reads, guard the change with at.version(). If it changes only the wording or the encoding of"
                + " responses, raise responseFormat. ";
    }

    private String snapshotAdvice() {
        if (snapshotSlot == 0) {
            return "";
        }
        return "The replay began with the snapshot of slot " + snapshotSlot + ": check that `restore` sets every"
                + " field, and that `snapshot` copies every mutable object. "
                + switch (fate) {
                    case DISMISSED ->
                        "The next start skips this snapshot, and replays the log instead. The member then keeps its whole"
                                + " log, until you take a snapshot and restart it with a correct build. ";
                    case KEPT ->
                        "If the snapshot itself is wrong, keep the other members running, and replace this one with"
                                + " the corrected build. ";
                };
    }
}
