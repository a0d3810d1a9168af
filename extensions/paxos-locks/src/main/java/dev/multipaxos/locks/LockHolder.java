package dev.multipaxos.locks;

/**
 * The holder of a lock, or the leader of an election.
 *
 * @param owner the text that the holder passed to {@link Locks.Builder#owner}
 * @param token the holder's fencing token
 */
public record LockHolder(String owner, long token) {}
