package dev.multipaxos;

import java.util.Objects;

/**
 * A condition that slows a member down, as one node sees it. {@link NodeStatus.Peers#slowdowns} lists the current ones,
 * and {@link NodeStatus#health} adds advice. Members that are all equally slow, or equally far apart, have no slowdown.
 *
 * @param member the id of the member or host that is affected, which may be the reporting node itself; for a link, the
 *     member at the other end
 * @param cause the kind of condition
 * @param detail a human-readable description with the measurements; its wording may change
 */
public record Slowdown(int member, Cause cause, String detail) {

    /** The kind of a slowdown. Later versions may add constants. */
    public enum Cause {
        /** The member's state machine is stuck, in a command, a query or a snapshot, while another member is ahead. */
        APPLY_HANGS,
        /** The member's state machine takes several times as long per command as another member's. */
        APPLY_SLOW,
        /** A write to the member's disk has stalled. */
        DISK_HANGS,
        /** The member's disk takes several times as long per write as another member's. */
        DISK_SLOW,
        /** The member is many seconds behind, and none of the other causes explains it. */
        LAGS,
        /**
         * The round trip to the member is much longer than usual, because of the link or a lack of CPU at its ends. Or
         * the member's links keep stalling, as they do if it loses packets.
         */
        LINK_SLOW,
        /** The connection to the member is open, but the member does not respond on it. */
        LINK_SILENT,
        /** The member leads, although another member of at least the same priority is much closer to a quorum. */
        LEADER_DISTANT,
        /** The member has recently rejected requests with {@link PaxosException.Overloaded}. */
        OVERLOADED
    }

    /** Checks that no component is null. */
    public Slowdown {
        Objects.requireNonNull(cause, "cause");
        Objects.requireNonNull(detail, "detail");
    }
}
