package dev.multipaxos.operator;

import dev.multipaxos.DurableStateMachine;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Gives a {@link Restoration} access to the stores of surviving members. A store is the database of a {@link
 * DurableStateMachine}. Its data directory holds only the recent log, so a recovery needs both.
 */
@FunctionalInterface
public interface SurvivingStores {

    /**
     * A surviving replica, which may or may not have a store.
     *
     * @param node the id of the surviving node or host
     * @param storageId the id of the survivor's data directory
     * @param type the name of the group's type; empty for a node
     * @param group the name of the group; empty for a node
     * @param store the number that the host passes to the factory of the group's type; 0 for a node
     * @param storeDirectory the {@linkplain dev.multipaxos.StoreReporter#storeDirectory directory} that the state
     *     machine or the factory reported at the survivor's last start; null if none is recorded
     */
    record Replica(
            int node,
            long storageId,
            String type,
            String group,
            int store,
            @Nullable Path storeDirectory) {}

    /**
     * Creates state machines for the stores that may belong to a replica. The restoration opens them in order, and uses
     * the first whose store belongs to the survivor's data directory and reaches its log. It may take a snapshot, but
     * applies no command. It closes each {@link AutoCloseable} state machine that it has opened.
     *
     * @param replica the replica. This method is called several times for each, on the thread that uses the restoration
     * @return new state machines that are not open; empty if the replica has no store
     * @throws IOException if the stores cannot be read
     */
    List<? extends DurableStateMachine<?, ?>> find(Replica replica) throws IOException;

    /**
     * Reports what the restoration has found in a store. It does not open the stores that follow the first usable one.
     *
     * @param index the store's position in the result of {@link #find}
     * @param problem why the store is not usable for this replica; empty if it is usable
     */
    default void checked(Replica replica, int index, String problem) {}

    /**
     * Finds a save of a {@link dev.multipaxos.DirectoryStateMachine} whose directories were moved or copied. The
     * restoration verifies the save, and needs no state machine for it.
     *
     * @param written where the survivor wrote the save; no other save has the same file name
     * @return where the save is now; by default where it was written
     */
    default Path locateSave(Path written) {
        return written;
    }
}
