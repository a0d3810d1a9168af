package dev.multipaxos.operator.restore;

import dev.multipaxos.wire.catalog.GroupEntry;
import java.util.List;
import java.util.Map;

/** Translates the ids of the old hosts into those of the new ones. An id that is not listed stays the same. */
public record HostMapping(Map<Integer, Integer> newIds) {
    public static final HostMapping NONE = new HostMapping(Map.of());

    public HostMapping {
        newIds = Map.copyOf(newIds);
    }

    int of(int old) {
        return newIds.getOrDefault(old, old);
    }

    /** {@return the new hosts of a placed group, ascending} Old hosts that have the same new id share one replica. */
    List<Integer> hostsOf(GroupEntry placed) {
        return placed.hosts().stream().map(this::of).distinct().sorted().toList();
    }
}
