package dev.multipaxos.runtime.membership;

import dev.multipaxos.core.Quorums;
import dev.multipaxos.core.Register;
import dev.multipaxos.runtime.peer.AddressBook;
import dev.multipaxos.runtime.peer.NodeIdentity;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.ChangeRequest;
import java.util.Set;
import java.util.function.IntToLongFunction;
import java.util.stream.Collectors;

/**
 * The rules that the leader applies when a new node asks to be added as a member ({@code docs/decisions/0065}).
 *
 * @param leader this node
 * @param connected the nodes to which the leader is connected
 * @param knownStorage returns the storage id of a node; 0 if the leader does not know it
 */
record JoinRules(NodeIdentity leader, AddressBook addresses, Set<Integer> connected, IntToLongFunction knownStorage) {
    /**
     * A placeholder for the storage id of an initial member that lost its directory before the log recorded that id.
     */
    private static final long LOST_STORAGE = -1;

    /**
     * {@return the request, extended so that it also removes the members that the new node replaces} The new node
     * replaces any member whose address it has taken over. In a cluster of hosts, the replaced host is not removed
     * here, because its groups must move first.
     */
    ChangeRequest resolve(ChangeRequest request, Register register) {
        Set<Integer> replaced = leader.group() == BootstrapConfig.CATALOG ? Set.of() : predecessors(request, register);
        Quorums quorums = register.members().quorums();
        boolean keepsQuorums = replaced.size() == 1 && !quorums.equals(Quorums.majority(quorums.voters()));
        return new ChangeRequest(
                request.change(),
                request.base(),
                replaced,
                request.added(),
                keepsQuorums ? quorums.phase1() : 0,
                keepsQuorums ? quorums.phase2() : 0,
                request.withdrawn(),
                null,
                true);
    }

    private Set<Integer> predecessors(ChangeRequest request, Register register) {
        return request.added().stream()
                .flatMap(node -> addresses.sharingAddressWith(node).stream())
                .filter(register.members()::contains)
                .collect(Collectors.toSet());
    }

    /** {@return why a resolved request cannot be carried out now; empty if it can} */
    String obstacle(ChangeRequest request, Register register) {
        for (int node : request.added()) {
            if (!connected.contains(node)) {
                return "the leader, node " + leader.node() + ", cannot connect to the address of node " + node;
            } else if (register.members().hasZones() && addresses.zone(node).isEmpty()) {
                return "the members have zones, but node " + node + " has none: restart it with zone(…)";
            }
        }
        for (int node : predecessors(request, register)) {
            if (isReachable(node)) {
                return "member " + node + " has the same address and is still connected";
            }
        }
        for (int node : register.members().nodes()) {
            if (!request.removed().contains(node) && storage(node) == 0) {
                return "member " + node + " must respond to the leader once before the first membership change";
            }
        }
        return "";
    }

    /**
     * {@return the storage id to record for a node; 0 if the change must wait for the node} The result is the
     * placeholder {@link #LOST_STORAGE} if the node is unreachable, its storage id is unknown, and a reachable node has
     * taken over its address. A change needs the storage ids of all members that remain. Without the placeholder, two
     * lost initial members could never be replaced, because replacing either one would need the id of the other.
     */
    long storage(int node) {
        long known = knownStorage.applyAsLong(node);
        boolean hasSuccessor = addresses.sharingAddressWith(node).stream().anyMatch(this::isReachable);
        return known == 0 && hasSuccessor && !isReachable(node) ? LOST_STORAGE : known;
    }

    private boolean isReachable(int node) {
        return node == leader.node() || connected.contains(node);
    }
}
