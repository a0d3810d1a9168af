package dev.multipaxos;

import dev.multipaxos.NodeHealth.Problem;
import dev.multipaxos.NodeHealth.Reason;
import dev.multipaxos.spi.DiskSpace;
import java.util.ArrayList;
import java.util.List;

/**
 * Derives the problems of the stores of a node or a host. They are all warnings. A member with a full store must stay
 * ready, because it has to serve the requests that delete data.
 */
final class StoreDiagnosis {

    private StoreDiagnosis() {}

    static List<Problem> of(NodeStatus status) {
        List<Problem> problems = new ArrayList<>();
        String fullReason = status.storage().storeFullReason();
        if (!fullReason.isEmpty()) {
            problems.add(new Problem(
                    Reason.STORE_FULL, fullReason, "The warning ends when the store accepts new data again"));
        }
        for (String blocker : status.storage().storeBlockers()) {
            problems.add(new Problem(
                    Reason.STORE_BLOCKED,
                    blocker,
                    "Make the application end its transactions and close its results sooner. Stopping the client"
                            + " process ends them too, and rolls back its open transactions"));
        }
        boolean hasKey = !status.security().encryption().currentKey().isEmpty();
        for (StoreStatus store : status.storage().stores()) {
            DiskSpace disk = store.disk();
            if (disk.level() != DiskSpace.Level.PLENTY) {
                problems.add(new Problem(
                        Reason.STORE_DISK_LOW,
                        "the volume of " + store.name() + " has only " + disk.usableBytes() + " bytes of free space"
                                + (disk.reason().isEmpty() ? "" : " (" + disk.reason() + ")"),
                        "Enlarge the volume or free up space, but delete no file of the store. A replica stops when"
                                + " its store cannot write"));
            }
            if (hasKey && !store.declaredEncrypted()) {
                problems.add(new Problem(
                        Reason.STORE_UNENCRYPTED,
                        "the storage keys encrypt only the data directory's journal and snapshots, and not "
                                + store.name(),
                        "Keep the store on an encrypted volume, and then declare that with"
                                + " FileStorage.withEncryptedStores() or storage.encrypted-stores=true"));
            }
        }
        return problems;
    }
}
