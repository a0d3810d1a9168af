package dev.multipaxos.core;

/**
 * A voting member. A node is permanently bound to its storage: with another storage it has lost its promises, and
 * counts as a different node.
 *
 * @param node the node id, positive
 * @param storage the storage id; 0 for an initial member whose storage is not yet in the log
 * @param zone the failure domain; empty if members are counted individually
 */
public record Voter(int node, long storage, String zone) {

    /**
     * Creates a member without a zone.
     *
     * @param node the node id, positive
     * @param storage the storage id; 0 for an initial member whose storage is not yet in the log
     */
    public Voter(int node, long storage) {
        this(node, storage, "");
    }
}
