package dev.multipaxos.runtime.node;

import dev.multipaxos.core.Input;
import dev.multipaxos.core.Replica;
import dev.multipaxos.runtime.calls.CommandCheck;
import dev.multipaxos.runtime.execution.Applier;
import dev.multipaxos.runtime.execution.LogEvents;
import dev.multipaxos.runtime.group.EventLoop;
import dev.multipaxos.runtime.group.LoopParts;
import dev.multipaxos.runtime.group.NodeAssembly;
import dev.multipaxos.runtime.group.NodeRuntime;
import dev.multipaxos.runtime.group.Wiring;
import dev.multipaxos.runtime.journal.JournalJob;
import dev.multipaxos.runtime.journal.LogReader;
import dev.multipaxos.runtime.loop.JoinConfig;
import dev.multipaxos.runtime.loop.NodeSettings;
import dev.multipaxos.runtime.peer.NodeIdentity;
import dev.multipaxos.runtime.peer.PeerGate;
import dev.multipaxos.runtime.snapshot.SnapshotJob;
import dev.multipaxos.runtime.snapshot.Snapshots;
import dev.multipaxos.runtime.snapshot.TransferJob;
import dev.multipaxos.runtime.startup.ClusterJoin;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.wire.peer.Envelope;
import dev.multipaxos.wire.stored.PeerStorageRecord;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A node that uses the threads, storage and transport of a host. The node runs either the host's catalog or one of the
 * host's groups. It runs the same code as a standalone node.
 *
 * <p>Owned by the host's loop, except for {@link #calls} and the jobs. Each job runs on one thread at a time.
 *
 * @param <C> the command type
 * @param <R> the result type
 */
public final class HostedNode<C, R> {

    /** The stack size of a thread that runs {@link #check}. */
    public static final int CHECK_STACK_BYTES = NodeAssembly.CHECK_STACK_BYTES;

    private static final int FEW_SLOTS = 8;

    private final NodeRuntime<C, R> runtime;
    private final EventLoop loop;
    private final Replica replica;
    private final boolean usesEvents;
    private final NodeAssembly assembly;
    private final LoopParts parts;

    private HostedNode(NodeRuntime<C, R> runtime) {
        this.runtime = runtime;
        this.assembly = runtime.assembly();
        this.loop = assembly.loop();
        this.parts = loop.parts();
        this.replica = parts.replica();
        this.usesEvents = assembly.execution().usesEvents();
    }

    /**
     * Checks the required libraries and, for a joining node, discovers its cluster.
     *
     * @return the completed settings, whose transport may already be running
     * @throws IOException if the cluster cannot be discovered; in that case, all resources have been released
     */
    public static <C, R> NodeSettings<C, R> complete(NodeSettings<C, R> configured) throws IOException {
        NodeStart.checkLibraries(configured);
        JoinConfig joinConfig = configured.joinConfig();
        return joinConfig == null || joinConfig.foundingRecord().length() > 0
                ? configured
                : ClusterJoin.complete(configured, joinConfig);
    }

    /**
     * Opens the storage and replays its contents.
     *
     * @return the node, which does nothing until the host runs a turn (an iteration) of the node's event loop
     * @throws StorageException if the storage cannot be opened or read
     */
    public static <C, R> HostedNode<C, R> open(NodeSettings<C, R> settings, Wiring wiring) throws StorageException {
        HostedNode<C, R> node = new HostedNode<>(NodeStart.open(settings, wiring));
        if (!LogEvents.handlesSessionEnd(settings.stateMachine())) {
            node.parts.proposals().letSessionLapse();
        }
        return node;
    }

    /** Starts the transport and connects to the other members. */
    public void listen() throws IOException {
        NodeStart.listen(runtime);
    }

    /** {@return the entry point for calls, which any thread may use} */
    public NodeRuntime<C, R> calls() {
        return runtime;
    }

    public NodeIdentity identity() {
        return assembly.identity();
    }

    /** {@return the protocol state, for inspection only} */
    public Replica replica() {
        return replica;
    }

    // ---- turns

    /** Sets the callback that is run, on any thread, when the node needs a turn. */
    public void wakeBy(Runnable alarm) {
        parts.mailbox().wakeBy(alarm);
    }

    /**
     * Processes all pending events, and leaves the remaining work to the next call of {@link #visit}.
     *
     * @param isCrowded whether many groups are busy
     */
    public void briefTurn(boolean isCrowded) {
        loop.briefTurn(isCrowded);
    }

    /** {@return whether the only work left after a brief turn is to execute a few slots} */
    public boolean isCalm() {
        return !usesEvents
                && !loop.mayHaveCalls()
                && replica.leader() != 0
                && replica.chosenUpTo() >= Math.max(replica.top(), replica.knownUpTo())
                && replica.chosenUpTo() - replica.slotOut() < FEW_SLOTS
                && !replica.isHandingOver();
    }

    /** {@return a lower bound on the time until a command reaches its deadline, in nanoseconds} */
    public long nanosToDeadline(long nowNanos) {
        return parts.proposals().nanosToDeadline(nowNanos);
    }

    /** Runs a turn as a standalone node does, including the ticks that are due. Used for the catalog. */
    public void turn() {
        loop.turn();
    }

    /**
     * Runs a turn that advances the protocol's time by the given number of ticks, which may be zero. The turn also
     * checks deadlines.
     */
    public void visit(int ticks) {
        loop.visit(ticks);
    }

    /** Passes an input to the protocol. A turn must follow. */
    public void handle(Input input) {
        parts.driver().handle(input);
    }

    /** {@return whether no call is pending and no component needs polling} */
    public boolean isIdle() {
        return parts.proposals().isIdle()
                && parts.reads().isIdle()
                && parts.batcher().isEmpty()
                && !parts.snapshots().isRepairDue();
    }

    /**
     * {@return the nanoseconds until a timer or the node's session needs a call of {@link #visit}; {@link
     * Long#MAX_VALUE} if no such call is needed}
     */
    public long dueInNanos(long nowNanos) {
        long timer = replica().isLeader()
                ? TimeUnit.MILLISECONDS.toNanos(parts.batcher().dueInMillis())
                : Long.MAX_VALUE;
        return replica().leader() == 0
                ? Long.MAX_VALUE
                : Math.min(timer, parts.proposals().dueInNanos(nowNanos));
    }

    /** Releases memory that was allocated under high load. */
    public void shrink() {
        parts.proposals().shrink();
    }

    /** {@return the bytes that wait for the disk and the state machine} */
    public long backlogBytes() {
        return parts.storage().backlogBytes() + parts.apply().backlogBytes();
    }

    /** Fails all pending calls and rejects new calls. The node must not get another turn. */
    public void stop(@Nullable Throwable cause) {
        runtime.stop(cause);
    }

    // ---- peers

    /** {@return the receiver of incoming frames} */
    public PeerGate gate() {
        return assembly.gate();
    }

    /** {@return the members' addresses by id} Any thread may call this. */
    public Map<Integer, String> addresses() {
        return parts.addresses().members();
    }

    /**
     * {@return whether a frame from another host is accepted} Called on the catalog's node. That node also records how
     * far the journal of the sending host has advanced.
     */
    public boolean admits(Envelope envelope) {
        if (parts.handshake().problem(envelope.from(), envelope) != null) {
            return false;
        }
        PeerStorageRecord news = parts.handshake().recordToPersist(envelope.from());
        if (news != null) {
            parts.storage().note(news, replica().promised());
        }
        return true;
    }

    /**
     * Registers a member of a group without a handshake. The catalog's handshake with the member's host is used
     * instead.
     *
     * @param member the member's id
     * @param catalog the node that has {@linkplain #admits admitted} the member's host
     * @param host the id of that host
     * @param isReached whether that host is currently reachable
     */
    public void meet(int member, HostedNode<?, ?> catalog, int host, boolean isReached) {
        parts.handshake().borrow(member, catalog.parts.handshake(), host);
        gate().reachable(member, isReached);
    }

    /**
     * Lets a group use the feature levels that all hosts support, even if some of its members have not reported their
     * own levels yet. This is necessary because a group may be created while a member is offline.
     */
    public void trust(HostedNode<?, ?> catalog) {
        parts.featureLevelUpgrade().trust(catalog.parts.levels());
    }

    /** Marks a member that has left the group as unreachable. */
    public void forget(int member) {
        gate().reachable(member, false);
    }

    // ---- jobs

    public Snapshots snapshots() {
        return parts.snapshots();
    }

    public JournalJob journal() {
        return parts.storage();
    }

    public Applier apply() {
        return parts.apply();
    }

    public CommandCheck check() {
        return parts.check();
    }

    public LogReader reader() {
        return parts.reader();
    }

    public SnapshotJob snapshotJob() {
        return assembly.snapshotJob();
    }

    public TransferJob transfers() {
        return parts.transfers();
    }
}
