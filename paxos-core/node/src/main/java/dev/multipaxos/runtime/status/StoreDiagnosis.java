package dev.multipaxos.runtime.status;

import dev.multipaxos.NodeHealth.Reason;
import dev.multipaxos.NodeStatus;
import dev.multipaxos.StoreStatus;
import dev.multipaxos.spi.DiskSpace;
import java.util.ArrayList;
import java.util.List;

/**
 * Derives the problems of the stores and volumes of a node or a host. They are all warnings. A member with a full store
 * must stay ready, because it has to serve the requests that delete data.
 */
public final class StoreDiagnosis {

    private StoreDiagnosis() {}

    static List<Finding> of(NodeStatus status) {
        List<Finding> problems = new ArrayList<>();
        String fullReason = status.storage().storeFullReason();
        if (!fullReason.isEmpty()) {
            problems.add(new Finding(
                    Reason.STORE_FULL, fullReason, "The warning ends when the store accepts new data again"));
        }
        for (String blocker : status.storage().storeBlockers()) {
            problems.add(new Finding(
                    Reason.STORE_BLOCKED,
                    blocker,
                    "Make the application end its transactions and close its results sooner. Stopping the client"
                            + " process ends them too, and rolls back its open transactions"));
        }
        for (StoreStatus store : status.storage().stores()) {
            DiskSpace disk = store.disk();
            if (disk.level() != DiskSpace.Level.PLENTY) {
                problems.add(new Finding(
                        Reason.STORE_DISK_LOW,
                        "the volume of " + name(store) + " has only " + disk.usableBytes() + " bytes of free space"
                                + (disk.reason().isEmpty() ? "" : " (" + disk.reason() + ")"),
                        "Enlarge the volume or free up space, but delete no file of the store. A replica stops when"
                                + " its store cannot write"));
            }
        }
        if (!status.ephemeralStorage().isEmpty()) {
            problems.add(new Finding(
                    Reason.STORAGE_EPHEMERAL,
                    String.join(", and ", status.ephemeralStorage())
                            + ", so it is lost with the container or at a power failure",
                    "Take a backup. Then move the members to persistent volumes, one at a time"
                            + " (docs/guide/changing-members.md)"));
        }
        if (status.bootstrapAllowed()) {
            problems.add(new Finding(
                    Reason.BOOTSTRAP_ALLOWED,
                    "with allowBootstrap(true), the members create an empty cluster if they start without their volumes",
                    "The cluster exists, so remove that setting (allow-bootstrap), and restart the members in turn"));
        }
        return problems;
    }

    /** {@return how a message refers to a store} */
    public static String name(StoreStatus store) {
        return store.directory().isEmpty() ? "the state machine's store" : "the store in " + store.directory();
    }
}
