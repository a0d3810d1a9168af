package dev.multipaxos;

import java.io.IOException;
import java.util.Set;

/**
 * A factory for {@link GroupType#stored} that also lets the host delete unused stores. A store is the database of one
 * group's state machine. The host deletes a store after its group has left the host and its {@link ManagedStateMachine}
 * is closed. A crash can leave a store that belongs to no group. The host deletes such stores after a restart.
 *
 * @param <S> the type of the state machine
 */
public interface StoreFactory<S> extends GroupType.Factory<S>, StoreReporter {

    /**
     * Lists the existing stores. The host calls this method when it starts, before it creates any state machine.
     *
     * @param storageId identifies the host's data directory. Record the id with the stores, and refuse any other id.
     *     Otherwise a host that was started with a wrong or empty data directory would consider all stores unused, and
     *     would delete them
     * @return the numbers of the stores
     * @throws IOException if the stores cannot be listed or belong to another directory; the host does not start
     */
    Set<Integer> attach(long storageId) throws IOException;

    /**
     * Deletes a store, if it exists. This method runs on a background thread.
     *
     * @param store the number of the store
     * @throws IOException if the store cannot be deleted; the host logs the error, and retries after its next start
     */
    void delete(int store) throws IOException;
}
