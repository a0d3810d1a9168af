package dev.multipaxos.spi;

/**
 * Says what clients may do that are let in. The members themselves may do everything, and so may the application inside
 * them.
 *
 * <p>All members should have the same one: a command and a change of the members are judged by the leader, a query by
 * the member that answers it.
 *
 * <p><b>Threads.</b> Asked for each frame of a client, by threads of the node that execute and check commands, several
 * at a time. It answers at once, from memory. What it throws refuses the client.
 */
@FunctionalInterface
public interface Authorizer {

    /** What a client wants to do. */
    enum Action {
        /** Put commands into the log. */
        PROPOSE,
        /** Ask the state machine. */
        READ,
        /**
         * Add, remove and replace members. Who they are is told to every client, as it needs that to find the leader.
         */
        CHANGE_MEMBERS,
        /**
         * Do what operators do: see a member's status, have another member lead, take snapshots, and copy the whole
         * state and the log away. A caller with the certificate of a member may always see the status.
         */
        OPERATE
    }

    /**
     * Judges a client.
     *
     * @param client what its certificate calls it; {@code node/ID} if it has that of a member, which no client can be
     *     called; empty if it has shown none, or if the transport knows no names
     * @param action what it wants to do
     * @return whether it may
     */
    boolean permits(String client, Action action);
}
