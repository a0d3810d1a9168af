package dev.multipaxos.runtime.status;

import dev.multipaxos.NodeHealth.Reason;
import dev.multipaxos.NodeStatus;
import dev.multipaxos.work.CursorLimits;
import java.util.List;

/**
 * Derives the problems of background work and of the cursors of the change feed. They are all warnings, because no
 * mistake of an application takes a member out of service.
 */
final class WorkDiagnosis {
    static final String CURSOR_ADVICE = "If the cursor can still be read, start its consumer or make it faster. Delete"
            + " a cursor only if its consumer is no longer needed, or will be reloaded from the current state";

    private WorkDiagnosis() {}

    static List<Finding> ofWork(NodeStatus status) {
        return status.load().workProblems().stream()
                .map(problem -> new Finding(
                        Reason.WORK_FAILED,
                        problem,
                        "Fix the cause; the log has the details. Work that has stopped permanently runs only after it"
                                + " is registered again, for example by a restart. Close work that is no longer"
                                + " needed"))
                .toList();
    }

    static List<Finding> ofCursors(NodeStatus status) {
        return status.log().cursors().stream()
                .filter(CursorLimits::lags)
                .map(cursor -> new Finding(Reason.CURSOR_LAGGING, CursorLimits.describe(cursor), CURSOR_ADVICE))
                .toList();
    }
}
