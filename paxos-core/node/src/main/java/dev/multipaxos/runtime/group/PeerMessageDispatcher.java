package dev.multipaxos.runtime.group;

import dev.multipaxos.core.Message;
import dev.multipaxos.core.Replica;
import dev.multipaxos.driver.OutOfLine;
import dev.multipaxos.runtime.base.loop.NodeLog;
import dev.multipaxos.runtime.base.loop.TurnClock;
import dev.multipaxos.runtime.cluster.leadership.AdmissionControl;
import dev.multipaxos.runtime.cluster.leadership.Leadership;
import dev.multipaxos.runtime.cluster.membership.FeatureLevelMonitor;
import dev.multipaxos.runtime.cluster.startup.Participation;
import dev.multipaxos.runtime.cluster.startup.StateSources;
import dev.multipaxos.runtime.replication.peer.FeatureLevelUpgrade;
import dev.multipaxos.runtime.replication.peer.Handshake;
import dev.multipaxos.runtime.replication.peer.NodeIdentity;
import dev.multipaxos.runtime.replication.peer.PeerGate;
import dev.multipaxos.runtime.replication.peer.PeerLinks;
import dev.multipaxos.runtime.replication.snapshot.SnapshotShortcut;
import dev.multipaxos.runtime.replication.snapshot.SnapshotShortcut.Offer;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.wire.FeatureLevels;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.peer.ControlMessage;
import dev.multipaxos.wire.peer.Envelope;
import dev.multipaxos.wire.peer.PeerCodec;
import dev.multipaxos.wire.peer.PeerFrames;
import dev.multipaxos.wire.stored.PeerStorageRecord;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;

/** Decodes frames from other members and dispatches them. Owned by the event loop. */
final class PeerMessageDispatcher implements PeerFrames {

    private static final OneLineLog LOG = NodeLog.of(PeerMessageDispatcher.class);

    private static final int WARNINGS_MAX = 1_000;

    private final int self;
    private final LoopParts parts;
    private final Handshake handshake;
    private final Replica replica;
    private final Leadership leadership;
    private final AdmissionControl admissionControl;
    private final TurnClock clock;
    private final long pauseNanos;
    private final Set<String> warned = new HashSet<>();
    private final AtomicLong refused = new AtomicLong();
    private final NodeIdentity identity;
    private final StateSources sources;
    private final SnapshotShortcut shortcut;

    private int sender; // the sender of the frame that is being read
    private boolean wasControlMessage;
    private boolean wasProbe;
    private boolean wasHeartbeat;
    private boolean wasPreVoteOfNonMember;
    private long lastFrameNanos;
    private long lastHeartbeatNanos;
    private long requests;
    private Participation participation = Participation.FULL;

    PeerMessageDispatcher(LoopParts parts) {
        GroupContext context = parts.context();
        this.self = context.node();
        this.parts = parts;
        this.handshake = parts.peers().network.handshake();
        this.replica = parts.replica();
        this.identity = context.identity();
        this.sources = new StateSources(self, replica, parts.peers().network);
        this.shortcut = new SnapshotShortcut(
                parts.apply().applier,
                parts.snapshot().snapshots,
                parts.peers().network::isWitness,
                (to, request) -> {
                    if (parts.peers().network.hasAnnounced(to)) {
                        parts.peers().network.send(to, request);
                    }
                },
                context.deadlines());
        this.leadership = parts.leader().leadership;
        this.admissionControl = parts.leader().admissionControl;
        this.clock = context.clock();
        this.lastFrameNanos = clock.nowNanos();
        this.lastHeartbeatNanos = lastFrameNanos - 2 * context.heartbeatNanos();
        this.pauseNanos = context.heartbeatNanos();
    }

    void restrictBy(Participation checks) {
        participation = checks;
    }

    /** {@return how often a follower has forwarded commands or requested a read index} */
    long requests() {
        return requests;
    }

    /**
     * {@return when the last frame arrived} Frames that a removed node gets too do not count: probes, fitness reports,
     * the pre-vote messages of non-members, and everything from a peer that may not supply state.
     */
    long lastFrameNanos() {
        return lastFrameNanos;
    }

    /** {@return when the last heartbeat of the current leader arrived} */
    long lastHeartbeatNanos() {
        return lastHeartbeatNanos;
    }

    /** {@return whether the last frame was of a kind that idle members exchange} */
    boolean wasRoutine() {
        return wasProbe || wasHeartbeat;
    }

    /** Decodes and dispatches one frame. */
    void read(PeerGate.PeerFrame frame) {
        sender = frame.node();
        parts.peers().network.links().onFrame(sender);
        wasControlMessage = false;
        wasProbe = false;
        wasHeartbeat = false;
        wasPreVoteOfNonMember = false;
        try {
            PeerCodec.decode(frame.frame(), this);
        } catch (WireException e) {
            refuse("the frame cannot be decoded: " + e.getMessage());
        }
        if (!wasProbe && !wasPreVoteOfNonMember && sources.isTrusted(sender)) {
            lastFrameNanos = clock.nowNanos();
        }
    }

    /** Drops an invalid frame, and logs a warning the first time that each kind of problem occurs. */
    private void refuse(String problem) {
        refused.incrementAndGet();
        if (warned.size() < WARNINGS_MAX && warned.add(sender + problem)) {
            LOG.warn(
                    "node {} drops a frame from node {}, and will drop similar frames without logging: {}",
                    self,
                    sender,
                    problem);
        }
    }

    /** {@return whether the last frame held a message outside the consensus protocol} */
    boolean wasControlMessage() {
        return wasControlMessage;
    }

    /** {@return the number of rejected frames} Any thread may call this. */
    long refused() {
        return refused.get();
    }

    private boolean isAdmitted(Envelope envelope) {
        String problem = handshake.problem(sender, envelope);
        if (problem == null) {
            PeerStorageRecord record = handshake.recordToPersist(sender);
            if (record != null) {
                parts.storage().note(record, replica.promised());
            }
            return true;
        } else if (handshake.awaitsDisk(sender) || replica.register().isRemoved(sender)) {
            refused.incrementAndGet(); // brief, normal conditions, so they are not logged
        } else {
            refuse(problem);
        }
        return false;
    }

    @Override
    public void onMessage(Envelope envelope, Message message) {
        OutOfLine.run(() -> dispatch(envelope, message));
    }

    private void dispatch(Envelope envelope, Message message) {
        wasHeartbeat = message instanceof Message.Heartbeat || message instanceof Message.HeartbeatAck;
        wasPreVoteOfNonMember = (message instanceof Message.PreVote || message instanceof Message.PreVoteReply)
                && !replica.register().isMember(sender);
        if (!isAdmitted(envelope)) {
            return;
        } else if (!parts.peers().bootstrapBarrier.isDone() || exceedsCapacity(message) || !takesPart()) {
            // dropping the message limits the disk and apply backlogs; the sender retransmits it
            refused.incrementAndGet();
        } else if (!sources.admits(envelope.from(), message)) {
            refused.incrementAndGet();
        } else if (message instanceof Message.CatchUpReply part
                && !shortcut.admits(
                        envelope.from(), part, parts.protocol().driver.replica().isLeader(), clock.nowNanos())) {
            return; // The request is repeated.
        } else if (!replacesFirstSlot(envelope.from(), message) && mayKeep(message)) {
            parts.peers().flow.receive(envelope.from(), envelope.storageId(), message, parts.protocol().driver);
            if (message instanceof Message.Heartbeat heartbeat
                    && heartbeat.ballot().equals(replica.leaderBallot())) {
                lastHeartbeatNanos = clock.nowNanos();
            }
        }
    }

    /**
     * A durable state machine's store may hold data that existed before slot 1, even if the application has not
     * declared such data. That data is not in the log. A node that joins a cluster with durable state machines
     * therefore begins with a snapshot, and never replays the log from slot 1.
     *
     * <p>Any other member without state begins with this node's verified snapshot, if there is one. It would otherwise
     * replay commands that this node no longer checks, with code that may have changed (decision 118).
     *
     * @return true if the message requests or carries slot 1 for such a node, and so must not be passed to the
     *     protocol
     */
    private boolean replacesFirstSlot(int from, Message message) {
        if (message instanceof Message.CatchUpRequest request
                && request.fromSlot() == 1
                && ((parts.apply().applier.isDurable() && !identity.isInitialMember(from))
                        || startsFromSnapshot(from, request))) {
            parts.protocol().transfers.onMissing(from, 1);
            return true;
        }
        return message instanceof Message.Accept accept
                && accept.slot() == 1
                && (parts.apply().applier.isDurable() || parts.apply().applier.isWitness())
                && !identity.isInitialMember(self);
    }

    /** A request that is not in parts comes from the change feed, which needs the log itself. */
    private boolean startsFromSnapshot(int from, Message.CatchUpRequest request) {
        return request.inParts()
                && parts.snapshot().snapshots.hasVerified()
                && !parts.peers().network.isWitness(from);
    }

    /**
     * Returns whether this node responds to protocol messages. Once a new node responds, it can become a member and
     * replace a healthy member. A new node therefore responds only if two conditions hold. Its disk must have free
     * space, and its seeds (the addresses through which it joins) must have confirmed that the node is in the right
     * cluster.
     */
    private boolean takesPart() {
        return (!admissionControl.isDiskFull() && !participation.isPending())
                || replica.register().isMember(self);
    }

    /**
     * Returns whether this node can read the values in a message. If the values raise the cluster's feature levels,
     * this node requires its peers to support the new levels from now on.
     */
    private boolean mayKeep(Message message) {
        FeatureLevels raised = FeatureLevelUpgrade.raisedBy(message);
        if (raised == null) {
            return true;
        } else if (!parts.context().execution().levels().canRead(raised)) {
            refuse("this node could not read the values in the frame: it "
                    + parts.context().execution().levels().lack(raised));
            return false;
        }
        handshake.require(raised);
        FeatureLevelMonitor.requireOfStorage(
                parts.storage(), parts.context().execution().levels(), raised);
        return true;
    }

    private boolean exceedsCapacity(Message message) {
        return replica.isTooFullFor(message) || (admissionControl.isBehind() && carriesValues(message));
    }

    private boolean carriesValues(Message message) {
        return message instanceof Message.Accept accept
                ? replica.wouldStore(accept)
                : message instanceof Message.CatchUpReply;
    }

    @Override
    public void onControlMessage(Envelope envelope, ControlMessage controlMessage) {
        OutOfLine.run(() -> dispatch(envelope, controlMessage));
    }

    private void dispatch(Envelope envelope, ControlMessage controlMessage) {
        int from = envelope.from();
        wasControlMessage = true;
        wasProbe = controlMessage instanceof ControlMessage.Probe || controlMessage instanceof ControlMessage.Fitness;
        if (!isAdmitted(envelope)) {
            return;
        }
        switch (controlMessage) {
            case ControlMessage.Probe probe -> onProbe(from, probe);
            case ControlMessage.Forward forward -> {
                requests++;
                parts.calls()
                        .forwarder
                        .onForward(
                                from,
                                forward,
                                leadership.isLeading() && replica.isLeader(),
                                replica.leader(),
                                clock.nowNanos());
            }
            case ControlMessage.ForwardReceipt receipt ->
                parts.apply().proposals.onReceipt(receipt);
            case ControlMessage.PinRequest _ -> {
                // The request asks whether this node has durably recorded the peer's storage id. The answer is always
                // yes,
                // because the frame would otherwise have been rejected.
                parts.peers().network.send(from, new ControlMessage.PinReply(envelope.storageId()));
                parts.peers().bootstrapBarrier.request(from); // This follows the response, so that the exchange ends.
            }
            case ControlMessage.PinReply reply -> {
                if (parts.peers().bootstrapBarrier.agrees(from, reply)) {
                    parts.storage().noteNow(parts.peers().bootstrapBarrier.record(), replica.promised());
                }
            }
            case ControlMessage.Addresses addresses ->
                parts.peers().network.addresses().learnAll(addresses.contacts());
            case ControlMessage.Fitness report -> parts.leader().fitness.onReport(from, report);
            case ControlMessage.DiskFull diskFull -> admissionControl.disks().onReport(from, diskFull);
            case ControlMessage.ResponsePending pending -> {
                if (pending.isPromise()
                        || sources.isTrusted(from)) { // Waiting for slots that are dropped would be futile.
                    parts.peers().flow.onResponsePending(from, pending, parts.protocol().driver);
                }
            }
            case ControlMessage.ForwardRefused refusal ->
                parts.apply().proposals.forwardRefused(refusal.id(), clock.nowNanos() + pauseNanos);
            case ControlMessage.CommandRefused refusal ->
                parts.apply().proposals.commandRefused(refusal);
            case ControlMessage.ReadIndex readIndex -> {
                requests++;
                parts.protocol().reads.onReadIndex(from, readIndex);
            }
            case ControlMessage.ReadIndexReply reply -> parts.protocol().reads.onReply(reply, clock.nowNanos());
            case ControlMessage.ServiceRequest request ->
                parts.calls().services.get(request.service()).onRequest(from, request);
            case ControlMessage.ServiceResponse response ->
                parts.calls().services.get(response.service()).onResponse(from, response);
            case ControlMessage.TransferLeadership wanted ->
                leadership.leadershipTransfers().onTransferLeadership(from, wanted);
            case ControlMessage.TransferLeadershipRefused refused ->
                leadership.leadershipTransfers().onRefused(from, refused);
            case ControlMessage.ReplicaDigest digest ->
                parts.protocol().divergenceDetector.onDigest(from, digest, clock.nowNanos());
            case ControlMessage.ChangeMembers wanted ->
                parts.members().changes.onChangeRequest(from, wanted.changeRequest());
            case ControlMessage.ChangeProgress progress ->
                parts.members().changes.onProgress(from, progress.progress());
            case ControlMessage.SnapshotMessage transfer -> {
                if (parts.peers().bootstrapBarrier.isDone()) { // no snapshot is installed during bootstrap
                    onSnapshots(from, transfer);
                }
            }
        }
    }

    private void onProbe(int from, ControlMessage.Probe probe) {
        PeerLinks links = parts.peers().network.links();
        if (probe.isResponse()) {
            boolean wasSilent = links.isSilent(from);
            links.onResponse(from, probe);
            if (wasSilent && !links.isSilent(from)) { // The member is ready again, so no call may wait out a backoff.
                leadership.onConnected(from);
            }
        } else {
            boolean cannotVote = parts.leader().voteObstacles.cannotVote(clock.nowNanos());
            ControlMessage.Probe.Votes votes = links.votes().report(self, cannotVote, replica.register());
            long writeNanos = parts.storage().writingNanos();
            parts.peers()
                    .network
                    .send(from, new ControlMessage.Probe(probe.sentNanos(), probe.isLong(), true, writeNanos, votes));
        }
    }

    private void onSnapshots(int from, ControlMessage.SnapshotMessage message) {
        switch (message) {
            case ControlMessage.SnapshotOffer _ when !sources.isTrusted(from) -> refused.incrementAndGet();
            case ControlMessage.SnapshotOffer offer -> {
                long lowestUseful = parts.apply().applier.isWitness()
                        ? parts.apply().applier.covered() + 1
                        : replica.slotOut();
                Offer verdict =
                        shortcut.judge(from, offer.id(), parts.peers().network.connected());
                if (verdict != Offer.DECLINE) {
                    parts.protocol().transfers.onOffer(from, offer, lowestUseful, verdict == Offer.FETCH);
                }
            }
            case ControlMessage.SnapshotRequest request ->
                parts.protocol().transfers.onRequest(from, request);
            case ControlMessage.SnapshotChunk chunk ->
                parts.protocol().transfers.onChunk(from, chunk);
            case ControlMessage.SnapshotGone gone -> parts.protocol().transfers.onGone(from, gone);
            case ControlMessage.SnapshotWanted wanted -> {
                if (!parts.snapshot().snapshots.distrustsRestore()
                        || parts.peers().network.isWitness(from)) {
                    parts.protocol()
                            .transfers
                            .onWanted(
                                    from,
                                    wanted.fromSlot(),
                                    parts.peers().network.isWitness(from));
                }
            }
        }
    }
}
