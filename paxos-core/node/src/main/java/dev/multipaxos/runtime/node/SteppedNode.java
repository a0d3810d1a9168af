package dev.multipaxos.runtime.node;

import dev.multipaxos.Consistency;
import dev.multipaxos.Freshness;
import dev.multipaxos.Members;
import dev.multipaxos.MembershipChange;
import dev.multipaxos.NodeStatus;
import dev.multipaxos.StateMachine;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Replica;
import dev.multipaxos.runtime.base.config.NodeSettings;
import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.runtime.group.GroupAssembly;
import dev.multipaxos.runtime.group.GroupRuntime;
import dev.multipaxos.runtime.group.Wiring;
import dev.multipaxos.spi.StorageException;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * A node without threads, for simulations. Its owner decides when each job runs. The node runs the same code as {@link
 * NodeRuntime}, except that it never blocks. To simulate a crash, discard the node. An exception from any step stops
 * the node permanently.
 *
 * <p>Not thread-safe.
 *
 * @param <C> the command type
 * @param <R> the result type
 */
public final class SteppedNode<C, R> {

    private final NodeRuntime<C, R> runtime;
    private final GroupAssembly parts;

    private SteppedNode(NodeRuntime<C, R> runtime) {
        this.runtime = runtime;
        this.parts = runtime.group().assembly();
    }

    /**
     * Opens the storage, replays its contents, and starts the transport.
     *
     * @return the node, which does nothing until its owner runs its jobs
     * @throws StorageException if the storage cannot be opened or read
     * @throws IOException if the transport cannot start
     */
    public static <C, R> SteppedNode<C, R> start(NodeSettings<C, R> settings, Wiring wiring)
            throws StorageException, IOException {
        NodeRuntime<C, R> runtime = NodeRuntime.open(settings, wiring);
        runtime.listen();
        return new SteppedNode<>(runtime);
    }

    /** {@return the runtime, on which a test can register background work} */
    public NodeRuntime<C, R> runtime() {
        return runtime;
    }

    // ---- calls

    /** {@return the member, which also accepts the calls that this class does not offer} */
    public GroupRuntime<C, R> group() {
        return runtime.group();
    }

    /** Proposes a command, like {@link dev.multipaxos.PaxosNode#propose(Object, Duration)}. */
    public CompletableFuture<R> propose(C command, Duration deadline) {
        return runtime.group().propose(command, deadline);
    }

    /**
     * Runs a read, like {@link dev.multipaxos.StateReader#readAt}, but does not pass the state machine to the query.
     */
    public <T> CompletableFuture<T> readAt(
            Freshness freshness, Function<StateMachine.Context, T> query, Duration deadline) {
        return runtime.group().read(freshness, query, deadline);
    }

    /** Runs a read, like {@link dev.multipaxos.PaxosNode#read(Consistency, Supplier, Duration)}. */
    public <T> CompletableFuture<T> read(Consistency consistency, Supplier<T> query, Duration deadline) {
        return runtime.group().read(Freshness.of(consistency), at -> query.get(), deadline);
    }

    /**
     * Takes a snapshot, like {@link dev.multipaxos.PaxosNode#snapshot}.
     *
     * @return the slot of the snapshot
     */
    public CompletableFuture<Long> snapshot() {
        return runtime.group().snapshot();
    }

    /**
     * Transfers leadership, like {@link dev.multipaxos.PaxosNode#transferLeadership(int)}.
     *
     * @param to the target, or 0 for the most up-to-date member
     * @return the id of the new leader
     */
    public CompletableFuture<Integer> transferLeadership(int to, Duration deadline) {
        return runtime.group().transferLeadership(to, deadline);
    }

    /** Requests a membership change, like {@link dev.multipaxos.PaxosNode#members}. */
    public MembershipChange changeMembers(Members.Request request) {
        return runtime.group().changeMembers(request);
    }

    // ---- the loop

    /** {@return whether events are waiting for a turn of the event loop} */
    public boolean hasEvents() {
        return parts.mailbox().hasEvents();
    }

    /** {@return when a turn is due even without events, on the clock of {@link TimeSource#nanoTime}} */
    public long nextTickNanos() {
        return runtime.loop().nextTickNanos();
    }

    /** Runs one turn of the loop. */
    public void turn() {
        runtime.loop().turn();
    }

    // ---- the journal

    /** {@return whether records wait to be written} */
    public boolean hasRecords() {
        return runtime.journal().hasWork();
    }

    /**
     * Appends the pending records. {@link #sync} must be called before the next write.
     *
     * @throws StorageException if the records cannot be written
     */
    public void write() throws StorageException {
        runtime.journal().write();
    }

    /**
     * Syncs the written records, if any operation is waiting for them to become durable.
     *
     * @throws StorageException if the sync fails
     */
    public void sync() throws StorageException {
        runtime.journal().sync();
    }

    /**
     * Notifies the storage that no writes are pending. Repeat the call periodically, so that the storage can detect
     * freed space.
     *
     * @throws StorageException if the storage fails
     */
    public void idle() throws StorageException {
        runtime.journal().idle();
    }

    /** {@return whether a member's catch-up request waits for values that are no longer in memory} */
    public boolean hasCatchUpRequests() {
        return parts.reader().hasWork();
    }

    /**
     * Serves one catch-up request from the journal.
     *
     * @throws StorageException if the journal cannot be read
     */
    public void serveCatchUpRequest() throws StorageException {
        parts.reader().serveNext();
    }

    /** {@return whether a captured state waits to be written as a snapshot} */
    public boolean hasCaptured() {
        return parts.snapshotJob().hasWork();
    }

    /** Writes the captured state to the snapshot store. */
    public void writeSnapshot() {
        parts.snapshotJob().writeNext();
    }

    /** {@return whether a snapshot transfer to or from another member can make progress} */
    public boolean hasTransfers() {
        return parts.transfers().hasWork();
    }

    /** Advances the snapshot transfers. */
    public void transfer() {
        parts.transfers().work();
    }

    // ---- the state machine

    /** {@return whether chosen slots or reads wait for the state machine} */
    public boolean hasChosen() {
        return parts.apply().hasWork() || parts.check().hasWork();
    }

    /** Validates the waiting commands without executing any, and returns whether there were some. */
    public boolean checkCommands() {
        boolean hasWork = parts.check().hasWork();
        parts.check().workOff();
        return hasWork;
    }

    /**
     * Executes waiting slots and reads.
     *
     * @param most the maximum number of slots and reads
     */
    public void execute(int most) {
        parts.check().workOff();
        parts.apply().work(most);
    }

    // ---- the node

    /** {@return the protocol state, for inspection only} */
    public Replica replica() {
        return parts.driver().replica();
    }

    /** {@return the status, like {@link dev.multipaxos.PaxosNode#status}} */
    public NodeStatus status() {
        return runtime.group().status();
    }

    /** {@return whether a message waits for the disk} */
    public boolean isHoldingBack() {
        return parts.driver().parked() > 0;
    }

    /**
     * {@return whether the node may vote with this storage} During bootstrap, the other initial members must first
     * confirm the storage id.
     */
    public boolean isConfirmed() {
        return parts.bootstrapBarrier().isDone();
    }

    /** {@return whether the node would serve a read now without contacting other members} */
    public boolean holdsLease() {
        return parts.loop().holdsLease();
    }

    /** {@return the encoded bootstrap configuration of the cluster} */
    public Bytes bootstrapRecord() {
        return parts.identity().bootstrapRecord();
    }

    /** {@return the id of the open storage} */
    public long storageId() {
        return parts.identity().storageId();
    }

    /** {@return the number of times that the storage was opened} */
    public long bootCount() {
        return parts.identity().bootCount();
    }

    /**
     * Stops the node gracefully: ends all calls, writes the pending records, and closes storage and transport.
     *
     * @throws StorageException if the records cannot be written
     */
    public void close() throws StorageException {
        runtime.closeWithoutThreads();
    }
}
