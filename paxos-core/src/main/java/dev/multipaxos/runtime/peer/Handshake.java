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
 * Judges who may talk to this node, and what they send. A peer is <i>pinned</i> to the storage with which it came first: until
 * that is durable here nothing of what it says counts, and with another storage, or an old copy of that one, it is refused for
 * ever, because a node that lost its memory must not vote as if it had it. Who cannot read what is in the log, or will be, stays out until it
 * can. Thread-safe.
 */
public final class Handshake {

    private final NodeIdentity identity;
    private final LongSupplier instanceId;
    private final Map<Integer, KnownStorage> storages = new ConcurrentHashMap<>();
    private volatile Register members;
    private boolean borrows; // the loop's: another node of this host judges storages, and writes them down
    private boolean contactRecorded; // the loop's: the journal shows that a peer was met since the restart point
    private volatile Levels required = Levels.NONE; // changed under this lock, as is what follows
    private volatile Set<Integer> lagging = Set.of(); // the peers that can read less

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
     * Begins.
     *
     * @param identity who this node is
     * @param members what the log says of the members
     * @param instanceId supplies the current {@link InstanceId}, on any thread
     */
    public Handshake(NodeIdentity identity, Register members, LongSupplier instanceId) {
        this.instanceId = instanceId;
        this.contactRecorded = identity.restartPoint() == null;
        this.identity = identity;
        this.members = members;
    }

    /** The log says something new of the members. Who was removed is still heard where it is connected, so that it can learn it. */
    public synchronized void follow(Register now) {
        members = now;
        noteLagging();
    }

    /**
     * A peer's storage is on this node's disk; as a member of another cluster, before this storage was founded anew, it
     * says nothing here.
     */
    public void pinned(Pinned peer) {
        if (peer.cluster() == 0 || peer.cluster() == identity.cluster()) {
            known(peer.node(), peer.storageId()).noted(peer);
        }
    }

    /**
     * What is known of a node's storage. A founder has the one with which it came first, until the log names it. Of others the log alone says
     * which one counts: whoever met a twin first must not refuse the right one.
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
     * Knows a peer from now on as another node of this host knows the peer's host.
     *
     * @param node the peer
     * @param judge has let that host in
     * @param host the id of that host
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
     * Tells what is worth writing down of a peer that was let in. It must be written, as it is not told again.
     *
     * @param node the peer
     * @return a record; null if the disk knows enough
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
     * Greets.
     *
     * @param node whom; 0 if that is not known yet
     * @param position how far this node's journal is on the disk
     * @return the greeting
     */
    Hello.Member hello(int node, long position) {
        return identity.hello(node, position, members.firstChange(), instanceId());
    }

    /**
     * Judges a greeting; a member that is seen for the first time is remembered by its storage. What a refusal that is final says is
     * for its receiver to draw conclusions from: {@link #exclusion}.
     *
     * @param dialled the node that was dialled, or 0
     * @param remote where it comes from
     * @param bytes the greeting
     * @return whether it may stay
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
     * Whether a member comes with an empty storage that was just formatted with the limits of today, which are larger than those of the
     * founding: it belongs to no other cluster, but has lost its memory.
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
        return member.levels().covers(required) // read behind what was noted, as mayRequire reads that behind this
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

    /** {@return what a peer can read, as it said last; nothing special if it was not heard in this life} */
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

    /** {@return whether a peer that was let in before cannot read what is in the log now: nothing is said to it, or heard} */
    public boolean isLagging(int node) {
        return lagging.contains(node);
    }

    /** {@return a sentence that says why a peer is lagging; empty if it is not} */
    public String lack(int node) {
        return isLagging(node) ? "node " + node + " " + AgreedLevels.lack(levels(node), required) : "";
    }

    /** From now on a peer must be able to read this. */
    public synchronized void require(Levels levels) {
        required = required.raisedTo(levels);
        noteLagging();
    }

    /**
     * From now on a peer must be able to read this, unless a member has come back meanwhile that cannot. Who is none, and may never be one,
     * holds up nobody.
     *
     * @return false if one has; nothing has changed then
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

    /** Refuses for ever, and lets the other side know so that it can stop. */
    private Verdict excluded(String remote, String problem, Cause cause, Hello.Member member) {
        Verdict verdict = refused(remote, problem);
        Hello.Exclusion exclusion =
                new Hello.Exclusion(cause, member.cluster(), member.from(), member.storageId(), member.bootCount());
        return verdict.withAnswer(HelloCodec.encode(
                new Hello.Refusal(Hello.PROTOCOL_VERSION, String.valueOf(verdict.refusal()), exclusion)));
    }

    /**
     * Tells whether a greeting says that this very storage, in this life, is never let in.
     *
     * @param bytes the greeting; anything at all may be in it
     * @return the refusal; null if it is none, or none of that kind, or meant for another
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
            return null; // judge has said so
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

    /** Says it so that it is true on both sides, for it is logged on both. */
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
     * Checks what a frame says of itself, and remembers how far its sender's storage is.
     *
     * @param node the node that its connection belongs to
     * @param envelope the frame's envelope
     * @return null if it counts; else why not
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
