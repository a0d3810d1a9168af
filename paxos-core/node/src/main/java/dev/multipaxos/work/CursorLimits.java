package dev.multipaxos.work;

import dev.multipaxos.CursorStatus;
import dev.multipaxos.core.RestoreGap;
import dev.multipaxos.wire.PeerText;
import java.util.Comparator;

/** Decides when a cursor of the change feed lags enough for a warning, for nodes and hosts alike. */
public final class CursorLimits {
    private static final double WARNING_SHARE = 0.75;

    /** Orders cursors by the share of their limit that they use, the largest first. */
    public static final Comparator<CursorStatus> WORST_FIRST = Comparator.comparing(CursorStatus::isOverLimit)
            .thenComparingDouble(CursorLimits::share)
            .thenComparingLong(CursorStatus::lagSlots)
            .reversed();

    private CursorLimits() {}

    private static double share(CursorStatus cursor) {
        return (double) cursor.lagBytes() / Math.max(1, cursor.retainedBytesMax());
    }

    public static boolean lags(CursorStatus cursor) {
        return cursor.isOverLimit() || share(cursor) >= WARNING_SHARE;
    }

    /** {@return whether a cursor is over its limit, and at least as far behind as a restore leaves it} */
    public static boolean isLost(boolean isOverLimit, long lagSlots) {
        return isOverLimit && lagSlots >= RestoreGap.MIN;
    }

    public static String describe(CursorStatus cursor) {
        if (isLost(cursor.isOverLimit(), cursor.lagSlots())) {
            return "cursor " + PeerText.quoted(cursor.name()) + " is older than the log, as after a restore from a"
                    + " backup, so it must be deleted and its consumer initialized again";
        }
        return "cursor " + PeerText.quoted(cursor.name()) + " is " + cursor.lagSlots() + " slots behind, and "
                + (cursor.isOverLimit()
                        ? "the log is no longer kept for it, because it is over"
                        : "uses " + cursor.lagBytes() + " bytes of")
                + " its limit of " + cursor.retainedBytesMax() + " bytes";
    }
}
