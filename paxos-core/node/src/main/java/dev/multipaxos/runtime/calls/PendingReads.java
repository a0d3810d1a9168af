package dev.multipaxos.runtime.calls;

import dev.multipaxos.core.Input;
import dev.multipaxos.core.Replica;
import dev.multipaxos.driver.Driver;
import dev.multipaxos.runtime.base.loop.Deadlines;
import dev.multipaxos.runtime.base.loop.StopReason;
import dev.multipaxos.runtime.replication.peer.Outbox;
import dev.multipaxos.runtime.state.clock.LeaseClock;
import dev.multipaxos.runtime.state.execution.Applier;
import dev.multipaxos.runtime.state.execution.ReadTask;
import dev.multipaxos.wire.client.ReadTerms.Guarantee;
import dev.multipaxos.wire.peer.ControlMessage;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.LongPredicate;
import java.util.function.Predicate;

/**
 * Obtains a read index for pending reads. The reads that arrive in one turn of the event loop share one request. If
 * this node is the leader, the request goes to its own {@link Replica}, the object that runs the Paxos protocol.
 * Otherwise it goes to the leader or to a quorum of members. If the request is refused, the reads are retried with the
 * leader until their deadline. Owned by the event loop.
 */
public final class PendingReads implements Deadlines.Task {

    /** The source of a read index. */
    private enum ReadIndexSource {
        THIS_NODE,
        LEADER,
        MEMBERS
    }

    /** The reads that share one read index request. A number, the token, identifies the request. */
    private record ReadIndexRound(
            List<ReadTask> reads, List<ReadIndexRequester> requesters, ReadIndexSource source, long requestedNanos) {}

    /** A member that requests a read index for its own reads. */
    private record ReadIndexRequester(int node, long id) {}

    /** The interval for checking reads that have their read index, such as the queries of watches. */
    private static final long READY_CHECK_NANOS = 100_000_000;

    private final Outbox outbox;
    private final Deadlines.Timer timer;
    private final Applier apply;
    private final LeaseClock lease;
    private final LastReadIndex lastReadIndex;
    private final LoneReadIndex loneReadIndex = new LoneReadIndex();
    private final long retryNanos;
    private final long pauseNanos;

    private List<ReadTask> waiting = new ArrayList<>(); // not yet requested, or refused
    private List<ReadTask> leaderless = new ArrayList<>(); // this turn's quorum reads
    private final List<ReadTask> leased = new ArrayList<>(); // this turn's lease reads
    private List<ReadIndexRequester> requesters = new ArrayList<>(); // this turn's requests from members
    private boolean renews; // whether to refresh the read index although no read waits for it
    private final Map<Long, ReadIndexRound> inFlight = new LinkedHashMap<>(); // by token
    private final List<ReadTask> ready = new ArrayList<>(); // passed to the apply thread; kept to enforce deadlines
    private final List<BookmarkedRead> ahead = new ArrayList<>(); // passed on too; the next poll asks for a read index
    private long lastToken;
    private int requestedLeader; // the leader to which the last request was sent
    private boolean pausing;
    private long pausedNanos;

    /**
     * Creates an empty set of reads.
     *
     * @param lease provides the lease state and the time
     * @param retryNanos how long to wait for a response
     * @param pauseNanos how long to wait after a refusal
     * @param firstToken the starting value for the tokens that identify read index requests. It must exceed the tokens
     *     that this node used before a restart, so that a late response cannot match a new request.
     */
    public PendingReads(
            Outbox outbox,
            Applier apply,
            LeaseClock lease,
            Deadlines deadlines,
            long retryNanos,
            long pauseNanos,
            long firstToken) {
        this.outbox = outbox;
        this.timer = deadlines.expiryTimer(this);
        this.apply = apply;
        this.lease = lease;
        this.lastReadIndex = new LastReadIndex(lease::nanoTime);
        this.retryNanos = retryNanos;
        this.pauseNanos = pauseNanos;
        this.lastToken = firstToken;
    }

    public void add(Guarantee guarantee, ReadTask read) {
        timer.poll();
        switch (guarantee) {
            case LINEARIZABLE -> waiting.add(read);
            case LEASE -> leased.add(read);
            case QUORUM -> leaderless.add(read);
            case LOCAL -> {
                if (read.terms().ageNanos() == 0) {
                    serveLocally(read, 0);
                } else {
                    serveByAge(read);
                }
            }
        }
    }

    /**
     * Serves a bounded-staleness read locally if the last read index was obtained recently enough. A new read index is
     * requested before the last one becomes too old.
     */
    private void serveByAge(ReadTask read) {
        long ageNanos = read.terms().ageNanos();
        if (lastReadIndex.isYounger(ageNanos)) {
            renews |= !lastReadIndex.isYounger(ageNanos / 2);
            serveLocally(read, lastReadIndex.slot());
        } else {
            waiting.add(read);
        }
    }

    /**
     * Serves a read once a slot and the read's bookmark are executed. A bookmark from this log usually arrives before
     * the next poll, so only a read that is still waiting then asks for a read index.
     */
    private void serveLocally(ReadTask read, long slot) {
        long needed = Math.max(slot, read.terms().afterSlot());
        if (needed == slot || needed <= apply.executedUpTo()) {
            ready(read, needed, PendingReads::always);
        } else {
            BookmarkedRead bookmarked = new BookmarkedRead(read);
            ahead.add(bookmarked);
            ready.add(read);
            apply.read(needed, bookmarked, PendingReads::always);
        }
    }

    /** Reports, before {@link #requestReadIndex}, whether this node leads and is {@linkplain LoneReadIndex alone}. */
    public void setAlone(boolean isAlone) {
        loneReadIndex.setAlone(isAlone, lastToken + 1);
    }

    /** {@return whether a local read is linearizable now} Any thread may call this. */
    public boolean isLocalLinearizable() {
        return loneReadIndex.isReachedBy(apply.finishedUpTo());
    }

    /** {@return whether a read index request is in flight} */
    public boolean hasRequestInFlight() {
        return !inFlight.isEmpty();
    }

    /**
     * Requests a read index for the waiting reads, if a source is available. Called once per turn.
     *
     * @param mayReadFromQuorum true if this node may vote
     * @param nowNanos the time of the turn
     */
    public void requestReadIndex(Driver driver, BooleanSupplier mayReadFromQuorum, long nowNanos) {
        if (!leased.isEmpty()) {
            serveByLease(driver.replica());
        }
        if (!leaderless.isEmpty()) {
            startQuorumRead(driver, mayReadFromQuorum, nowNanos);
        }
        renews &= inFlight.isEmpty(); // a request in flight also refreshes the read index
        if (waiting.isEmpty() && requesters.isEmpty() && !renews) {
            return;
        }
        boolean leading = driver.replica().isLeader();
        int leader = driver.replica().leader();
        if (!leading && !requesters.isEmpty()) {
            requesters.forEach(readIndexRequester -> refuse(readIndexRequester, leader));
            requesters = new ArrayList<>();
        }
        if (pausing && nowNanos - pausedNanos < pauseNanos) {
            return;
        }
        pausing = false;
        if (!leading && (leader == 0 || (waiting.isEmpty() && !renews))) {
            return;
        }
        renews = false;
        long token = ++lastToken;
        inFlight.put(
                token,
                new ReadIndexRound(
                        waiting, requesters, leading ? ReadIndexSource.THIS_NODE : ReadIndexSource.LEADER, nowNanos));
        waiting = new ArrayList<>();
        requesters = new ArrayList<>();
        if (leading) {
            driver.handle(new Input.Read(token));
        } else {
            requestedLeader = leader;
            outbox.send(leader, new ControlMessage.ReadIndex(token));
        }
    }

    /**
     * Starts a quorum read, which obtains the read index from a quorum of members instead of the leader. A leader
     * performs an ordinary linearizable read instead, because confirming its leadership contacts just as many members.
     */
    private void startQuorumRead(Driver driver, BooleanSupplier mayReadFromQuorum, long nowNanos) {
        if (driver.replica().isLeader() || !mayReadFromQuorum.getAsBoolean()) {
            waiting.addAll(leaderless);
            leaderless.clear();
            return;
        }
        inFlight.put(++lastToken, new ReadIndexRound(leaderless, List.of(), ReadIndexSource.MEMBERS, nowNanos));
        leaderless = new ArrayList<>();
        driver.handle(new Input.QuorumRead(lastToken));
    }

    /**
     * Serves reads under the leader's lease, without contacting other members. While this node holds the lease, its
     * chosen prefix contains every command that has been acknowledged so far. That includes all commands that were
     * acknowledged before the reads arrived, so the end of the prefix serves as the read index. Without a lease, the
     * reads are handled like linearizable reads.
     */
    private void serveByLease(Replica replica) {
        lease.heldUntil(replica.leaseUntil());
        if (lease.isHeld()) {
            leased.forEach(read -> ready(read, replica.chosenUpTo(), lease::isHeld));
        } else {
            waiting.addAll(leased);
        }
        leased.clear();
    }

    /** Queues a member's request for a read index. */
    public void onReadIndex(int from, ControlMessage.ReadIndex request) {
        timer.poll();
        requesters.add(new ReadIndexRequester(from, request.id()));
    }

    /** Handles a read index from the local replica. */
    public void readReady(long token, long slot, int self) {
        ReadIndexRound readIndexRound = inFlight.remove(token);
        if (readIndexRound != null) {
            completeRound(readIndexRound, slot);
            loneReadIndex.onConfirmed(token, slot);
            readIndexRound
                    .requesters()
                    .forEach(readIndexRequester -> outbox.send(
                            readIndexRequester.node(),
                            new ControlMessage.ReadIndexReply(readIndexRequester.id(), true, slot, self)));
        }
    }

    private void completeRound(ReadIndexRound readIndexRound, long slot) {
        lastReadIndex.note(slot, readIndexRound.requestedNanos());
        readIndexRound.reads().forEach(read -> ready(read, slot, PendingReads::always));
    }

    /**
     * Requeues refused reads, so that they are retried with the leader. Reads are refused if the local replica is not
     * the leader or if a quorum read has failed.
     */
    public void readRefused(long token, long nowNanos) {
        ReadIndexRound readIndexRound = inFlight.remove(token);
        if (readIndexRound != null) {
            waiting.addAll(readIndexRound.reads());
            readIndexRound.requesters().forEach(readIndexRequester -> refuse(readIndexRequester, 0));
            if (readIndexRound.source() != ReadIndexSource.MEMBERS) {
                pause(nowNanos);
            }
        }
    }

    /** Handles the leader's response. */
    public void onReply(ControlMessage.ReadIndexReply reply, long nowNanos) {
        ReadIndexRound readIndexRound = inFlight.get(reply.id());
        if (readIndexRound == null || readIndexRound.source() != ReadIndexSource.LEADER) {
            return;
        }
        inFlight.remove(reply.id());
        if (reply.ready()) {
            completeRound(readIndexRound, reply.slot());
        } else {
            waiting.addAll(readIndexRound.reads());
            pause(nowNanos);
        }
    }

    private static boolean always() {
        return true;
    }

    /** Passes a read to the apply thread. A read index covers all that the caller has seen, also a bookmark. */
    private void ready(ReadTask read, long slot, BooleanSupplier mayRespond) {
        ready.add(read);
        apply.read(slot, read, mayRespond);
    }

    private void refuse(ReadIndexRequester readIndexRequester, int leader) {
        outbox.send(
                readIndexRequester.node(),
                new ControlMessage.ReadIndexReply(readIndexRequester.id(), false, 0, leader));
    }

    private void pause(long nowNanos) {
        pausing = true;
        pausedNanos = nowNanos;
    }

    /** Requeues the requests that the leader has not responded to, when the leader or its connection is new. */
    public void leaderChanged() {
        pausing = false;
        if (!inFlight.isEmpty()) {
            retryRequests(requestedNanos -> true);
        }
    }

    private void retryRequests(LongPredicate isLost) {
        for (Iterator<ReadIndexRound> each = inFlight.values().iterator(); each.hasNext(); ) {
            ReadIndexRound readIndexRound = each.next();
            if (readIndexRound.source() == ReadIndexSource.LEADER && isLost.test(readIndexRound.requestedNanos())) {
                each.remove();
                waiting.addAll(readIndexRound.reads());
            }
        }
    }

    /** Retries requests that were lost, and expires reads that are past their deadline. */
    @Override
    public void onDeadline(long nowNanos) {
        retryRequests(requestedNanos -> nowNanos - requestedNanos > retryNanos && isLost(requestedNanos, nowNanos));
        ready.removeIf(read -> over(read, nowNanos, true)); // first, because its message names the bookmark
        waiting.addAll(ahead);
        ahead.clear();
        waiting.removeIf(read -> over(read, nowNanos, false));
        inFlight.values()
                .forEach(readIndexRound -> readIndexRound.reads().removeIf(read -> over(read, nowNanos, false)));
        if (!waiting.isEmpty()
                || !requesters.isEmpty()
                || !inFlight.isEmpty()
                || !leased.isEmpty()
                || !leaderless.isEmpty()) {
            timer.poll();
        } else if (!ready.isEmpty()) {
            timer.at(nowNanos + READY_CHECK_NANOS);
            ready.forEach(read -> timer.at(read.deadlineNanos()));
        }
    }

    private boolean isLost(long requestedNanos, long nowNanos) {
        LeaderLink link = LeaderLink.to(requestedLeader, outbox.links());
        return nowNanos - requestedNanos > retryNanos + link.delayNanos() && link.isLost(requestedNanos, 0);
    }

    private boolean over(ReadTask read, long nowNanos, boolean isReady) {
        if (!read.isDone() && read.deadlineNanos() - nowNanos <= 0) {
            read.expire(
                    isReady
                            ? lagMessage(read)
                            : "no leader confirmed it"
                                    + lastReadIndex.tooOld(read.terms().ageNanos()));
        } else if (isReady && !read.isDone()) {
            read.onWaiting(nowNanos);
        }
        return read.isDone();
    }

    private String lagMessage(ReadTask read) {
        return "this node has only executed up to slot " + apply.executedUpTo() + ", which is not far enough"
                + (read.terms().afterSlot() > apply.executedUpTo()
                        ? ": the bookmark requires slot " + read.terms().afterSlot()
                        : "");
    }

    /** Abandons the reads that match a predicate. Called when the client that sent those reads has disconnected. */
    void giveUp(Predicate<ReadTask> unwanted) {
        ready.forEach(read -> {
            if (!read.isDone() && unwanted.test(read)) {
                read.expire("its client has disconnected");
            }
        });
    }

    /** Fails all reads, because the node is stopping. */
    public void failAll(StopReason stopReason) {
        waiting.addAll(leased);
        waiting.addAll(leaderless);
        waiting.forEach(read -> read.fail(stopReason.exception(false)));
        inFlight.values()
                .forEach(readIndexRound ->
                        readIndexRound.reads().forEach(read -> read.fail(stopReason.exception(false))));
        ready.forEach(read -> read.fail(stopReason.exception(false)));
        waiting.clear();
        leased.clear();
        leaderless.clear();
        inFlight.clear();
        ready.clear();
        ahead.clear();
    }

    /** Makes a follower request a read index in the next turn, even if no read waits for one. */
    public void renew() {
        renews = true;
        timer.poll();
    }
}
