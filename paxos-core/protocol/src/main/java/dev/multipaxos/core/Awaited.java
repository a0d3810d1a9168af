package dev.multipaxos.core;

/**
 * A node that is delaying a membership change. The change cannot be proposed until this node is ready.
 *
 * @param node the node id
 * @param slots the number of slots that the node still lacks, or 0 if it has yet to respond
 */
public record Awaited(int node, long slots) {}
