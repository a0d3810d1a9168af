package dev.multipaxos.core;

/**
 * The node that a membership change is waiting for before it can be proposed.
 *
 * @param node the node id
 * @param slots the number of slots that the node still lacks, or 0 if it has yet to respond
 */
public record Awaited(int node, long slots) {}
