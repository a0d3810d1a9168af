package dev.multipaxos.runtime.state.execution;

/**
 * Marks the state machine of a witness. A witness never becomes the leader. It takes no snapshots itself, but stores
 * the snapshots of other members.
 */
public interface Stateless {}
