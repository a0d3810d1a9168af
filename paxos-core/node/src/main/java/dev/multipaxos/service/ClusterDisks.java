package dev.multipaxos.service;

/**
 * What a node knows about the free space on the members' disks.
 *
 * @param problem describes the full disks if the members have to use their reserves, and is otherwise empty. The
 *     service must then propose only commands that free space
 * @param member of the other members that accept values, the one with the least free space; 0 if none is known
 * @param usableBytes how many bytes that member can write before it stops accepting values; 0 if the members that
 *     accept values are not a quorum
 */
public record ClusterDisks(String problem, int member, long usableBytes) {
    /** No member is known to lack space. */
    public static final ClusterDisks UNKNOWN = new ClusterDisks("", 0, Long.MAX_VALUE);
}
