package dev.multipaxos.operator.backup;

import dev.multipaxos.PaxosException;
import dev.multipaxos.operator.backup.HostPositions.Replica;
import dev.multipaxos.operator.remote.AdminClient;
import dev.multipaxos.operator.remote.Waits;
import dev.multipaxos.wire.RefusalTexts;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Tracks how far one group has been copied, and which slot a quorum has confirmed as the end of the group's log. The
 * cursor also selects the replica to copy from, and moves on to the next replica after a failure. Owned by one thread.
 */
final class GroupCursor {
    static final long UNCONFIRMED = -1;

    private static final long RETRY_NANOS = AdminClient.RETRY_MILLIS * 1_000_000;

    /**
     * How long to wait for a response before another replica is asked. This applies only to requests that normally get
     * a quick response. The time doubles with each failure.
     */
    private static final long TIMEOUT_NANOS = 6_000_000_000L;

    private final int id;
    private final String name;
    private final AdminClient requests;
    private List<Replica> replicas = List.of(); // The replicas that have a state machine.
    private int host; // The host that is tried first.
    private long slot;
    private int restarts;
    private String restartReason = "";
    private long completeMillis;
    private long confirmedSlot = UNCONFIRMED;
    private long confirmedMillis;
    private @Nullable CompletableFuture<Long> barrier;
    private String barrierAddress = "";
    private long barrierMillis;
    private long barrierNanos;
    private String problem = "";
    private long failingNanos; // When the first of the consecutive failed attempts began.
    private int failures;
    private boolean isHopeless;
    private long retryNanos = System.nanoTime();

    /**
     * Creates a cursor for a group that has been copied up to {@code slot}. That copy includes every command
     * acknowledged before {@code completeMillis}.
     */
    GroupCursor(int id, String name, AdminClient requests, long slot, long completeMillis) {
        this.id = id;
        this.name = name;
        this.requests = requests;
        this.slot = slot;
        this.completeMillis = completeMillis;
    }

    int id() {
        return id;
    }

    String name() {
        return name;
    }

    AdminClient requests() {
        return requests;
    }

    /** {@return the last slot that was copied} */
    long slot() {
        return slot;
    }

    /**
     * {@return the time up to which the copy is complete} The copied slots include every command that was acknowledged
     * before that time.
     */
    long completeMillis() {
        return completeMillis;
    }

    /** {@return the slot that a quorum last confirmed as the end of the log, or {@link #UNCONFIRMED}} */
    long confirmedSlot() {
        return confirmedSlot;
    }

    boolean isConfirmed() {
        return confirmedSlot != UNCONFIRMED;
    }

    /** {@return whether the copy has reached a confirmed slot} */
    boolean isComplete() {
        return isConfirmed() && slot >= confirmedSlot;
    }

    /** {@return the last slot that is known to be chosen} */
    long knownSlot() {
        long known = Math.max(slot, confirmedSlot);
        for (Replica replica : replicas) {
            known = Math.max(known, replica.chosenUpTo());
        }
        return known;
    }

    void copied(long upTo) {
        slot = upTo;
        succeeded();
    }

    /** Records that the data that was copied so far is useless, because the group needs a new snapshot. */
    void restart(String why) {
        restarts++;
        restartReason = why;
    }

    int restarts() {
        return restarts;
    }

    /** {@return the reason for the last restart} */
    String restartReason() {
        return restartReason;
    }

    // ---- confirmation

    /** Discards the confirmation, so that the next poll requests a new one. */
    void reconfirm() {
        confirmedSlot = UNCONFIRMED;
        barrier = null;
    }

    /**
     * Records the replica positions from a poll that began at the given time, and tries to confirm where the log ends.
     * If a quorum of idle replicas reports the same last slot, that slot is confirmed without waking the quiescent
     * group. Otherwise this method requests a read index from one replica (a read barrier).
     */
    void polled(List<Replica> found, long polledMillis) {
        replicas = found.stream().filter(replica -> !replica.isWitness()).toList();
        if (isConfirmed()) {
            if (!isComplete() && replicas.stream().allMatch(replica -> replica.chosenUpTo() < confirmedSlot)) {
                failed("no reachable replica has the confirmed slot " + confirmedSlot, System.nanoTime());
            }
            return;
        }
        long idleSlot = idleSlot(found);
        if (idleSlot != UNCONFIRMED) {
            confirmed(idleSlot, polledMillis);
            return;
        }
        Replica from = barrier == null ? source(0) : null;
        if (from != null) {
            barrierMillis = System.currentTimeMillis();
            barrierNanos = System.nanoTime();
            barrierAddress = from.address();
            barrier = requests.readIndex(from.address());
        }
    }

    /**
     * {@return the last slot on which a quorum of idle replicas agrees, or {@link #UNCONFIRMED}} These replicas have
     * accepted nothing after that slot, so no later slot can have been chosen.
     */
    static long idleSlot(List<Replica> replicas) {
        for (Replica one : replicas) {
            int agreeing = 0;
            for (Replica other : replicas) {
                agreeing += other.idleQuorum() > 0 && other.chosenUpTo() == one.chosenUpTo() ? 1 : 0;
            }
            if (one.idleQuorum() > 0 && agreeing >= one.idleQuorum()) {
                return one.chosenUpTo();
            }
        }
        return UNCONFIRMED;
    }

    /** Handles the response to the read index request that {@link #polled} sent, once the request has ended. */
    void collectBarrier() throws IOException {
        CompletableFuture<Long> passed = barrier;
        if (passed != null && passed.isDone()) {
            barrier = null;
            try {
                confirmed(Waits.await(passed), barrierMillis);
            } catch (PaxosException.Unavailable e) {
                failed("no quorum confirmed where its log ends: " + e.getMessage(), barrierNanos);
            }
        } else if (passed != null && abandons(barrierAddress, barrierNanos, true)) {
            barrier = null;
        }
    }

    /**
     * Decides whether to give up a request. A request is given up if it will probably get no response, because the
     * replica has stopped or the replica's host hangs.
     *
     * @param isBrief whether a healthy host responds to such a request within a few seconds
     * @return whether the request was given up, in which case the caller must discard it
     */
    boolean abandons(String address, long startNanos, boolean isBrief) {
        if (replicas.stream().noneMatch(replica -> replica.address().equals(address))) {
            failed(address + ": the replica has stopped or moved", startNanos);
            return true;
        } else if (isBrief
                && replicas.size() > 1
                && System.nanoTime() - startNanos > TIMEOUT_NANOS << Math.min(failures, 4)) {
            failed(address + " does not respond", startNanos);
            return true;
        }
        return false;
    }

    /**
     * Treats the most advanced replica's last slot as the end of the log, although no quorum has confirmed it.
     * {@return whether there is a replica}
     */
    boolean acceptStale() {
        Optional<Replica> best = replicas.stream().max(Comparator.comparingLong(Replica::chosenUpTo));
        best.ifPresent(replica -> {
            host = replica.host();
            confirmed(replica.chosenUpTo(), 0);
        });
        return best.isPresent();
    }

    private void confirmed(long upTo, long beforeMillis) {
        barrier = null;
        confirmedSlot = upTo;
        confirmedMillis = beforeMillis;
        succeeded();
    }

    // ---- sources and failures

    /**
     * {@return the replica to ask next, among those that have reached the slot {@code needed}; null if there is none}
     */
    @Nullable
    Replica source(long needed) {
        List<Replica> eligible = replicas.stream()
                .filter(replica -> replica.chosenUpTo() >= needed)
                .toList();
        if (eligible.isEmpty()) {
            return null;
        }
        Replica first = eligible.get(host == 0 ? id % eligible.size() : 0); // Spread the groups over the hosts.
        Replica next = host == 0
                ? first
                : eligible.stream()
                        .filter(one -> one.host() >= host)
                        .findFirst()
                        .orElse(first);
        host = next.host();
        return next;
    }

    int replicaCount() {
        return replicas.size();
    }

    boolean mayRetry(long nowNanos) {
        return nowNanos - retryNanos >= 0;
    }

    void postpone() {
        retryNanos = System.nanoTime() + RETRY_NANOS;
    }

    void tryNextHost() {
        host++;
    }

    /** Skips a host that is busy with other groups, unless the remaining hosts may be those that have failed. */
    void skipBusyHost() {
        host += failures == 0 ? 1 : 0;
    }

    /** Records that an attempt, which began at the given time, has failed. */
    void failed(String why, long startNanos) {
        failingNanos = failures++ == 0 ? startNanos : failingNanos;
        problem = why;
        isHopeless = failures >= replicas.size()
                && System.nanoTime() - failingNanos >= requests.timeout().toNanos();
        tryNextHost();
        postpone();
    }

    /** Records that an attempt has succeeded. */
    void succeeded() {
        failures = 0;
        problem = "";
        isHopeless = false;
        if (isComplete()) {
            completeMillis = confirmedMillis; // The earlier value may be higher, if a clock was ahead.
        }
    }

    /** {@return why the last attempt failed; empty if it succeeded} */
    String problem() {
        return problem;
    }

    /** {@return whether every replica was tried, and the last one has denied the request} */
    boolean isDenied() {
        return failures >= replicas.size() && RefusalTexts.isDenial(problem);
    }

    /** {@return whether every replica was tried, and all attempts have failed for longer than the timeout} */
    boolean isHopeless() {
        return isHopeless;
    }
}
