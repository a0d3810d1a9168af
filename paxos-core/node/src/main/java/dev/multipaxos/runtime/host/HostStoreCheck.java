package dev.multipaxos.runtime.host;

import dev.multipaxos.GroupType;
import dev.multipaxos.StoreReporter;
import dev.multipaxos.runtime.cluster.startup.RecordedStores;
import dev.multipaxos.runtime.host.catalog.Catalog;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.wire.catalog.GroupEntry;
import java.io.UncheckedIOException;

/** Compares a starting host's group types with its {@link RecordedStores}, and updates that record. */
final class HostStoreCheck {

    private HostStoreCheck() {}

    /**
     * Runs before any group opens.
     *
     * @throws UncheckedIOException if a type has lost its store while this host has groups of that type
     */
    static void run(HostSettings settings, Catalog catalog, int self) {
        if (settings.isWitness()) {
            return;
        }
        try {
            RecordedStores recorded = new RecordedStores(settings.storage());
            for (GroupType<?, ?, ?> type : settings.types()) {
                String name = type.name();
                if (type.isStored()) {
                    recorded.put(name, type.factory() instanceof StoreReporter store ? store.storeDirectory() : null);
                } else if (recorded.has(name) && hasGroups(catalog, self, name)) {
                    throw recorded.forgotten(
                            name,
                            name.startsWith(GroupEntry.RANGES_TYPE_PREFIX)
                                    ? "add store(...) to the RangeServer again"
                                    : "declare the type with GroupType.stored(...) or ofDirectories(...) again");
                } else {
                    recorded.remove(name);
                }
            }
            recorded.save();
        } catch (StorageException e) {
            throw new UncheckedIOException(e.getMessage(), e);
        }
    }

    private static boolean hasGroups(Catalog catalog, int self, String type) {
        return catalog.groups().stream()
                .anyMatch(group -> group.type().equals(type) && !group.ending() && group.on(self) != null);
    }
}
