package dev.multipaxos.wire.client;

import java.util.List;

/** The state that a node reports to another node that is looking for its cluster. */
public sealed interface DiscoveryResponse {
    /** {@return the name of the responder's cluster; empty if it has none} */
    String cluster();

    /**
     * The responder has an empty data directory.
     *
     * @param cluster the configured name
     * @param address the responder's advertised address
     * @param certifiedNode the node id in the responder's certificate, or 0
     * @param settings a description of the settings that must be equal on all initial members
     * @param zone the responder's zone; empty if it has none
     * @param isWitness whether the responder has no state machine
     * @param run identifies this start of the responder, which has had no data since then; 0 from an earlier version
     */
    record Empty(
            String cluster,
            String address,
            int certifiedNode,
            String settings,
            String zone,
            boolean isWitness,
            long run)
            implements DiscoveryResponse {}

    /**
     * The responder has an id and belongs to a cluster, although it might not be a member yet.
     *
     * @param cluster the stored name, or the configured name if none is stored
     * @param view the responder's identity and its view of the membership
     * @param votes whether the responder is allowed to vote. An initial member must first wait until a majority of the
     *     other initial members have recorded its storage id
     * @param met the initial members whose storage id the responder knows
     * @param connected the members to which the responder is connected
     * @param assigned the node id that the cluster has assigned to the requesting node, or 0
     * @param problem why no id was assigned although one was requested; otherwise empty
     * @param listsRequester whether the responder's address list contains the address of the requesting node
     * @param recentJoins how many nodes at that address have recently become members
     */
    record Initialized(
            String cluster,
            ClientMessage.Description view,
            boolean votes,
            List<Integer> met,
            List<Integer> connected,
            int assigned,
            String problem,
            boolean listsRequester,
            int recentJoins)
            implements DiscoveryResponse {
        /** {@return a copy with the outcome of a request for an id} */
        public Initialized withId(int id, String whyNot) {
            return new Initialized(cluster, view, votes, met, connected, id, whyNot, listsRequester, recentJoins);
        }
    }
}
