package dev.multipaxos.transport.netty;

import java.util.Collections;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The membership of a cluster as one member knows it ({@link PaxosClient#listMembers}). Immutable.
 *
 * @param members the member ids in ascending order
 * @param addresses the members' {@code host:port} addresses by id; members whose address is unknown are omitted
 * @param leader the id of the leader, or 0 if none is known
 * @param settled whether the last membership change is complete, so that removed members are no longer needed. The
 *     value is also false if the reporting member knows no leader and may therefore have missed a change
 */
public record MemberList(Set<Integer> members, Map<Integer, String> addresses, int leader, boolean settled) {
    /** Makes unmodifiable copies of the set and the map, in ascending order. */
    public MemberList {
        members = Collections.unmodifiableSet(new TreeSet<>(members));
        addresses = Collections.unmodifiableMap(new TreeMap<>(addresses));
    }
}
