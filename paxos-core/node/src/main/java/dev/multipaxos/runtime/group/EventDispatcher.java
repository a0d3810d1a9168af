package dev.multipaxos.runtime.group;

import dev.multipaxos.NodeListener;
import dev.multipaxos.NodeStatus.Role;
import dev.multipaxos.PaxosException.StorageRefused;
import dev.multipaxos.core.Input;
import dev.multipaxos.runtime.base.loop.NodeLog;
import dev.multipaxos.runtime.base.loop.TurnClock;
import dev.multipaxos.runtime.calls.CallEvents;
import dev.multipaxos.runtime.calls.ChangeCall;
import dev.multipaxos.runtime.calls.ClientOutcomes;
import dev.multipaxos.runtime.calls.CommandCheck;
import dev.multipaxos.runtime.calls.GroupService;
import dev.multipaxos.runtime.calls.LeaderCalls;
import dev.multipaxos.runtime.calls.PendingProposals;
import dev.multipaxos.runtime.calls.ProposeCall;
import dev.multipaxos.runtime.calls.ReadCall;
import dev.multipaxos.runtime.calls.SlotsCall;
import dev.multipaxos.runtime.calls.SnapshotCall;
import dev.multipaxos.runtime.calls.TransferLeadershipCall;
import dev.multipaxos.runtime.calls.WatchCall;
import dev.multipaxos.runtime.cluster.leadership.AdmissionControl;
import dev.multipaxos.runtime.cluster.leadership.Leadership;
import dev.multipaxos.runtime.cluster.leadership.SlowdownDetector;
import dev.multipaxos.runtime.replication.journal.JournalEvents;
import dev.multipaxos.runtime.replication.peer.PeerEvents;
import dev.multipaxos.runtime.replication.peer.PeerGate;
import dev.multipaxos.runtime.replication.peer.RefusedCall;
import dev.multipaxos.runtime.replication.snapshot.SnapshotEvents;
import dev.multipaxos.runtime.replication.snapshot.Snapshots;
import dev.multipaxos.runtime.state.execution.ExecutionEvents;
import dev.multipaxos.runtime.state.execution.IntervalDigest;
import dev.multipaxos.runtime.state.execution.ReadTask;
import dev.multipaxos.runtime.state.execution.SnapshotRestorer;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.wire.Contact;
import dev.multipaxos.wire.client.ReadTerms.Guarantee;
import dev.multipaxos.wire.peer.ControlMessage;
import dev.multipaxos.wire.peer.Hello;
import dev.multipaxos.wire.stored.BootstrapConfirmedRecord;
import dev.multipaxos.wire.stored.LeaseLimit;
import dev.multipaxos.wire.stored.PeerStorageRecord;
import dev.multipaxos.wire.stored.RuntimeRecord;
import java.util.List;
import java.util.function.Consumer;

/** Dispatches events from other threads to the components of the event loop. Owned by the event loop. */
public final class EventDispatcher implements JournalEvents, PeerEvents, ExecutionEvents, CallEvents, SnapshotEvents {

    private static final OneLineLog LOG = NodeLog.of(EventDispatcher.class);

    private final int self;
    private final LoopParts parts;
    private final Leadership leadership;
    private final AdmissionControl admissionControl;
    private final PeerMessageDispatcher frames;
    private final TurnClock clock;

    EventDispatcher(int self, LoopParts parts, PeerMessageDispatcher frames) {
        this.self = self;
        this.parts = parts;
        this.leadership = parts.leader().leadership;
        this.admissionControl = parts.leader().admissionControl;
        this.frames = frames;
        this.clock = parts.context().clock();
    }

    // ---- calls

    @Override
    public void onPropose(ProposeCall<?> call) {
        if (admissionControl.isDiskFull()) {
            call.fail(admissionControl.refusal());
        } else {
            call.queued(parts.context().clock().nowNanos());
            parts.apply().proposals.add(call);
        }
    }

    @Override
    public void onRead(ReadCall<?> call) {
        parts.protocol().reads.add(call.terms().guarantee(), call);
    }

    @Override
    public void onWatch(WatchCall<?> watch) {
        parts.apply().applier.watch(watch);
    }

    @Override
    public void onSnapshotWanted(SnapshotCall call) {
        parts.snapshot().snapshots.requests().add(call);
    }

    @Override
    public void onTransferLeadership(TransferLeadershipCall call) {
        leadership.leadershipTransfers().add(call);
    }

    @Override
    public void onSlotsWanted(SlotsCall call) {
        call.completeFrom(parts.replica());
    }

    @Override
    public PendingProposals proposals() {
        return parts.apply().proposals;
    }

    @Override
    public LeaderCalls leaderCalls() {
        return parts.calls().leaderCalls;
    }

    @Override
    public void onChecked(CommandCheck.Checked commands) {
        Leadership.View view = leadership.view();
        commands.deliver(view.role() == Role.LEADER, view.leader());
    }

    @Override
    public void onClientReply(ClientOutcomes.ClientReply reply) {
        parts.peers().network.outbox().sendToClient(reply.connection(), reply.head(), reply.body());
    }

    @Override
    public void onClientLost(ClientOutcomes.ClientLost client) {
        closeClient(client.connection());
    }

    // ---- the network

    @Override
    public void onRefused(RefusedCall call) {
        parts.calls().clients.onNoRoom(call.connection(), call.id());
    }

    @Override
    public void closeClient(long connection) {
        parts.peers().network.outbox().closeClient(connection);
    }

    @Override
    public void onPeerFrame(PeerGate.PeerFrame frame) {
        frames.read(frame);
    }

    @Override
    public void onClientFrame(PeerGate.ClientFrame frame) {
        parts.calls()
                .clients
                .onFrame(
                        frame.connection(),
                        frame.caller(),
                        frame.frame(),
                        leadership.isLeading(),
                        leadership.leader(),
                        clock.nowNanos());
    }

    @Override
    public void onClientClosed(long connection) {
        parts.calls().clients.onClosed(connection);
    }

    @Override
    public void onHandshakeCompleted(PeerGate.HandshakeCompleted member) {
        Hello.Member hello = member.hello();
        PeerStorageRecord record = parts.peers().network.handshake().recordToPersist(hello.from());
        if (record != null) {
            parts.storage().noteNow(record, parts.replica().promised());
        }
        parts.peers().network.addresses().learnFromHandshake(hello.contact());
        if (parts.peers().bootstrapBarrier.isDone()) {
            parts.protocol().driver.handle(new Input.Met(hello.from(), hello.storageId()));
        }
    }

    @Override
    public void onContacts(List<Contact> contacts) {
        parts.peers().network.addresses().learnAll(contacts);
    }

    @Override
    public void onMembersWanted(ChangeCall call) {
        parts.members().changes.add(call);
    }

    /**
     * Called when a peer has refused this node. Stops the node if the refusal is sufficient evidence that the node's
     * data directory must not be used.
     */
    @Override
    public void onExcluded(Hello.Refusal refusal) {
        StorageRefused refused = parts.peers().bootstrapBarrier.judge(refusal);
        if (refused == null) {
            return;
        }
        if (refused.reason() != StorageRefused.Reason.OLD_COPY) {
            throw refused;
        }
        // Record the refusal durably. Peers detect a stale copy of a data directory because the copy holds less data
        // than the original did. Each start adds data to the copy. If the node could keep starting, the copy would
        // eventually hold enough data for the peers to accept it.
        parts.storage().refuse(refused);
    }

    @Override
    public void onRefusalKept(StorageRefused refused) {
        throw refused;
    }

    @Override
    public void onReachable(PeerGate.Reachable peer) {
        for (GroupService service : parts.calls().services) {
            service.onConnection(peer.node(), peer.connected());
        }
        if (peer.connected()) {
            parts.peers().network.onConnected(peer.node());
            parts.peers().bootstrapBarrier.request(peer.node());
            admissionControl.disks().connected(peer.node());
            parts.calls().leaderCalls.onConnected(peer.node());
            parts.protocol().divergenceDetector.onConnected(peer.node());
            leadership.onConnected(peer.node());
        } else {
            parts.peers().network.onDisconnected(peer.node());
            parts.members().changes.onDisconnected(peer.node());
        }
        parts.peers()
                .network
                .links()
                .reportReachability(parts.context().environment().listener());
    }

    @Override
    public void onFramesLost(int node, boolean wasSilent) {
        parts.peers().network.onFramesLost(node);
        leadership.onConnected(node);
        SlowdownDetector slowdowns = parts.leader().slowdowns;
        if (wasSilent && slowdowns != null) {
            slowdowns.onSilentConnection(node);
        }
    }

    @Override
    public void onPeerExited(int node) {
        parts.leader().failover.onPeerExited(node);
    }

    // ---- the journal

    @Override
    public void onNoted(RuntimeRecord record) {
        if (record instanceof PeerStorageRecord peer) {
            parts.peers().network.handshake().pinned(peer);
            parts.peers().bootstrapBarrier.request(peer.node());
        } else if (record instanceof BootstrapConfirmedRecord) {
            parts.peers().bootstrapBarrier.confirmed();
        } else if (record instanceof LeaseLimit limit) {
            parts.protocol().driver.handle(new Input.MayGrantLeases(limit.nanos()));
        }
    }

    @Override
    public void onLogRead(Input.LogRead found) {
        parts.protocol().driver.handle(found);
    }

    @Override
    public void onJournalDamaged(long upTo) {
        parts.snapshot().snapshots.onJournalDamaged(upTo);
        parts.snapshot()
                .snapshots
                .repair()
                .onVotesLost(parts.protocol().driver.replica().top());
        parts.calls().services.forEach(GroupService::onJournalDamaged);
    }

    @Override
    public void onSnapshotDamaged(long slot) {
        parts.snapshot().snapshots.onSnapshotDamaged(slot);
    }

    // ---- the state machine

    @Override
    public void onReadDiscarded(ReadTask read) {
        parts.protocol().reads.add(Guarantee.LINEARIZABLE, read);
    }

    @Override
    public void onOpenSessions(List<Long> ids) {
        parts.calls().batcher.onOpenSessions(ids);
    }

    @Override
    public void onInterval(IntervalDigest interval) {
        parts.protocol().divergenceDetector.onInterval(interval, clock.nowNanos());
    }

    @Override
    public void onStored(long slot) {
        parts.snapshot().snapshots.onStored(slot);
    }

    @Override
    public void onUnchanged(long slot) {
        parts.snapshot().snapshots.onUnchanged(slot);
    }

    @Override
    public void onNotCaptured(long slot, RuntimeException why) {
        parts.snapshot().snapshots.onFailed(slot, why);
    }

    @Override
    public void onInstalled(SnapshotRestorer.Restored snapshot) {
        long slot = snapshot.header().slot();
        parts.calls().services.forEach(service -> service.onInstalling(slot));
        parts.protocol().reader.installed(slot);
        parts.protocol()
                .driver
                .handle(new Input.Installed(slot, snapshot.header().register()));
        parts.apply().proposals.sendAgain();
        parts.snapshot().snapshots.onInstalled(Snapshots.View.of(snapshot));
        parts.protocol().transfers.installed(slot);
        parts.protocol().divergenceDetector.restored();
        leadership.publish();
    }

    @Override
    public void onKept(SnapshotRestorer.Restored snapshot) {
        parts.snapshot().snapshots.onKept(Snapshots.View.of(snapshot));
        parts.protocol().transfers.installed(snapshot.header().slot());
    }

    @Override
    public void onNotInstalled(SnapshotStore.Id id) {
        LOG.debug("node {} did not install the snapshot of slot {}", self, id.slot());
        parts.protocol().transfers.notInstalled(id);
    }

    // ---- snapshots

    @Override
    public Snapshots snapshots() {
        return parts.snapshot().snapshots;
    }

    @Override
    public void onSnapshotTaken(SnapshotStore.Id id) {
        parts.protocol().transfers.onTaken(id);
    }

    @Override
    public void onSnapshotReceived(SnapshotStore.Id id) {
        parts.apply().applier.install(id);
    }

    @Override
    public void onOutgoingMessage(int to, ControlMessage controlMessage) {
        parts.peers().network.send(to, controlMessage);
    }

    @Override
    public void onListenerEvent(Consumer<NodeListener> event) {
        event.accept(parts.context().environment().listener());
    }
}
