package dev.multipaxos.runtime.cluster.startup;

import dev.multipaxos.Limits;
import dev.multipaxos.Member;
import dev.multipaxos.Membership;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.replication.peer.Address;
import dev.multipaxos.runtime.replication.peer.BootstrapCheck;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.BootstrapConfigCodec;
import dev.multipaxos.wire.InstanceId;
import dev.multipaxos.wire.PeerText;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.client.ClientMessage;
import dev.multipaxos.wire.client.DiscoveryResponse;
import dev.multipaxos.wire.client.DiscoveryResponse.Empty;
import dev.multipaxos.wire.client.DiscoveryResponse.Initialized;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Decides from one round of responses whether a node with an empty directory bootstraps, joins or waits.
 * {@code docs/decisions/0065} gives the reasons, and {@code docs/tla/Bootstrap.tla} models the rule for bootstrapping.
 */
final class DiscoveryRules {
    /**
     * Ends the settings of a node that forbids a bootstrap. Earlier versions do not know this text, but they do not
     * bootstrap with a node whose settings differ from their own.
     */
    static final String NO_BOOTSTRAP = ", allowBootstrap(false)";

    sealed interface Decision {}

    /**
     * The node becomes an initial member.
     *
     * @param isFirst whether no other node has done so yet
     * @param emptyMajority the runs of the empty initial members, if those are a majority and could therefore have lost
     *     a cluster; otherwise empty
     */
    record Bootstrap(int node, Bytes bootstrapRecord, boolean isFirst, List<Long> emptyMajority) implements Decision {}

    /** The node requests an id. {@code member} is the response from {@code address}. */
    record Join(String address, Initialized member) implements Decision {
        /** {@return where to request the id} Only the leader can give a node an unused id for a second time. */
        String leaderAddress() {
            ClientMessage.Description view = member.view();
            return view.leader() == view.node() ? address : view.addresses().getOrDefault(view.leader(), address);
        }
    }

    record Wait(String reason) implements Decision {}

    private final int group;
    private final Limits limits;
    private final Empty self;
    private final List<String> listed;
    private final Map<String, Empty> empty = new TreeMap<>();
    private final Map<String, Initialized> initialized = new TreeMap<>();
    private final List<String> problems = new ArrayList<>();
    private String alias = ""; // another address at which this node has reached itself

    /**
     * Sorts the responses.
     *
     * @param listed the configured addresses, normalized and sorted
     * @param round the outcome for every listed address except this node's own, and for any other known members
     */
    DiscoveryRules(
            int group, Limits limits, Empty self, List<String> listed, Map<String, DiscoveryRequests.Outcome> round) {
        this.group = group;
        this.limits = limits;
        this.self = self;
        this.listed = listed;
        round.forEach(this::add);
    }

    private void add(String address, DiscoveryRequests.Outcome outcome) {
        DiscoveryResponse response = outcome.response();
        if (response == null) {
            problems.add(outcome.failure());
        } else if (response.cluster().isEmpty()) {
            problems.add(address + " belongs to a cluster without a name: restart it with cluster(…)");
        } else if (!response.cluster().equals(self.cluster())) {
            problems.add(address + " belongs to cluster " + PeerText.quoted(response.cluster()) + ", not to "
                    + PeerText.quoted(self.cluster()));
        } else if (response instanceof Initialized node) {
            initialized.put(address, node);
        } else if (response instanceof Empty node && !node.address().equals(address)) {
            alias = node.address().equals(self.address()) ? address : alias;
            problems.add(
                    "the node at " + address + " is configured with the address " + PeerText.quoted(node.address()));
        } else if (response instanceof Empty node && listed.contains(address)) {
            empty.put(address, node);
        }
    }

    Decision decide() throws WireException {
        if (!alias.isEmpty()) {
            return new Wait("the node at " + alias + " has this node's own address " + self.address()
                    + ". Give each node its own address, spelled as in the list");
        } else if (initialized.isEmpty()) {
            return bootstrapNew();
        }
        Bytes record = initialized.values().iterator().next().view().bootstrapRecord();
        if (initialized.values().stream()
                        .anyMatch(node -> !node.view().bootstrapRecord().equals(record))
                || initialized.values().stream()
                                .map(node -> node.view().instanceId())
                                .filter(InstanceId::isKnown)
                                .distinct()
                                .count()
                        > 1) {
            return new Wait(initialized.keySet()
                    + " belong to different clusters with the same name. Stop the nodes of the wrong cluster");
        }
        BootstrapConfig config = BootstrapConfigCodec.decode(record);
        if (config.origin() != null && initialized.values().stream().noneMatch(Initialized::votes)) {
            return new Wait(
                    "the cluster at " + initialized.keySet()
                            + " was restored and is waiting for its initial members. Restore the backup on every machine that was listed in the restore");
        }
        int initialId = unusedInitialMemberId(config);
        if (initialId == 0) {
            return join();
        }
        empty.put(self.address(), self);
        if (2 * empty.size() <= config.members().size()) {
            return new Bootstrap(initialId, record, false, List.of());
        }
        return self.settings().endsWith(NO_BOOTSTRAP)
                ? new Wait("the directories at " + empty.keySet() + " are empty, and allowBootstrap(false) forbids a"
                        + " new cluster with " + initialized.keySet() + ". Check the volumes and the data paths")
                : new Bootstrap(initialId, record, false, runs());
    }

    private List<Long> runs() {
        return empty.values().stream().map(Empty::run).toList();
    }

    /** {@return whether a member of the cluster is allowed to vote} */
    boolean hasFoundVoter() {
        return initialized.values().stream().anyMatch(Initialized::votes);
    }

    private Decision bootstrapNew() {
        List<String> forbidding = Stream.concat(Stream.of(self), empty.values().stream())
                .filter(node -> node.settings().endsWith(NO_BOOTSTRAP))
                .map(Empty::address)
                .toList();
        if (!forbidding.isEmpty()) {
            problems.add(0, "Check the volumes and the data paths, and start the members that have data");
            return new Wait("no node that responds has data, and allowBootstrap(false) forbids a new cluster at "
                    + forbidding + ". " + String.join("; ", problems));
        }
        empty.forEach((address, node) -> {
            if (!node.settings().equals(self.settings())) {
                problems.add(address + " is configured with " + PeerText.oneLine(node.settings())
                        + ", but this node with " + self.settings());
            }
        });
        if (!listed.contains(self.address())) {
            problems.add("this node's address " + self.address() + " is not in the list " + listed
                    + ", so it can only join");
        }
        if (!problems.isEmpty()) {
            return new Wait(
                    "no member was found, and a new cluster is bootstrapped only when every listed address confirms that its directory is empty: "
                            + String.join("; ", problems));
        }
        empty.put(self.address(), self);
        List<Member> initialMembers = new ArrayList<>();
        for (Empty node : empty.values()) {
            initialMembers.add(new Member(
                    node.certifiedNode() == 0 ? initialMembers.size() + 1 : node.certifiedNode(),
                    node.address(),
                    node.zone()));
        }
        Membership membership = membership(initialMembers);
        problems.addAll(membership.problems());
        if (empty.values().stream().allMatch(Empty::isWitness)) {
            problems.add("all nodes are witnesses, but at least one must have a state machine");
        }
        if (!problems.isEmpty()) {
            return new Wait("the listed nodes cannot form a cluster: " + String.join("; ", problems));
        }
        BootstrapConfig record =
                BootstrapCheck.record(group, membership, limits).withName(self.cluster());
        return new Bootstrap(
                initialMembers.get(listed.indexOf(self.address())).id(),
                BootstrapConfigCodec.encode(record),
                true,
                runs());
    }

    /**
     * Counts zones only if there are at least three, and one holds at least half of the members. With fewer zones, each
     * zone would be essential. With smaller zones, a majority of the members already survives the loss of any zone.
     */
    private static Membership membership(List<Member> members) {
        Map<String, Integer> sizes = new TreeMap<>();
        members.forEach(member -> sizes.merge(member.zone(), 1, Integer::sum));
        boolean countsZones = sizes.size() >= 3 && 2 * Collections.max(sizes.values()) >= members.size();
        if (countsZones || sizes.containsKey("")) { // Membership.problems reports a zone that only some members lack.
            return Membership.of(members);
        }
        return Membership.of(members.stream()
                .map(member -> new Member(member.id(), member.address()))
                .toList());
    }

    /**
     * {@return the id of the initial member with this node's address, if the responses prove that no node has voted
     * under that id; otherwise 0}
     */
    private int unusedInitialMemberId(BootstrapConfig record) {
        int own = 0;
        boolean hasEmptyMember = false;
        for (BootstrapConfig.InitialMember member : record.members()) {
            Initialized node = initialized.get(member.address());
            if (member.address().equals(self.address())) {
                own = member.node();
            } else if (empty.containsKey(member.address())) {
                hasEmptyMember = true;
            } else if (node == null || node.view().node() != member.node()) {
                return 0;
            }
        }
        for (Initialized node : initialized.values()) {
            // If another initial member has an empty directory, that member has normally not started yet. But once any
            // member is allowed to vote, the empty directory could be the replacement for a lost one. The lost
            // directory may have held the only evidence that this node's id was already used.
            if (node.met().contains(own) || node.view().version() != 0 || (node.votes() && hasEmptyMember)) {
                return 0;
            }
        }
        // A record without a name may belong to a restored cluster. The initial members of such a cluster must start
        // from the restored data, so a node with an empty directory cannot be one of them.
        return record.name().isEmpty() ? 0 : own;
    }

    private Decision join() {
        Map.Entry<String, Initialized> best = Collections.max(
                initialized.entrySet(),
                Map.Entry.comparingByValue(Comparator.<Initialized, Boolean>comparing(
                                node -> node.view().leader() != 0)
                        .thenComparingLong(node -> node.view().version())
                        .thenComparing(
                                node -> node.view().leader() == node.view().node())));
        ClientMessage.Description view = best.getValue().view();
        for (Map.Entry<Integer, String> member : view.addresses().entrySet()) {
            boolean isConnected = member.getKey() == view.node()
                    || best.getValue().connected().contains(member.getKey());
            if (isConnected && Address.plain(member.getValue()).equals(self.address())) {
                return new Wait("member " + member.getKey() + " has this node's address " + self.address()
                        + " and is still connected. Check that two processes do not use the same address");
            }
        }
        if (view.leader() == 0) {
            empty.put(self.address(), self);
            problems.add(0, "the directories at " + empty.keySet() + " are empty");
            return new Wait("the cluster exists at " + initialized.keySet()
                    + " but has no leader, and joining needs a majority of its members " + view.addresses() + "; "
                    + String.join("; ", problems)
                    + ". If a majority has lost its data, see docs/guide/recovery.md");
        } else if (self.certifiedNode() != 0
                && view.register().named().containsAll(self.certifiedNode(), self.certifiedNode())) {
            return new Wait("this node's certificate names node " + self.certifiedNode()
                    + ", and ids are never reused. Restart the node with a certificate for its machine name or for node "
                    + ClusterJoin.free(view));
        }
        return new Join(best.getKey(), best.getValue());
    }
}
