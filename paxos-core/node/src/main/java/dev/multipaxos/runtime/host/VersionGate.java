package dev.multipaxos.runtime.host;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Keeps a host that starts with a new version of the application to itself, until its groups have replayed their logs.
 * Once it connects or proposes, the cluster version can rise, and the previous build could then no longer start if a
 * replay differs (decision 118). Owned by the loop.
 */
final class VersionGate {
    private final Set<HostedGroup<?, ?, ?>> replaying = new HashSet<>();
    private final List<Runnable> waiting = new ArrayList<>();

    /** Closes the gate until these groups are open or have stopped. Must be called before the loop runs. */
    void await(Collection<HostedGroup<?, ?, ?>> groups) {
        replaying.addAll(groups);
    }

    boolean isClosed() {
        return !replaying.isEmpty();
    }

    /** Runs an action now, or when the gate opens. */
    void whenOpen(Runnable action) {
        if (isClosed()) {
            waiting.add(action);
        } else {
            action.run();
        }
    }

    /** Handles a group that is open or has stopped. */
    void onReplayed(HostedGroup<?, ?, ?> group) {
        if (replaying.remove(group) && replaying.isEmpty()) {
            waiting.forEach(Runnable::run);
            waiting.clear();
        }
    }
}
