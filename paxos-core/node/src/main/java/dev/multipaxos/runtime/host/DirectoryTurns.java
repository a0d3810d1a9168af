package dev.multipaxos.runtime.host;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Opens one replica of a name at a time, if it saves directories. Its directory is usually named after the group, so
 * the replica before it must be closed and deleted first. Owned by the loop.
 */
final class DirectoryTurns {
    /** The replicas of each name. The first one uses the directory, and the others wait. */
    private final Map<String, List<HostedGroup<?, ?, ?>>> queues = new HashMap<>();

    /** Opens a replica now, or after {@link #onDeleted} for those before it. */
    void open(HostedGroup<?, ?, ?> group) {
        if (group.savesDirectories()) {
            List<HostedGroup<?, ?, ?>> queue =
                    queues.computeIfAbsent(group.entry().name(), _ -> new ArrayList<>(1));
            if (!queue.contains(group)) {
                queue.add(group);
            }
            if (!queue.getFirst().equals(group)) {
                return;
            }
        }
        group.open();
    }

    /** Called when the directories of a replica are deleted. */
    void onDeleted(HostedGroup<?, ?, ?> group) {
        List<HostedGroup<?, ?, ?>> queue = queues.get(group.entry().name());
        if (queue == null) {
            return;
        }
        boolean wasFirst = queue.getFirst().equals(group);
        queue.remove(group);
        if (queue.isEmpty()) {
            queues.remove(group.entry().name());
        } else if (wasFirst && !queue.getFirst().isStopped()) {
            queue.getFirst().open();
        }
    }
}
