package dev.multipaxos.runtime.replication.peer;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Register;
import dev.multipaxos.runtime.state.execution.ClusterFeatureLevels;
import dev.multipaxos.spi.Transport.Verdict;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.BootstrapConfigCodec;
import dev.multipaxos.wire.FeatureLevels;
import dev.multipaxos.wire.InstanceId;
import dev.multipaxos.wire.PeerText;
import dev.multipaxos.wire.RefusalTexts;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.peer.Envelope;
import dev.multipaxos.wire.peer.Hello;
import dev.multipaxos.wire.peer.Hello.Cause;
import dev.multipaxos.wire.peer.HelloCodec;
import dev.multipaxos.wire.stored.PeerStorageRecord;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntPredicate;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides which peers may connect to this node, and validates their frames. When a peer first connects, this node
 * records the storage id of the peer's data directory. That record is called a <i>pin</i>, and the peer's messages are
 * ignored until the pin is durable. A peer is refused permanently if it returns with a different data directory or with
 * a stale copy of the pinned directory. Such a peer has lost durable state, and must not vote as if it still had that
 * state. A peer is also refused for as long as it lacks the feature levels that the log requires or is about to
 * require. Thread-safe.
 */
public final class Handshake {

    private final NodeIdentity identity;
    private final LongSupplier instanceId;
    private final Map<Integer, KnownStorage> storages = new ConcurrentHashMap<>();
    private volatile Register members;
    private boolean borrows; // Whether another node on this host verifies and records peer storages. Loop only.
    // Whether the journal shows contact with a peer since the last RestartPoint was set. Peers use that point to detect
    // a stale copy of this node's data directory. Loop only.
    private boolean contactRecorded;
    private volatile FeatureLevels required =
            FeatureLevels.NONE; // This field and the next are written under this object's lock.
    private volatile Set<Integer> lagging = Set.of(); // The peers that are below the required levels.

    /**
     * Creates the handshake logic of a node.
     *
     * @param members the membership according to the log
     * @param instanceId supplies the current {@link InstanceId}, on any thread
     */
    public Handshake(NodeIdentity identity, Register members, LongSupplier instanceId) {
        this.instanceId = instanceId;
        this.contactRecorded = identity.restartPoint() == null;
        this.identity = identity;
        this.members = members;
    }

    /**
     * Handles a membership change. A removed member that is still connected is not cut off, so that it can learn of its
     * removal.
     */
    public synchronized void follow(Register now) {
        members = now;
        noteLagging();
    }

    /**
     * Forgets the storages of the removed members that are not connected. No handshake can admit them again. Their pins
     * stay in the journal, because a restart may begin with a membership from before their removal.
     */
    public void forgetRemoved(IntPredicate isConnected) {
        storages.keySet().removeIf(node -> members.isRemoved(node) && !isConnected.test(node));
    }

    /**
     * Records that a peer's pin is durable. Ignores pins that belong to another cluster. Such pins were made before
     * this data directory was bootstrapped again.
     */
    public void pinned(PeerStorageRecord peer) {
        if (peer.cluster() == 0 || peer.cluster() == identity.cluster()) {
            known(peer.node(), peer.storageId()).noted(peer);
        }
    }

    /**
     * Returns the known state of a node's storage. An initial member is pinned to its first storage id until the log
     * records a storage id for that member. For a node that joins later, only the log determines the valid storage id.
     * If such a node were pinned at first contact, a second process with the same node id could lock it out by
     * connecting first.
     */
    private KnownStorage known(int node, long storageId) {
        boolean pinned = identity.isInitialMember(node) && members.storage(node) == 0;
        return storages.compute(
                node,
                (id, known) -> known != null && (pinned || known.storageId() == storageId)
                        ? known
                        : new KnownStorage(identity.cluster(), node, storageId));
    }

    /**
     * Takes a peer's storage information from another handshake. When a host runs many groups, their members perform no
     * handshake of their own. They rely on the handshake that this host has already completed with the peer's host.
     *
     * @param node the peer
     * @param judge the handshake that admitted the peer's host
     * @param host the id of the peer's host
     */
    public void borrow(int node, Handshake judge, int host) {
        borrows = true;
        KnownStorage storage = judge.storages.get(host);
        if (storage != null) { // Otherwise the host was removed and has left.
            storages.put(node, storage);
            noteLagging();
        }
    }

    /** {@return whether a peer's storage is known but its pin is not durable yet} */
    public boolean awaitsDisk(int node) {
        KnownStorage storage = storages.get(node);
        return storage != null && !storage.isDurable();
    }

    /**
     * Returns the record to persist for an admitted peer. The caller must write it, because it is returned only once.
     *
     * @return the record; null if the persisted record is recent enough
     */
    @Nullable
    public PeerStorageRecord recordToPersist(int node) {
        KnownStorage storage = storages.get(node);
        if (storage == null || borrows) {
            return null;
        }
        PeerStorageRecord recordToPersist = storage.recordToPersist();
        // Any peer record is evidence of contact with a peer. After such contact, the node sets a new RestartPoint at
        // its next start.
        if (!contactRecorded) {
            contactRecorded = true;
            return recordToPersist == null ? storage.peerStorageRecord() : recordToPersist;
        }
        return recordToPersist;
    }

    /** {@return the {@link InstanceId} of this node's state} */
    public long instanceId() {
        return instanceId.getAsLong();
    }

    /**
     * Builds this node's handshake message.
     *
     * @param node the receiver; 0 if not known yet
     * @param position this node's durable journal position
     */
    Hello.Member hello(int node, long position) {
        return identity.hello(node, position, members.firstChange(), instanceId());
    }

    /**
     * Validates a handshake message, and pins the storage of a member that connects for the first time. A node that
     * receives a permanent refusal uses {@link #exclusion} to interpret the refusal.
     *
     * @param expectedPeer the node that this node connected to, or 0 for an inbound connection
     * @param bytes the handshake message
     * @return whether the connection is accepted
     */
    Verdict judge(int expectedPeer, String remote, Bytes bytes) {
        Hello hello;
        try {
            hello = HelloCodec.decode(bytes);
        } catch (WireException e) {
            return refused(remote, "its handshake cannot be read: " + e.getMessage());
        }
        if (hello instanceof Hello.Refusal refusal) {
            return refused(remote, "it refuses this node: " + refusal.reason());
        }
        if (hello instanceof Hello.Client client) {
            String problem = clientProblem(client);
            return expectedPeer != 0 || problem != null
                    ? refused(
                            remote,
                            problem != null
                                    ? problem
                                    : "expected node " + expectedPeer + " at this address, but a client responded")
                    : Verdict.client();
        }
        Hello.Member member = (Hello.Member) hello;
        if (member.levels().peerProblem() == null && isBootstrappedAgain(member)) {
            return judgeStorage(remote, member);
        }
        String problem = memberProblem(expectedPeer, member);
        return problem == null ? judgeStorage(remote, member) : refused(remote, problem);
    }

    /**
     * Checks whether a member lost its disk and was restarted after the cluster's limits were raised. Its new bootstrap
     * record then differs from this node's record only in the larger limits. Such a member is treated as having lost
     * its data, rather than as belonging to another cluster.
     */
    private boolean isBootstrappedAgain(Hello.Member member) {
        KnownStorage known = storages.get(member.from());
        if (known == null
                || known.storageId() == member.storageId()
                || member.version() != Hello.PROTOCOL_VERSION
                || member.bootstrapRecord().equals(identity.bootstrapRecord())) {
            return false;
        }
        try {
            return BootstrapCheck.raisesLimits(
                    identity.bootstrapConfig(), BootstrapConfigCodec.decode(member.bootstrapRecord()));
        } catch (WireException e) {
            return false;
        }
    }

    /** {@return how the operator replaces a member of this group} */
    public ReplacementAdvice advice() {
        return identity.advice();
    }

    private Verdict judgeStorage(String remote, Hello.Member member) {
        if (members.isRemoved(member.from())) {
            return excluded(
                    remote,
                    "node " + member.from()
                            + " was removed from this cluster, and a removed id cannot be used again. Its directory"
                            + " can be deleted. To use the machine again, " + advice().reuse(),
                    Cause.REMOVED,
                    member);
        }
        long named = members.storage(member.from());
        KnownStorage known = known(member.from(), named == 0 ? member.storageId() : named);
        if (known.storageId() != member.storageId() && named == 0 && !members.isMember(identity.node())) {
            // This node is not a member and may have the wrong directory itself, so it does not refuse a member
            // permanently.
            return refused(
                    remote,
                    "node " + member.from() + " has storage " + hex(member.storageId()) + ", but node "
                            + identity.node() + ", which is not a member, knows it by storage id "
                            + hex(known.storageId()) + ". If the cluster was bootstrapped again, start node "
                            + identity.node()
                            + " with an empty directory. Leave the directories of the members as they are");
        } else if (known.storageId() != member.storageId()) {
            return excluded(
                    remote,
                    "node " + member.from() + " has storage " + hex(member.storageId())
                            + ", but is known here by storage id " + hex(known.storageId())
                            + ": it has lost its data, or a second process runs as this node. Start it with"
                            + " its original directory. If that directory is lost, " + advice().replace(member.from()),
                    Cause.ANOTHER_STORAGE,
                    member);
        }
        String problem =
                known.problem(member.bootCount(), member.incarnationId(), member.position(), member.restartPoint());
        if (problem != null) {
            return excluded(
                    remote,
                    "node " + member.from() + " has an old copy of storage " + hex(member.storageId())
                            + ": this node has seen " + problem
                            + ". Its directory was restored or copied, or has lost the end of its journal."
                            + " Start the node with the original directory, and run only one instance of it."
                            + " If the original is lost, " + advice().replace(member.from()),
                    Cause.OLD_COPY,
                    member);
        }
        known.canRead(member.bootCount(), member.levels(), member.instanceId());
        noteLagging();
        // Record the peer's levels before reading "required". mayRequire sets "required" before it reads the peers'
        // levels, so if the two run concurrently, at least one of them sees the conflict.
        return member.levels().covers(required)
                ? Verdict.peer(member.from())
                : refused(remote, "node " + member.from() + " " + ClusterFeatureLevels.lack(member.levels(), required));
    }

    private synchronized void noteLagging() {
        Set<Integer> found = new HashSet<>();
        for (Map.Entry<Integer, KnownStorage> peer : storages.entrySet()) {
            if (!members.isRemoved(peer.getKey()) && !peer.getValue().levels().covers(required)) {
                found.add(peer.getKey());
            }
        }
        lagging = required.equals(FeatureLevels.NONE) ? Set.of() : Set.copyOf(found); // All empty sets are one object.
    }

    /**
     * {@return the levels that a peer last announced; {@link FeatureLevels#NONE} if it has not connected since this
     * node started}
     */
    public FeatureLevels levels(int node) {
        KnownStorage storage = storages.get(node);
        return storage == null ? FeatureLevels.NONE : storage.levels();
    }

    /**
     * {@return whether a peer's state is known to come from this cluster's log} For that, the peer must have
     * completed a handshake. If this node knows the cluster's {@link InstanceId}, the peer must know one too.
     */
    public boolean hasVerifiedState(int node) {
        KnownStorage storage = storages.get(node);
        return storage != null
                && storage.hasAnnounced()
                && (storage.instanceId() != InstanceId.UNKNOWN || instanceId() == InstanceId.UNKNOWN);
    }

    /**
     * {@return whether an admitted peer lacks the levels that the log now requires} No messages are exchanged with such
     * a peer.
     */
    public boolean isLagging(int node) {
        return hasLagging() && lagging.contains(node);
    }

    /** {@return whether any peer is below the required feature levels} */
    public boolean hasLagging() {
        return !lagging.isEmpty();
    }

    /**
     * {@return whether a frame from a peer carries that peer's known storage id} Unlike {@link #problem}, this method
     * accepts the frames of any group.
     */
    public boolean admitsStorage(int node, Envelope envelope) {
        KnownStorage known = storages.get(node);
        if (known == null || known.storageId() != envelope.storageId() || !known.isDurable()) {
            return false;
        }
        known.seen(envelope.position());
        return true;
    }

    /** {@return a sentence that explains which required levels a peer lacks; empty if none are known} */
    public String lack(int node) {
        return isLagging(node) && hasAnnounced(node)
                ? "node " + node + " " + ClusterFeatureLevels.lack(levels(node), required)
                : "";
    }

    /** Raises the levels that peers must support. */
    public synchronized void require(FeatureLevels levels) {
        required = required.raisedTo(levels);
        noteLagging();
    }

    /**
     * Raises the levels that peers must support, unless a member has meanwhile reconnected without support for these
     * levels. Non-members do not block the change, because they might never become members.
     *
     * @return false if a member lacks the levels, in which case the required levels are unchanged
     */
    public synchronized boolean mayRequire(FeatureLevels levels) {
        FeatureLevels before = required;
        require(levels);
        if (lagging.stream().anyMatch(node -> members.isMember(node) && hasAnnounced(node))) {
            required = before;
            noteLagging();
            return false;
        }
        return true;
    }

    /** Refuses a member permanently, and notifies it so that it can stop. */
    private Verdict excluded(String remote, String problem, Cause cause, Hello.Member member) {
        Verdict verdict = refused(remote, problem);
        Hello.Exclusion exclusion =
                new Hello.Exclusion(cause, member.cluster(), member.from(), member.storageId(), member.bootCount());
        return verdict.withAnswer(HelloCodec.encode(
                new Hello.Refusal(Hello.PROTOCOL_VERSION, String.valueOf(verdict.refusal()), exclusion)));
    }

    /**
     * Checks whether a handshake message permanently refuses this node's storage. The refusal must specify the current
     * boot count.
     *
     * @param bytes the untrusted handshake message
     * @return the refusal; null if the message is not a permanent refusal, or refers to another node, storage or run
     */
    Hello.@Nullable Refusal exclusion(Bytes bytes) {
        try {
            if (HelloCodec.decode(bytes) instanceof Hello.Refusal refusal) {
                Hello.Exclusion exclusion = refusal.exclusion();
                return exclusion != null
                                && exclusion.cluster() == identity.cluster()
                                && exclusion.node() == identity.node()
                                && exclusion.storageId() == identity.storageId()
                                && exclusion.bootCount() == identity.bootCount()
                        ? refusal
                        : null;
            }
        } catch (WireException e) {
            return null; // The error has already been reported by judge().
        }
        return null;
    }

    private @Nullable String clientProblem(Hello.Client client) {
        if (client.version() != Hello.PROTOCOL_VERSION) {
            return versionProblem(client.version());
        } else if (client.cluster() != 0 && client.cluster() != identity.cluster()) {
            return "the client expects cluster " + hex(client.cluster())
                    + ", the cluster of the first member that it contacted; this is cluster " + hex(identity.cluster())
                    + ". If the cluster was restored or recreated, create a new client. Otherwise"
                    + " the members were started with different lists, quorums or limits, or the"
                    + " client lists members of two clusters";
        } else if (client.group() != identity.group()
                && !(client.acceptsHosts() && identity.group() == BootstrapConfig.CATALOG)) {
            return clientsGroupProblem(client.group());
        }
        return null;
    }

    private @Nullable String memberProblem(int expectedPeer, Hello.Member member) {
        if (member.version() != Hello.PROTOCOL_VERSION) {
            return versionProblem(member.version());
        } else if (member.levels().peerProblem() != null) {
            return "node " + member.from() + " " + member.levels().peerProblem();
        } else if (member.group() != identity.group()) {
            return groupProblem(member.group());
        } else if (!member.bootstrapRecord().equals(identity.bootstrapRecord())
                || member.cluster() != identity.cluster()) {
            return bootstrapMismatch(member);
        } else if (members.isOtherThan(member.firstChange())) {
            return "node " + member.from()
                    + " belongs to another cluster that has the same bootstrap configuration: the first"
                    + " membership change was " + hex(member.firstChange()) + " there, and "
                    + hex(members.firstChange())
                    + " here. One of the two clusters was bootstrapped by running an old start command on"
                    + " empty directories: stop its nodes";
        } else if (InstanceId.differ(member.instanceId(), instanceId())) {
            return "node " + member.from()
                    + " belongs to another cluster that was bootstrapped with the same configuration:"
                    + " its instance id is " + hex(member.instanceId()) + ", and that of node " + identity.node()
                    + " is " + hex(instanceId())
                    + ". One of the two runs on a data directory of the other cluster: stop that node, and keep"
                    + " its directory";
        } else if (member.from() == identity.node()) {
            int intended = expectedPeer != 0 ? expectedPeer : member.to();
            if (member.storageId() == identity.storageId() && intended != 0 && intended != identity.node()) {
                return "node " + identity.node() + " reached itself at the address of node " + intended
                        + RefusalTexts.addressAdvice(identity.node(), intended);
            }
            return "duplicate node id: the peer claims to be node " + member.from() + ", with storage "
                    + hex(member.storageId()) + ", but this node has the same id, with storage "
                    + hex(identity.storageId()) + "; start one of them with its own id and storage";
        } else if (expectedPeer != 0 && member.from() != expectedPeer) {
            return "expected node " + expectedPeer + " at this address, but node " + member.from() + " responded"
                    + RefusalTexts.addressAdvice(member.from(), expectedPeer);
        } else if (member.to() != 0 && member.to() != identity.node()) {
            return "its handshake is addressed to node " + member.to() + ", but this is node " + identity.node()
                    + RefusalTexts.addressAdvice(identity.node(), member.to());
        }
        return null;
    }

    private static String versionProblem(int version) {
        return "it speaks version " + version + " of the protocol, this node speaks " + Hello.PROTOCOL_VERSION
                + "; run compatible versions of the library";
    }

    private String clientsGroupProblem(int group) {
        if (identity.group() == BootstrapConfig.CATALOG) {
            return "this is a PaxosHost: call its groups with HostClient. PaxosClient and PaxosNode are for single"
                    + " nodes";
        } else if (group == BootstrapConfig.CATALOG) {
            return "this is a PaxosNode: call it with PaxosClient. HostClient and PaxosHost are for hosts";
        }
        return groupProblem(group);
    }

    private String groupProblem(int group) {
        return "it asks for group " + group + ", this node serves group " + identity.group();
    }

    /**
     * Describes a bootstrap record mismatch in words that are true for both nodes, because both nodes log the
     * description.
     */
    private String bootstrapMismatch(Hello.Member member) {
        BootstrapConfig theirs;
        try {
            theirs = BootstrapConfigCodec.decode(member.bootstrapRecord());
        } catch (WireException e) {
            return "node " + member.from() + " belongs to cluster " + hex(member.cluster()) + ", node "
                    + identity.node() + " to cluster " + hex(identity.cluster()) + " (" + e.getMessage() + ")";
        }
        boolean sameMeaning = BootstrapCheck.meanTheSame(theirs, identity.bootstrapConfig());
        return "node " + member.from() + " belongs to another cluster, or was bootstrapped differently: "
                + BootstrapCheck.differences(
                        theirs,
                        (member.from() == identity.node() ? "at the other node " : "at node ") + member.from(),
                        identity.bootstrapConfig(),
                        "at node " + identity.node())
                + (sameMeaning
                        ? ". The two are equivalent, but an earlier version compares them as text: start"
                                + " all members with addresses in lower case, and with 127.0.0.1 for this machine"
                        : ". Start all members with the same configuration")
                + ". A member that has never voted accepts the correction on its existing"
                + " directory; a member that has voted keeps its bootstrap configuration"
                + (sameMeaning
                        ? ". A member that first starts after others have voted needs a directory that"
                                + " the earlier version has formatted: empty that member's directory, and start"
                                + " the member once with the earlier version"
                        : "");
    }

    private Verdict refused(String remote, String problem) {
        return Verdict.refused(PeerText.oneLine("node " + identity.node() + " refuses " + remote + ": " + problem));
    }

    /**
     * Validates a frame's envelope, and records the sender's journal position.
     *
     * @param node the node that the connection belongs to
     * @return null if the frame is accepted, otherwise the reason for rejecting it
     */
    @Nullable
    public String problem(int node, Envelope envelope) {
        if (envelope.cluster() != identity.cluster() || envelope.group() != identity.group()) {
            return "it is for group " + envelope.group() + " of cluster " + hex(envelope.cluster());
        } else if (envelope.from() != node) {
            return "it names node " + envelope.from() + " as its sender";
        } else if (envelope.to() != identity.node()) {
            return "it is for node " + envelope.to();
        }
        KnownStorage known = storages.get(node);
        if (known == null || known.storageId() != envelope.storageId()) {
            return "it carries storage id " + hex(envelope.storageId())
                    + ", which is not the known storage id of that node";
        } else if (!known.isDurable()) {
            return "the sender's storage id is not durably recorded on this node yet";
        } else if (isLagging(node)) {
            return "it " + ClusterFeatureLevels.lack(known.levels(), required);
        }
        known.seen(envelope.position());
        return null;
    }

    private static String hex(long id) {
        return Long.toHexString(id);
    }

    /** {@return whether a peer has announced its levels since this node started} */
    boolean hasAnnounced(int node) {
        KnownStorage storage = storages.get(node);
        return storage != null && storage.hasAnnounced();
    }

    /** {@return whether this node knows a storage id of a peer} */
    public boolean hasMet(int node) {
        return storages.containsKey(node);
    }
}
