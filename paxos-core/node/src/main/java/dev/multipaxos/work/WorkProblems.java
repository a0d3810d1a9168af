package dev.multipaxos.work;

import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The current problems of the background work of one node or host, for its health. Thread-safe. */
public final class WorkProblems {
    private static final int SHOWN_MAX = 5;

    private record Problem(Supervisor owner, String text) {}

    private final Map<Object, Problem> problems = new LinkedHashMap<>(); // guarded by this

    synchronized void put(Object work, Supervisor owner, String text) {
        problems.put(work, new Problem(owner, text));
    }

    /** Removes a problem, unless another registration of the same work has reported it. */
    synchronized void remove(Object work, Supervisor owner) {
        problems.computeIfPresent(work, (same, problem) -> problem.owner().equals(owner) ? null : problem);
    }

    /** Removes the problem of an earlier registration, because the work was registered again. */
    synchronized void forget(Object work) {
        problems.remove(work);
    }

    /** {@return the oldest problems, and the number of the others} */
    public synchronized List<String> describe() {
        if (problems.isEmpty()) {
            return List.of();
        }
        List<String> texts = new ArrayList<>();
        problems.values().stream().limit(SHOWN_MAX).forEach(problem -> texts.add(problem.text()));
        if (problems.size() > SHOWN_MAX) {
            texts.add((problems.size() - SHOWN_MAX) + " more registrations of background work have problems");
        }
        return Collections.unmodifiableList(texts);
    }
}
