package dev.multipaxos.runtime.cluster.membership;

import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Quorums;
import dev.multipaxos.core.Register;
import dev.multipaxos.runtime.replication.peer.AddressBook;
import dev.multipaxos.runtime.replication.peer.NodeIdentity;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.ChangeRequest;
import dev.multipaxos.wire.Contact;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.IntFunction;
import java.util.function.IntToLongFunction;

/**
 * The rules that the leader applies when a new node or host asks to be added as a member ({@code docs/decisions/0065}).
 * Such a change never lowers the number of machines that may fail. An instance describes one moment.
 *
 * @param leader this node
 * @param connected the nodes to which the leader is connected
 * @param fullDisks the nodes that cannot vote because their disks are full
 * @param knownStorage returns the storage id of a node; 0 if the leader does not know it
 */
record JoinRules(
        NodeIdentity leader,
        Register register,
        AddressBook addresses,
        AddressProbe probe,
        HostedReplicas replicas,
        Set<Integer> connected,
        List<Integer> fullDisks,
        IntToLongFunction knownStorage) {
    /**
     * A placeholder for the storage id of an initial member that lost its directory before the log recorded that id.
     */
    private static final long LOST_STORAGE = -1;

    /**
     * {@return the request, extended so that it also removes the members that the new node replaces} The new node
     * replaces a member whose address it has taken over.
     */
    ChangeRequest resolve(ChangeRequest request) {
        Set<Integer> replaced = new TreeSet<>();
        for (int member : register.members().nodes()) {
            if (successors(member).stream().anyMatch(request.added()::contains)) {
                replaced.add(member);
            }
        }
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

    /**
     * {@return the non-members at a member's address, in any spelling} A member that has moved there does not count,
     * because the two members may have exchanged their addresses.
     */
    private List<Integer> successors(int member) {
        Set<Integer> found = new TreeSet<>(addresses.sharingAddressWith(member));
        String address = addresses.members().get(member);
        AddressProbe.Finding responder = address == null || isReachable(member) ? null : probe.at(address);
        if (responder != null && responder.node() != 0) {
            found.add(responder.node());
        }
        return found.stream().filter(node -> !register.isMember(node)).toList();
    }

    /** {@return why a resolved request cannot be carried out now; empty if it can} */
    String obstacle(ChangeRequest request) {
        for (int node : request.added()) {
            if (!connected.contains(node)) {
                return "the leader, node " + leader.node() + ", cannot connect to the address of node " + node;
            } else if (register.members().hasZones() && addresses.zone(node).isEmpty()) {
                return "the members have zones, but node " + node + " has none: restart it with zone(…)";
            }
        }
        String obstacle = request.removed().isEmpty() ? obstacleToAdding(request) : obstacleToReplacing(request);
        if (!obstacle.isEmpty()) {
            return obstacle;
        }
        for (int node : register.members().nodes()) {
            if (!request.removed().contains(node) && storage(node) == 0) {
                return "member " + node + " must respond to the leader once before the first membership change";
            }
        }
        String loss = lossOfTolerance(request);
        if (!loss.isEmpty() || request.removed().isEmpty()) {
            return loss;
        }
        int replaced = request.removed().iterator().next();
        return replicas.recordSuccessor(replaced, request.added().iterator().next())
                ? ""
                : "the catalog is recording who inherits the placed groups of host " + replaced;
    }

    /** An additional voter would raise the quorum, which the remaining members might then be unable to form alone. */
    private String obstacleToAdding(ChangeRequest request) {
        List<Integer> away = new ArrayList<>();
        boolean isComplete = true;
        for (int member : register.members().nodes()) {
            // The connection to a machine that has just lost power stays open for a while, so each member must respond.
            String address = addresses.members().get(member);
            if (!isReachable(member) || address == null) {
                away.add(member);
            } else if (member != leader.node()) {
                AddressProbe.Finding responder = probe.at(address);
                isComplete &= responder != null;
                if (responder != null && responder.node() != member) {
                    away.add(member);
                }
            }
        }
        List<Integer> full =
                fullDisks.stream().filter(register.members()::contains).toList();
        if (!away.isEmpty()) {
            return "members " + away + " are unreachable, so no voter is added. Start them. If one is permanently lost"
                    + " and had another address, call " + explicitReplacement(away.get(0), request);
        } else if (!isComplete) {
            return "the leader is checking that all members respond";
        }
        return full.isEmpty() ? "" : "the disks of members " + full + " are full, so no voter is added";
    }

    private String obstacleToReplacing(ChangeRequest request) {
        for (int member : request.removed()) {
            if (isReachable(member)) {
                return "member " + member + " has the same address and is still connected";
            }
        }
        int replaced = request.removed().iterator().next();
        return request.removed().size() == 1
                ? replicas.whyNeeded(replaced, this::isReachable)
                : "members " + request.removed() + " all had this address. Start those that still have their"
                        + " directories. For one that is permanently lost, make a call like "
                        + explicitReplacement(replaced, request);
    }

    private String explicitReplacement(int lost, ChangeRequest request) {
        return leader.group() == BootstrapConfig.CATALOG
                ? "retire(" + lost + ")"
                : "members().replace(" + lost + ", "
                        + request.added().iterator().next() + ")";
    }

    private String lossOfTolerance(ChangeRequest request) {
        Configuration members = register.members();
        Set<Integer> next = members.nodes();
        next.removeAll(request.removed());
        next.addAll(request.added());
        IntFunction<String> zoneOf =
                node -> members.contains(node) || !members.hasZones() ? members.zone(node) : addresses.zone(node);
        Quorums quorums = members.quorums();
        FaultTolerance before = tolerance(members.nodes(), zoneOf, Math.max(quorums.phase1(), quorums.phase2()));
        FaultTolerance after = tolerance(next, zoneOf, Math.max(request.phase1(), request.phase2()));
        if (after.machines() >= before.machines() && after.zones() >= before.zones()) {
            return "";
        }
        String loss = after.machines() < before.machines()
                ? "machines that may fail from " + before.machines() + " to " + after.machines()
                : "zones that may fail from " + before.zones() + " to " + after.zones();
        String model = request.removed().stream()
                .map(member -> "Restart it like member " + member + ", which it replaces: "
                        + (members.hasZones() ? "in zone " + members.zone(member) + ", " : "")
                        + (isWitness(member) ? "as a witness" : "with a state machine"))
                .findFirst()
                .orElse("Restart it in one of the members' zones");
        return "its vote would lower the number of " + loss + ". " + model
                + (leader.group() == BootstrapConfig.CATALOG
                        ? ""
                        : ". To accept the loss instead, make the change with members()");
    }

    private FaultTolerance tolerance(Collection<Integer> members, IntFunction<String> zoneOf, int quorum) {
        return FaultTolerance.of(members, zoneOf, quorum, member -> false).withStateMachines((int)
                members.stream().filter(member -> !isWitness(member)).count());
    }

    private boolean isWitness(int node) {
        return addresses.kind(node) == Contact.Kind.WITNESS;
    }

    /**
     * {@return the storage id to record for a node; 0 if the change must wait for the node} The result is the
     * placeholder {@link #LOST_STORAGE} if the node is unreachable, its storage id is unknown, and a reachable new node
     * has taken over its address. A change needs the storage ids of all members that remain. Without the placeholder,
     * two lost initial members could never be replaced, because replacing either one would need the id of the other.
     */
    long storage(int node) {
        long known = knownStorage.applyAsLong(node);
        boolean isLost = known == 0
                && register.members().contains(node)
                && !isReachable(node)
                && successors(node).stream().anyMatch(this::isReachable);
        return isLost ? LOST_STORAGE : known;
    }

    private boolean isReachable(int node) {
        return node == leader.node() || connected.contains(node);
    }
}
