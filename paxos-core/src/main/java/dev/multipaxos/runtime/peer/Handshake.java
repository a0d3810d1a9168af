package dev.multipaxos.runtime.peer;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Register;
import dev.multipaxos.runtime.execution.AgreedLevels;
import dev.multipaxos.spi.Transport.Verdict;
import dev.multipaxos.wire.Envelope;
import dev.multipaxos.wire.FoundingRecord;
import dev.multipaxos.wire.FoundingRecordCodec;
import dev.multipaxos.wire.Hello;
import dev.multipaxos.wire.Hello.Cause;
import dev.multipaxos.wire.HelloCodec;
import dev.multipaxos.wire.InstanceId;
import dev.multipaxos.wire.Levels;
import dev.multipaxos.wire.PeerText;
import dev.multipaxos.wire.Pinned;
import dev.multipaxos.wire.WireException;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Decides which peers may connect to this node, and validates their frames. A peer is <i>pinned</i> to the storage with
 * which it first connects, and its messages are ignored until that pin is durable. A peer that returns with a different
 * storage, or a stale copy of the pinned one, is refused permanently, because a node that lost its durable state must
 * not vote as if it still had it. A peer that lacks the feature levels that the log requires, or is about to require,
 * is refused until it supports them. Thread-safe.
 */
public final class Handshake {

    private final NodeIdentity identity;
    private final LongSupplier instanceId;
    private final Map<Integer, KnownStorage> storages = new ConcurrentHashMap<>();
    private volatile Register members;
    private boolean borrows; // loop only: another node on this host verifies and records peer storages
    private boolean contactRecorded; // loop only: the journal records a peer contact since the restart point
    private volatile Levels required = Levels.NONE; // this and the next field are written under this object's lock
    private volatile Set<Integer> lagging = Set.of(); // peers below the required levels

    /** For a node whose members never change. */
    public Handshake(NodeIdentity identity) {
        this(
                identity,
                Register.founded(Configuration.majority(identity.founding().members().stream()
                        .mapToInt(FoundingRecord.Founder::node)
                        .toArray())),
                () -> InstanceId.UNKNOWN);
    }

    /**
     * Creates the handshake logic of a node.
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
     * Records that a peer's pin is durable. Ignores pins from another cluster, made before this storage was
     * bootstrapped again.
     */
    public void pinned(Pinned peer) {
        if (peer.cluster() == 0 || peer.cluster() == identity.cluster()) {
            known(peer.node(), peer.storageId()).noted(peer);
        }
    }

    /**
     * Returns what is known of a node's storage. An initial member is pinned to its first storage until the log names
     * one. For other nodes only the log decides, so that meeting a duplicate first does not cause the legitimate
     * storage to be refused.
     */
    private KnownStorage known(int node, long storageId) {
        boolean pinned = identity.isFounder(node) && members.storage(node) == 0;
        return storages.compute(
                node,
                (id, known) -> known != null && (pinned || known.storageId() == storageId)
                        ? known
                        : new KnownStorage(identity.cluster(), node, storageId));
    }

    /**
     * Reuses, for a peer, the storage information that another node on this host has about the peer's host.
     * @param node the peer
     * @param judge the handshake that admitted the peer's host
     * @param host the id of the peer's host
     */
    public void borrow(int node, Handshake judge, int host) {
        borrows = true;
        storages.put(node, Objects.requireNonNull(judge.storages.get(host), "the host was let in"));
        noteLagging();
    }

    /** {@return whether a peer's storage is known but not on the disk yet} */
    public boolean awaitsDisk(int node) {
        KnownStorage storage = storages.get(node);
        return storage != null && !storage.isDurable();
    }

    /**
     * Returns the record to persist for an admitted peer. The caller must write it, because it is returned only once.
     * @return the record; null if the persisted one is recent enough
     */
    @Nullable
    public Pinned news(int node) {
        KnownStorage storage = storages.get(node);
        if (storage == null || borrows) {
            return null;
        }
        Pinned news = storage.news();
        if (!contactRecorded) { // any record makes the next start set a new restart point
            contactRecorded = true;
            return news == null ? storage.pinned() : news;
        }
        return news;
    }

    /** {@return the {@link InstanceId} of this node's state} */
    public long instanceId() {
        return instanceId.getAsLong();
    }

    /**
     * Builds this node's handshake message.
     * @param node the receiver; 0 if not known yet
     * @param position this node's durable journal position
     */
    Hello.Member hello(int node, long position) {
        return identity.hello(node, position, members.firstChange(), instanceId());
    }

    /**
     * Validates a handshake message, and pins the storage of a member that connects for the first time. The receiver of
     * a permanent refusal interprets it with {@link #exclusion}.
     * @param dialled the node that this node connected to, or 0 for an inbound connection
     * @param remote the remote address
     * @param bytes the handshake message
     * @return whether the connection is accepted
     */
    Verdict judge(int dialled, String remote, Bytes bytes) {
        Hello hello;
        try {
            hello = HelloCodec.decode(bytes);
        } catch (WireException e) {
            return refused(remote, "its greeting cannot be read: " + e.getMessage());
        }
        if (hello instanceof Hello.Refusal refusal) {
            return refused(remote, "it refuses this node: " + refusal.reason());
        }
        if (hello instanceof Hello.Client client) {
            String problem = clientProblem(client);
            return dialled != 0 || problem != null
                    ? refused(remote, problem != null ? problem : "node " + dialled + " was dialled, a client answered")
                    : Verdict.client();
        }
        Hello.Member member = (Hello.Member) hello;
        if (isFoundedAgain(member)) {
            return judgeStorage(remote, member);
        }
        String problem = memberProblem(dialled, member);
        return problem == null ? judgeStorage(remote, member) : refused(remote, problem);
    }

    /**
     * Checks whether a member has a newly formatted storage whose founding record differs only in having today's larger
     * limits. Such a member has lost its storage and does not belong to another cluster.
     */
    private boolean isFoundedAgain(Hello.Member member) {
        KnownStorage known = storages.get(member.from());
        if (known == null
                || known.storageId() == member.storageId()
                || member.version() != Hello.PROTOCOL_VERSION
                || member.foundingRecord().equals(identity.foundingBytes())) {
            return false;
        }
        try {
            return Founding.raisesLimits(identity.founding(), FoundingRecordCodec.decode(member.foundingRecord()));
        } catch (WireException e) {
            return false;
        }
    }

    private Verdict judgeStorage(String remote, Hello.Member member) {
        if (members.isRemoved(member.from())) {
            return excluded(
                    remote,
                    "node " + member.from()
                            + " was removed from this cluster, and a removed id never returns. Its directory can be"
                            + " deleted. To use the machine again, start it with an empty directory and a new node id, and add that",
                    Cause.REMOVED,
                    member);
        }
        long named = members.storage(member.from());
        KnownStorage known = known(member.from(), named == 0 ? member.storageId() : named);
        if (known.storageId() != member.storageId() && named == 0 && !members.isMember(identity.node())) {
            return refused( // a node that is not a member may be the one with the wrong directory, so it excludes no
                    // member
                    remote,
                    "node " + member.from() + " comes with storage " + hex(member.storageId()) + ", but node "
                            + identity.node()
                            + ", which is not a member, knows it by " + hex(known.storageId())
                            + ". If the cluster was bootstrapped again, start node " + identity.node()
                            + " with an empty directory. Leave the directories of the members as they are");
        } else if (known.storageId() != member.storageId()) {
            return excluded(
                    remote,
                    "node " + member.from() + " comes with storage " + hex(member.storageId())
                            + ", but is known here by "
                            + hex(known.storageId())
                            + ": it has lost its memory, or a second process runs as this node. Start it with the directory that it had."
                            + " If that is lost, the member is lost, too; the others go on as long as they are a majority",
                    Cause.ANOTHER_STORAGE,
                    member);
        }
        String problem = known.problem(member.bootCount(), member.lifeId(), member.position(), member.restartPoint());
        if (problem != null) {
            return excluded(
                    remote,
                    "node " + member.from() + " comes with an old copy of storage " + hex(member.storageId())
                            + ": seen here was " + problem
                            + ". Its directory was restored or copied, or has lost its end. Start the node with the original, and only once."
                            + " If that is lost, the member is lost, too; the others go on as long as they are a majority",
                    Cause.OLD_COPY,
                    member);
        }
        known.canRead(member.bootCount(), member.levels(), member.instanceId());
        noteLagging();
        return member.levels().covers(required) // read after noteLagging; mayRequire uses the opposite order
                ? Verdict.peer(member.from())
                : refused(remote, "node " + member.from() + " " + AgreedLevels.lack(member.levels(), required));
    }

    private synchronized void noteLagging() {
        lagging = required.equals(Levels.NONE)
                ? Set.of()
                : storages.entrySet().stream()
                        .filter(peer -> !members.isRemoved(peer.getKey()))
                        .filter(peer -> !peer.getValue().levels().covers(required))
                        .map(Map.Entry::getKey)
                        .collect(Collectors.toUnmodifiableSet());
    }

    /**
     * {@return the levels that a peer last announced; {@link Levels#NONE} if it has not connected since this node
     * started}
     */
    public Levels levels(int node) {
        KnownStorage storage = storages.get(node);
        return storage == null ? Levels.NONE : storage.levels();
    }

    /**
     * {@return whether a peer's state is known to come from this cluster's log} The peer must have verified its store,
     * and may lack an instance id only if this node does, too.
     */
    public boolean hasVerifiedState(int node) {
        KnownStorage storage = storages.get(node);
        return storage != null
                && storage.levels().covers(Levels.BOUND_STORES)
                && (storage.instanceId() != InstanceId.UNKNOWN || instanceId() == InstanceId.UNKNOWN);
    }

    /**
     * {@return whether an admitted peer lacks the levels that the log now requires} No messages are exchanged with such
     * a peer.
     */
    public boolean isLagging(int node) {
        return lagging.contains(node);
    }

    /** {@return a sentence that says why a peer is lagging; empty if it is not} */
    public String lack(int node) {
        return isLagging(node) ? "node " + node + " " + AgreedLevels.lack(levels(node), required) : "";
    }

    /** Raises the levels that peers must support. */
    public synchronized void require(Levels levels) {
        required = required.raisedTo(levels);
        noteLagging();
    }

    /**
     * Raises the levels that peers must support, unless a member has since reconnected without them. Non-members, which
     * may never become members, do not block the change.
     * @return false if a member lacks the levels, in which case nothing changes
     */
    public synchronized boolean mayRequire(Levels levels) {
        Levels before = required;
        require(levels);
        if (lagging.stream().anyMatch(members::isMember)) {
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
     * Checks whether a handshake message permanently refuses this storage at its current boot count.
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
            return null; // judge has already reported the error
        }
        return null;
    }

    private @Nullable String clientProblem(Hello.Client client) {
        if (client.version() != Hello.PROTOCOL_VERSION) {
            return versionProblem(client.version());
        } else if (client.cluster() != 0 && client.cluster() != identity.cluster()) {
            return "the client looks for cluster " + hex(client.cluster())
                    + ", to which the first member belongs that it has met; this is cluster " + hex(identity.cluster())
                    + ". Either the members were started with different lists, quorums or limits, or the client names members of"
                    + " two clusters";
        } else if (client.group() != identity.group()) {
            return clientsGroupProblem(client.group());
        }
        return null;
    }

    private @Nullable String memberProblem(int dialled, Hello.Member member) {
        if (member.version() != Hello.PROTOCOL_VERSION) {
            return versionProblem(member.version());
        } else if (member.group() != identity.group()) {
            return groupProblem(member.group());
        } else if (!member.foundingRecord().equals(identity.foundingBytes())
                || member.cluster() != identity.cluster()) {
            return foundedOtherwise(member);
        } else if (members.isOtherThan(member.firstChange())) {
            return "node " + member.from()
                    + " belongs to another cluster that was founded alike: the members there were changed"
                    + " first by " + hex(member.firstChange()) + ", and here by " + hex(members.firstChange())
                    + ". One of the two was founded by an old command on empty directories: stop its nodes";
        } else if (InstanceId.differ(member.instanceId(), instanceId())) {
            return "node " + member.from()
                    + " belongs to another cluster that was bootstrapped with the same configuration:"
                    + " its instance id is " + hex(member.instanceId()) + ", and that of node " + identity.node()
                    + " is " + hex(instanceId())
                    + ". One of the two runs on a data directory of the other cluster: stop that node, and keep its directory";
        } else if (member.from() == identity.node()) {
            return "duplicate node id: it says that it is node " + member.from() + ", with storage "
                    + hex(member.storageId()) + ", and so is this one, with storage " + hex(identity.storageId())
                    + "; start one of them with its own id and storage";
        } else if (!members.isMember(member.from()) && !member.levels().covers(Levels.MEMBERS)) {
            return "node " + member.from() + " is no member of this cluster; its members are " + members.members();
        } else if (dialled != 0 && member.from() != dialled) {
            return "node " + dialled + " was dialled, but node " + member.from() + " answers at its address";
        } else if (member.to() != 0 && member.to() != identity.node()) {
            return "it means to greet node " + member.to() + ", but this is node " + identity.node()
                    + "; the addresses of the two are mixed up";
        }
        return null;
    }

    private static String versionProblem(int version) {
        return "it speaks version " + version + " of the protocol, this node speaks " + Hello.PROTOCOL_VERSION
                + "; run versions of the library that know each other";
    }

    private String clientsGroupProblem(int group) {
        if (identity.group() == FoundingRecord.CATALOG) {
            return "this is a PaxosHost: call its groups with HostClient, and see how it is with PaxosHost.status()."
                    + " PaxosClient, PaxosNode and the command paxos are for single nodes";
        } else if (group == FoundingRecord.CATALOG) {
            return "this is a PaxosNode: call it with PaxosClient. HostClient and PaxosHost are for hosts";
        }
        return groupProblem(group);
    }

    private String groupProblem(int group) {
        return "it asks for group " + group + ", this node serves group " + identity.group();
    }

    /** Describes a founding record mismatch in words that are true for both nodes, because both log it. */
    private String foundedOtherwise(Hello.Member member) {
        FoundingRecord theirs;
        try {
            theirs = FoundingRecordCodec.decode(member.foundingRecord());
        } catch (WireException e) {
            return "node " + member.from() + " is of cluster " + hex(member.cluster()) + ", node " + identity.node()
                    + " of cluster " + hex(identity.cluster()) + " (" + e.getMessage() + ")";
        }
        boolean sameMeaning = Founding.meanTheSame(theirs, identity.founding());
        return "node " + member.from() + " belongs to another cluster, or was founded differently: "
                + Founding.differences(
                        theirs,
                        (member.from() == identity.node() ? "at the other node " : "at node ") + member.from(),
                        identity.founding(),
                        "at node " + identity.node())
                + (sameMeaning
                        ? ". Both mean the same, but an earlier version compares the texts: start all members with addresses in"
                                + " lower case, and with 127.0.0.1 for this machine"
                        : ". Start all members with the same")
                + ". A member that has never voted takes the correction, with the directory that it has; one that has voted keeps"
                + " what it was founded with"
                + (sameMeaning
                        ? ". A member that is started for the first time after others have voted joins them on a directory that the"
                                + " earlier version has formatted: empty its directory, and start that version once"
                        : "");
    }

    private Verdict refused(String remote, String problem) {
        return Verdict.refused(PeerText.oneLine("node " + identity.node() + " refuses " + remote + ": " + problem));
    }

    /**
     * Validates a frame's envelope, and records the sender's journal position.
     * @param node the node that the connection belongs to
     * @return null if the frame is accepted, otherwise the reason for rejecting it
     */
    @Nullable
    public String problem(int node, Envelope envelope) {
        if (envelope.cluster() != identity.cluster() || envelope.group() != identity.group()) {
            return "it is for group " + envelope.group() + " of cluster " + hex(envelope.cluster());
        } else if (envelope.from() != node) {
            return "it says that node " + envelope.from() + " sent it";
        } else if (envelope.to() != identity.node()) {
            return "it is for node " + envelope.to();
        }
        KnownStorage known = storages.get(node);
        if (known == null || known.storageId() != envelope.storageId()) {
            return "it comes from storage " + hex(envelope.storageId()) + ", which the node is not known by";
        } else if (!known.isDurable()) {
            return "its storage is not on this node's disk yet";
        } else if (isLagging(node)) {
            return "it " + AgreedLevels.lack(known.levels(), required);
        }
        known.seen(envelope.position());
        return null;
    }

    private static String hex(long id) {
        return Long.toHexString(id);
    }
}
