package dev.multipaxos.transport.netty;

import java.util.Collections;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Who the members of a cluster are, as one of them knows it ({@link PaxosClient#listMembers}). Immutable.
 *
 * @param members their ids, ascending
 * @param addresses where they can be reached, {@code host:port}, by their ids; those of whom nobody has said it are
 *     missing
 * @param leader the id of the leader; 0 if none is known
 * @param settled whether the last change of the members is done: who was removed is not needed any more. False
 *     also if the member knows no leader, and so may have missed a change
 */
public record MemberList(Set<Integer> members, Map<Integer, String> addresses, int leader, boolean settled) {
    /** Freezes the set and the map, in ascending order. */
    public MemberList {
        members = Collections.unmodifiableSet(new TreeSet<>(members));
        addresses = Collections.unmodifiableMap(new TreeMap<>(addresses));
    }
}
