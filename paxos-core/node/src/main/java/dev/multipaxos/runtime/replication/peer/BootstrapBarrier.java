package dev.multipaxos.runtime.replication.peer;

import dev.multipaxos.PaxosException.StorageRefused;
import dev.multipaxos.PaxosException.StorageRefused.Reason;
import dev.multipaxos.runtime.base.loop.NodeLog;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.wire.peer.ControlMessage;
import dev.multipaxos.wire.peer.Hello;
import dev.multipaxos.wire.peer.Hello.Cause;
import dev.multipaxos.wire.stored.BootstrapConfirmedRecord;
import java.util.List;
import java.util.TreeSet;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Makes a node with a new data directory wait before it votes, promises or starts an election. The wait ends when a
 * majority of the <i>other</i> initial members have durably recorded the directory's storage id as this node's first
 * storage id ({@code docs/internals/protocol.md} §8, Identity). At most one data directory per node can pass this
 * barrier. A node with a wiped disk, or a duplicate process, therefore cannot vote again in slots in which the original
 * node has voted.
 * <p>The protocol core is not invoked until the wait ends. The end of the wait is recorded in the journal, so a node
 * waits only once for each data directory. Owned by the event loop.
 */
public final class BootstrapBarrier {
    private static final OneLineLog LOG = NodeLog.of(BootstrapBarrier.class);
    private static final long LOG_INTERVAL_NANOS = 5_000_000_000L;
    private static final long LOG_INTERVAL_NANOS_MAX = 60_000_000_000L;

    private final NodeIdentity identity;
    private final IntConsumer sendRequest;
    private final long retryNanos;
    private final int needed;
    // The initial members that have not confirmed this storage.
    private final TreeSet<Integer> silent = new TreeSet<>();
    private int agreed; // The number of initial members that have confirmed this storage.

    private boolean done;
    // Whether enough members have confirmed. The journal record that ends the wait may not be durable yet.
    private boolean enough;
    private volatile List<Integer> awaited;
    private long requestedNanos;
    private long loggedNanos;
    private long logIntervalNanos = LOG_INTERVAL_NANOS;

    /**
     * Starts the wait.
     *
     * @param sendRequest asks an initial member whether it has durably recorded this node's storage id
     * @param confirmed whether the journal records that the wait has ended
     * @param retryNanos the retry interval for members that have not responded
     */
    public BootstrapBarrier(
            NodeIdentity identity, IntConsumer sendRequest, boolean confirmed, long retryNanos, long nowNanos) {
        this.identity = identity;
        this.sendRequest = sendRequest;
        this.retryNanos = retryNanos;
        this.requestedNanos = nowNanos;
        this.loggedNanos = nowNanos;
        silent.addAll(identity.otherInitialMembers());
        // A member that joins later is identified by the log, and needs no confirmation.
        this.needed = identity.isInitialMember(identity.node()) ? needed(silent.size()) : 0;
        this.done = confirmed || needed == 0;
        this.awaited = done ? List.of() : List.copyOf(silent);
    }

    /**
     * Requires a majority, so that two data directories of one node cannot both be confirmed. If the cluster has only
     * one initial member, that member needs no confirmation.
     */
    private static int needed(int others) {
        return others == 0 ? 0 : others / 2 + 1;
    }

    /** {@return whether the wait is over, so that this node may vote} */
    public boolean isDone() {
        return done;
    }

    /**
     * {@return the initial members that have not confirmed this storage, ascending; empty once this node may vote} Any
     * thread may call this.
     */
    public List<Integer> awaited() {
        return awaited;
    }

    /**
     * Asks a member at once, if its confirmation is still needed. A request and its response get through only when both
     * nodes are connected and have durably recorded each other's storage id. A node therefore asks when it has
     * connected and when its record is durable. It also asks in return for a request, because the member may have been
     * the last to become ready.
     */
    public void request(int member) {
        if (!done && !enough && silent.contains(member)) {
            sendRequest.accept(member);
        }
    }

    /** Periodically asks the members that have not responded, because frames may be lost. */
    public void sendRequests(long nowNanos) {
        if (done || enough) {
            return;
        }
        if (nowNanos - requestedNanos >= retryNanos) {
            requestedNanos = nowNanos;
            silent.forEach(sendRequest::accept);
        }
        if (nowNanos - loggedNanos >= logIntervalNanos) {
            loggedNanos = nowNanos;
            logIntervalNanos = Math.min(2 * logIntervalNanos, LOG_INTERVAL_NANOS_MAX);
            LOG.info(
                    "node {} is starting for the first time and does not vote until other members"
                            + " have durably recorded its storage id. It needs {} more, and is waiting for"
                            + " nodes {}, which must be running. If an address in the list of members is"
                            + " wrong, correct it on all members and restart them on the same directories",
                    identity.node(),
                    needed - agreed,
                    silent);
        }
    }

    /**
     * Counts a confirmation. Returns true if it completes the majority, in which case {@link #record} must be written.
     */
    public boolean agrees(int from, ControlMessage.PinReply reply) {
        if (done || enough || reply.storageId() != identity.storageId() || !silent.remove(from)) {
            return false;
        }
        agreed++;
        enough = agreed >= needed;
        if (!enough) { // The last confirmation counts once the record is durable, because a crash would undo it.
            awaited = List.copyOf(silent);
        }
        return enough;
    }

    /**
     * Decides whether the node must stop after a peer has permanently refused its data directory. If the peer reports
     * that the directory is an old copy, the node always stops, because the peer has observed a later state of the
     * directory.
     *
     * <p>The peer may instead know this node by a different storage id. A node that joined later then stops, because
     * the peer has read that other id in the log. An initial member stops only if its own storage id is not confirmed
     * yet. A confirmed id has been recorded by a majority as the node's first storage id, so the other id must have
     * come from a duplicate process.
     *
     * @param refusal the peer's refusal, which refers to this storage
     * @return the exception that stops the node; null if the node continues
     */
    @Nullable
    public StorageRefused judge(Hello.Refusal refusal) {
        Cause cause = refusal.exclusion() == null
                ? Cause.ANOTHER_STORAGE
                : refusal.exclusion().cause();
        if (cause == Cause.REMOVED) { // Peers report a removal only after reading it in the log.
            return removed(identity, " The other member reported: " + fact(refusal));
        }
        // The log records a different storage id for this node.
        if (cause == Cause.ANOTHER_STORAGE && !identity.isInitialMember(identity.node())) {
            return new StorageRefused(
                    Reason.LOST_MEMORY,
                    "node id " + identity.node()
                            + " belongs to a member on another machine, or in another directory on this"
                            + " machine. If this node was that member, start it with its original directory,"
                            + " and run only one instance of it. Otherwise start it with join(…), an empty"
                            + " directory and a new id. Two nodes that join at the same time may pick the"
                            + " same free id. The other member reported: " + fact(refusal));
        }
        boolean old = cause == Cause.OLD_COPY;
        if (!old && done) {
            return null;
        }
        return old
                ? new StorageRefused(
                        Reason.OLD_COPY,
                        "the directory of node " + identity.node()
                                + " is an old copy, or another process runs on a copy of it. Start the node with"
                                + " the original directory, and run only one instance of it. If the original is"
                                + " lost, " + identity.advice().replace(identity.node())
                                + ". The other member reported: " + fact(refusal))
                : new StorageRefused(
                        Reason.LOST_MEMORY,
                        "node " + identity.node()
                                + " has lost its data, or was started twice: the other members know it by a"
                                + " different directory. Start the node with that directory, and run only one"
                                + " instance of it. If that directory is lost, "
                                + identity.advice().replace(identity.node()) + ". If this cluster has never"
                                + " served a call, empty the directories of all members and start them again. The"
                                + " other member reported: " + fact(refusal));
    }

    /** {@return the exception that stops a node that was permanently removed} */
    public static StorageRefused removed(NodeIdentity identity, String detail) {
        return new StorageRefused(
                Reason.REMOVED,
                "node " + identity.node()
                        + " was removed from the cluster: it is no longer needed, and its directory can"
                        + " be deleted. Remove the service that starts it. To use the machine again, "
                        + identity.advice().reuse() + ". With cluster(…), an empty directory is enough to join again."
                        + detail);
    }

    /**
     * {@return the first sentence of a refusal} The rest of the refusal is advice, which would duplicate the advice
     * that this class gives.
     */
    private static String fact(Hello.Refusal refusal) {
        return refusal.reason().split("\\. ", 2)[0];
    }

    /** {@return the journal record that ends the wait} */
    public BootstrapConfirmedRecord record() {
        return new BootstrapConfirmedRecord(identity.storageId());
    }

    /** Ends the wait once the record is durable. */
    public void confirmed() {
        done = true;
        awaited = List.of();
        LOG.info(
                "node {} votes from now on: {} of the other initial members have recorded its storage id",
                identity.node(),
                agreed);
    }
}
