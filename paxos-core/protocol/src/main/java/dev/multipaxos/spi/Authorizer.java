package dev.multipaxos.spi;

/**
 * Decides which actions a client may perform after its connection has been accepted, in place of the {@linkplain
 * Caller#client default permissions}. The members, and the application code that runs inside them, may perform every
 * action. If a member connects as a client, it needs permission like any client, except to read a status, to look up a
 * group, and for the upkeep of ranges.
 *
 * <p>All members should use the same rules, because different members authorize different requests. The leader
 * authorizes commands and membership changes, whereas a query is authorized by the member that serves it.
 *
 * <p><b>Threads.</b> The authorizer is called for each message from a client. The calls come from the node's threads
 * that apply and validate commands, and may be concurrent. While a member waits for its cluster, they come from the
 * transport's threads. The authorizer must return immediately and use only data in memory.
 * If it throws, the client's request is denied.
 */
@FunctionalInterface
public interface Authorizer {

    /** An action that a client requests. */
    enum Action {
        /** Propose commands. */
        PROPOSE,
        /** Query the state machine. */
        READ,
        /**
         * Add, remove and replace members. Every client may read the member list, because clients need the list to find
         * the leader.
         */
        CHANGE_MEMBERS,
        /**
         * Perform administrative operations: read a member's status, transfer leadership, take snapshots, found the
         * cluster, use the change feed, and download the entire state and the log. A caller with a member's credentials
         * may always read the status.
         */
        OPERATE
    }

    /**
     * Checks whether a client may perform an action.
     *
     * @param client the name in the client's token or certificate. If the caller presented the secret, the name is
     *     {@code node/member}. With a member's certificate, it is {@code node/} followed by the node id, DNS name or
     *     SPIFFE id. No client's name has this prefix. The name is empty if the client does not use TLS, or if the
     *     transport does not identify clients
     * @param action the requested action
     * @return whether the action is permitted
     */
    boolean permits(String client, Action action);

    /**
     * Checks whether a client may perform an action on one group of a {@code PaxosHost}. A host calls
     * this method for commands, queries, watches and operator requests that address a group. It calls
     * {@link #permits(String, Action)} for requests that address the host or the list of all groups, and a standalone
     * node calls that method for all requests.
     *
     * <p>A client can look up a group by name if it has {@code PROPOSE}, {@code READ} or {@code OPERATE} permission for
     * that group. A list of groups shows only those for which the client has {@code OPERATE} permission. A client with
     * none of the three permissions must not find out whether the group exists. This method may therefore be called
     * with the name of a group that does not exist.
     *
     * <p>The default implementation ignores the group and calls {@link #permits(String, Action)}.
     *
     * @param client the client's name, as for {@link #permits(String, Action)}
     * @param action the requested action. {@link Action#CHANGE_MEMBERS} stands for changing the hosts of the group
     * @param group the group's name
     * @return whether the action is permitted
     */
    default boolean permits(String client, Action action, String group) {
        return permits(client, action);
    }
}
