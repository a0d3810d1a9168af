package dev.multipaxos.runtime.calls;

/**
 * The state of a leader's command queue, for health and metrics.
 *
 * @param isOverloaded whether more commands keep arriving than can be served, so that the excess is refused
 * @param bottleneck what the queued commands wait for
 * @param waitNanos how long the oldest queued command has waited; 0 unless there is a backlog
 * @param refused how many calls this member has refused because of overload since it started
 * @param perSecond how many commands are applied per second; 0 unless there is a backlog
 */
public record Load(boolean isOverloaded, Bottleneck bottleneck, long waitNanos, long refused, long perSecond) {

    /** The stage that limits the rate of commands. */
    public enum Bottleneck {
        /** The leader's state machine. */
        APPLY,
        /** The disks or the links of a quorum. */
        COMMIT
    }

    /** {@return the cause of an overload, as a part of a sentence} */
    public String describe() {
        return "more commands arrive than "
                + (bottleneck == Bottleneck.APPLY ? "the state machine can apply" : "the disks and links can commit")
                + " (about " + perSecond + " per second), so the excess is refused";
    }
}
