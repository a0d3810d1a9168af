package dev.multipaxos.testkit.sim;

import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Thrown when a safety invariant is violated or the cluster makes no progress after the faults have ended. The message
 * is one line. It contains the inputs that reproduce the run, the number of the event at which the violation was
 * detected, and a description of the violation.
 */
public final class Violation extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final transient Reproduction reproduction;
    private final long event;
    private final String what;
    private final transient Scene scene;

    /**
     * The state of the run when the violation was detected.
     *
     * @param drew a description of the run's random choices
     * @param nodes the number of nodes
     * @param groups the number of groups on hosts, or 0 for standalone nodes
     * @param faults the enabled faults
     * @param strikes the number of fault injections so far, counting only faults that occur at a point in time, such as
     *     a crash
     * @param attemptedCalls the number of commands and reads that clients had submitted
     * @param trace the last steps, or null if the run was not traced
     */
    record Scene(
            String drew,
            int nodes,
            int groups,
            Set<Fault> faults,
            int strikes,
            long attemptedCalls,
            @Nullable Trace trace) {}

    Violation(Reproduction reproduction, long event, String what, Scene scene, Throwable cause) {
        super(reproduction + " event=" + event + ": " + what, cause);
        this.reproduction = reproduction;
        this.event = event;
        this.what = what;
        this.scene = scene;
    }

    /** {@return the inputs that reproduce the violation} */
    public Reproduction reproduction() {
        return reproduction;
    }

    /** {@return the seed that reproduces the violation} */
    public long seed() {
        return reproduction.seed();
    }

    /** {@return how many events had happened; on hosts, the milliseconds since the injection of faults began} */
    public long event() {
        return event;
    }

    /** {@return the description of the violation} */
    public String what() {
        return what;
    }

    /**
     * Identifies the failed check, so that violations of the same kind can be recognized.
     *
     * @return the start of the description, without its numbers
     */
    public String check() {
        int colon = what.indexOf(':');
        String head = colon < 0 ? what : what.substring(0, colon);
        // If the text before the colon contains a dot, it is an exception's class name. That name alone is not specific
        // enough, so the start of the exception's message is included.
        boolean exception = head.indexOf('.') > 0;
        return (exception ? what.split("[0-9]", 2)[0] : head).replaceAll("[0-9]+", "#");
    }

    /** {@return the last steps as one line per step, oldest first; the list is empty unless the run was traced} */
    public List<String> trace() {
        Trace trace = scene.trace();
        return trace == null ? List.of() : trace.lines();
    }

    Scene scene() {
        return scene;
    }
}
