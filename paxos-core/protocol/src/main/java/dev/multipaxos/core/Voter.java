package dev.multipaxos.core;

/**
 * A voting member. A node is permanently bound to its data directory, which is identified by a storage id. A node that
 * starts with a different data directory has lost its promises, and therefore counts as a different node.
 *
 * @param node the node id, positive
 * @param storage the storage id; 0 for an initial member whose storage id is not yet in the log
 * @param zone the failure domain, such as a site or a rack; empty if quorums count individual members
 */
public record Voter(int node, long storage, String zone) {

    /**
     * Creates a member without a zone.
     *
     * @param node the node id, positive
     * @param storage the storage id; 0 for an initial member whose storage id is not yet in the log
     */
    public Voter(int node, long storage) {
        this(node, storage, "");
    }
}
