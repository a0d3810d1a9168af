package dev.multipaxos.runtime.host;

import dev.multipaxos.HostListener;
import dev.multipaxos.runtime.base.monitoring.ListenerQueue;
import dev.multipaxos.runtime.host.catalog.Catalog;
import dev.multipaxos.wire.catalog.GroupEntry;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Tells the application's listener when the catalog shows a group on other hosts. Owned by the loop. */
final class HostsChangeEvents {
    private final Catalog catalog;
    private final ListenerQueue<HostListener> listeners;
    private final ArrayDeque<Integer> changed = new ArrayDeque<>();
    private final Map<Integer, GroupEntry> reported = new HashMap<>(); // By id.
    private final Map<String, Integer> ids = new HashMap<>(); // The group that was last reported under each name.

    HostsChangeEvents(Catalog catalog, ListenerQueue<HostListener> listeners) {
        this.catalog = catalog;
        this.listeners = listeners;
    }

    /** Notes that a group's entry has changed. */
    void onChanged(int id) {
        changed.add(id);
    }

    /** Reports the noted changes. Only a turn of the loop may call this, because the listener has no thread before. */
    void report() {
        while (!changed.isEmpty()) {
            report(changed.remove());
        }
    }

    /** A snapshot of the catalog can bring a new group before the removal of its namesake. */
    private void report(int id) {
        GroupEntry entry = catalog.group(id);
        if (entry == null || entry.ending()) {
            GroupEntry before = reported.remove(id);
            if (before != null && ids.remove(before.name(), id)) {
                report(before.name(), List.of());
            }
            return;
        }
        GroupEntry before = reported.put(id, entry);
        if (before == null || !before.holders().equals(entry.holders())) {
            ids.put(entry.name(), id);
            report(entry.name(), entry.holders());
        }
    }

    private void report(String name, List<Integer> hosts) {
        listeners.dispatch(listener -> listener.groupHostsChanged(name, hosts));
    }
}
