package dev.multipaxos.runtime.execution;

/**
 * Marks the state machine of a witness. Such a node takes no snapshots, stores those of other members, and never leads.
 */
public interface Stateless {}
