package dev.multipaxos.runtime;

import dev.multipaxos.core.Input;
import dev.multipaxos.core.Replica;
import dev.multipaxos.runtime.calls.CommandCheck;
import dev.multipaxos.runtime.execution.Applier;
import dev.multipaxos.runtime.execution.LogEvents;
import dev.multipaxos.runtime.journal.JournalJob;
import dev.multipaxos.runtime.journal.LogReader;
import dev.multipaxos.runtime.loop.Joining;
import dev.multipaxos.runtime.loop.NodeSettings;
import dev.multipaxos.runtime.peer.NodeIdentity;
import dev.multipaxos.runtime.peer.PeerGate;
import dev.multipaxos.runtime.snapshot.SnapshotJob;
import dev.multipaxos.runtime.snapshot.Snapshots;
import dev.multipaxos.runtime.snapshot.TransferJob;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.wire.Envelope;
import dev.multipaxos.wire.Pinned;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A node whose threads and ports are those of a host: its catalog, or one of its groups. What runs is what a single
 * node runs.
 *
 * <p>Owned by the host's loop, but for its jobs, of which each is worked on by one thread at a time, and for
 * {@link #calls}.
 *
 * @param <C> commands
 * @param <R> their answers
 */
public final class HostedNode<C, R> {

    /** The stack of a thread that does {@link #check}. */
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
     * Checks the libraries, and finds the cluster of a node that joins one.
     *
     * @return the settings with all that was missing; perhaps with a transport that runs already
     * @throws IOException if that fails; everything was released
     */
    public static <C, R> NodeSettings<C, R> complete(NodeSettings<C, R> told) throws IOException {
        NodeStart.checkLibraries(told);
        Joining joining = told.joining();
        return joining == null || joining.foundingRecord().length() > 0 ? told : JoinStart.complete(told, joining);
    }

    /**
     * Opens the storage and executes what it holds.
     *
     * @return the node, which does nothing until it is given turns
     * @throws StorageException if the storage cannot be had or read
     */
    public static <C, R> HostedNode<C, R> open(NodeSettings<C, R> settings, Wiring wiring) throws StorageException {
        HostedNode<C, R> node = new HostedNode<>(NodeStart.open(settings, wiring));
        if (!LogEvents.mindsSessions(settings.stateMachine())) {
            node.parts.proposals().letSessionLapse();
        }
        return node;
    }

    /** Starts its transport, and dials the other members. */
    public void listen() throws IOException {
        NodeStart.listen(runtime);
    }

    /** {@return what takes calls; any thread} */
    public NodeRuntime<C, R> calls() {
        return runtime;
    }

    public NodeIdentity identity() {
        return assembly.identity();
    }

    /** {@return the protocol, to look at} */
    public Replica replica() {
        return replica;
    }

    // ---- turns

    /** Says who is told, on any thread, that the node needs a turn. */
    public void wakeBy(Runnable alarm) {
        parts.mailbox().wakeBy(alarm);
    }

    /**
     * Lets everything happen that has arrived, and leaves the rest to the next visit.
     *
     * @param isCrowded whether many groups are busy
     */
    public void briefTurn(boolean isCrowded) {
        loop.briefTurn(isCrowded);
    }

    /** {@return whether, after a brief turn, nothing is left to do but to execute a few slots} */
    public boolean isCalm() {
        return !usesEvents
                && !loop.mayHaveCalls()
                && replica.leader() != 0
                && replica.chosenUpTo() >= Math.max(replica.top(), replica.knownUpTo())
                && replica.chosenUpTo() - replica.slotOut() < FEW_SLOTS
                && !replica.isHandingOver();
    }

    /** {@return for how many nanoseconds at least no command reaches its deadline} */
    public long nanosToDeadline(long nowNanos) {
        return parts.proposals().nanosToDeadline(nowNanos);
    }

    /** Takes a turn as a single node does, with the ticks that are due: for the catalog. */
    public void turn() {
        loop.turn();
    }

    /** Takes a turn in which so many ticks pass, perhaps none, and deadlines are looked at. */
    public void visit(int ticks) {
        loop.visit(ticks);
    }

    /** Tells the protocol something; a turn must follow. */
    public void handle(Input input) {
        parts.driver().handle(input);
    }

    /** {@return whether no call is open, and nothing else has to be looked at again and again} */
    public boolean isIdle() {
        return parts.proposals().isIdle()
                && parts.reads().isIdle()
                && parts.batcher().isEmpty()
                && !parts.snapshots().isRepairDue();
    }

    /** {@return in how many nanoseconds a timer or its session needs a visit; {@link Long#MAX_VALUE} if never} */
    public long dueInNanos(long nowNanos) {
        long timer = replica().isLeader()
                ? TimeUnit.MILLISECONDS.toNanos(parts.batcher().dueInMillis())
                : Long.MAX_VALUE;
        return replica().leader() == 0
                ? Long.MAX_VALUE
                : Math.min(timer, parts.proposals().dueInNanos(nowNanos));
    }

    /** Gives back memory that much work has needed. */
    public void shrink() {
        parts.proposals().shrink();
    }

    /** {@return the bytes that wait for the disk and the state machine} */
    public long backlogBytes() {
        return parts.storage().backlogBytes() + parts.apply().backlogBytes();
    }

    /** Ends every call, and takes no more. It must get no further turn. */
    public void stop(@Nullable Throwable cause) {
        runtime.stop(cause);
    }

    // ---- peers

    /** {@return what takes the frames that arrive} */
    public PeerGate gate() {
        return assembly.gate();
    }

    /** {@return where the members can be reached, by their ids; any thread} */
    public Map<Integer, String> addresses() {
        return parts.addresses().members();
    }

    /**
     * {@return whether a frame of another host counts} Of a catalog, which writes down how far that host's storage has
     * come.
     */
    public boolean admits(Envelope envelope) {
        if (parts.handshake().problem(envelope.from(), envelope) != null) {
            return false;
        }
        Pinned news = parts.handshake().news(envelope.from());
        if (news != null) {
            parts.storage().note(news, replica().promised());
        }
        return true;
    }

    /**
     * Introduces a member of a group, in place of its greeting.
     *
     * @param member its id
     * @param catalog has {@linkplain #admits admitted} its host
     * @param host the id of that host
     * @param isReached whether that can be reached now
     */
    public void meet(int member, HostedNode<?, ?> catalog, int host, boolean isReached) {
        parts.handshake().borrow(member, catalog.parts.handshake(), host);
        gate().reachable(member, isReached);
    }

    /**
     * A group need not hear all members before it uses what all hosts can read: it may be created while one is away.
     */
    public void trust(HostedNode<?, ?> catalog) {
        parts.raising().trust(catalog.parts.levels());
    }

    /** A member of a group has left it. */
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
