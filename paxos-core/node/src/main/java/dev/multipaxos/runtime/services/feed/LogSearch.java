package dev.multipaxos.runtime.services.feed;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Replica;
import dev.multipaxos.core.Value;
import dev.multipaxos.runtime.base.loop.TurnClock;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.peer.LogPage;
import dev.multipaxos.wire.peer.LogRequest;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Set;

/**
 * Finds the chosen values of one page of the retained log. In each round, the search reads this member's journal, and
 * then asks one member after another until their pages decide the first slot. Owned by the event loop.
 */
final class LogSearch {
    /** Receives the result, at most once. */
    interface Receiver {
        /** The journal of this member already holds the first {@code inJournal} of the values. */
        void onFound(long fromSlot, List<Value> values, int inJournal);
    }

    private static final long TIMEOUT_NANOS = 2_000_000_000L;
    private static final long TIMEOUT_NANOS_MAX = 8 * TIMEOUT_NANOS;
    private static final long PAUSE_NANOS = 200_000_000;
    private static final long HOPELESS_PAUSE_NANOS = 10_000_000_000L;

    /** How long to keep hoping if all members lack the slot. They may be about to record that it is chosen. */
    private static final long LACKING_NANOS = 3_000_000_000L;

    /** How long to wait for a member that is unreachable. */
    private static final long UNREACHABLE_NANOS = 30_000_000_000L;

    private final LogRequest request;
    private final FeedLog log;
    private final Replica replica;
    private final LogPeers peers;
    private final PageSize pageSize;
    private final TurnClock clock;
    private final int alpha;
    private final Receiver receiver;
    private final long id; // All requests share the id, so that a late response still counts.
    private final LogEvidence evidence;
    private final ArrayDeque<Integer> untried = new ArrayDeque<>();
    private int awaitedMember; // The member whose page is awaited; 0 between two rounds.
    private long requestedNanos;
    private long timeoutNanos = TIMEOUT_NANOS;
    private long startNanos;
    private boolean isDone;

    LogSearch(
            LogRequest request,
            FeedLog log,
            LogPeers peers,
            PageSize pageSize,
            TurnClock clock,
            int alpha,
            Receiver receiver) {
        this.request = request;
        this.log = log;
        this.replica = log.replica();
        this.peers = peers;
        this.pageSize = pageSize;
        this.clock = clock;
        this.alpha = alpha;
        this.receiver = receiver;
        this.id = peers.nextId();
        this.evidence = new LogEvidence(request.fromSlot());
        this.startNanos = clock.nowNanos();
        this.requestedNanos = startNanos - PAUSE_NANOS;
    }

    long fromSlot() {
        return request.fromSlot();
    }

    /** {@return whether the search waits for its next round} */
    boolean isPaused() {
        return awaitedMember == 0;
    }

    /** {@return whether the member should stop waiting for the slot} The search continues, but slowly. */
    boolean isHopeless() {
        List<Integer> silent = silentMembers();
        return evidence.hasPageOf(replica.self())
                && silent.stream().noneMatch(peers::isReachable)
                && clock.nowNanos() - startNanos >= (silent.isEmpty() ? LACKING_NANOS : UNREACHABLE_NANOS);
    }

    /** {@return the other members that have not responded, and so may have the slot} */
    List<Integer> silentMembers() {
        return peers.members().stream().filter(one -> !evidence.hasPageOf(one)).toList();
    }

    /** {@return when a paused search continues} */
    long nextRoundNanos() {
        return requestedNanos + (isHopeless() ? HOPELESS_PAUSE_NANOS : PAUSE_NANOS);
    }

    void checkTimeouts() {
        long nowNanos = clock.nowNanos();
        if (replica.knownUpTo() - log.apply().finishedUpTo() > alpha && !isHopeless()) {
            startNanos = nowNanos; // The slots that this member has yet to execute may move the cursor.
        }
        if (!isPaused() && nowNanos - requestedNanos >= timeoutNanos) {
            timeoutNanos = Math.min(2 * timeoutNanos, TIMEOUT_NANOS_MAX);
            requestNext();
        } else if (isPaused() && nowNanos - nextRoundNanos() >= 0) {
            Set<Integer> members = peers.members();
            untried.add(replica.self());
            if (members.remove(pageSize.source())) {
                untried.add(pageSize.source());
            }
            // The leader comes last, because its links carry the commands.
            boolean hasLeader = members.remove(replica.leader());
            untried.addAll(members);
            if (hasLeader) {
                untried.add(replica.leader());
            }
            requestNext();
        }
    }

    private void requestNext() {
        requestedNanos = clock.nowNanos();
        do {
            awaitedMember = untried.isEmpty() ? 0 : untried.remove();
        } while (awaitedMember != 0 && !sendRequest(awaitedMember));
    }

    private boolean sendRequest(int member) {
        return member == replica.self()
                ? log.inspect(request, page -> peers.onLoop(() -> onPage(member, page)))
                : peers.isReachable(member) && peers.request(member, id, request.encode());
    }

    void onResponse(int from, long responseId, Bytes payload) {
        if (responseId != id) {
            return;
        }
        LogPage page;
        try {
            page = LogPage.decode(payload);
        } catch (WireException e) {
            page = LogPage.EMPTY;
        }
        onPage(from, page == null ? LogPage.EMPTY : page);
    }

    private void onPage(int member, LogPage page) {
        if (isDone) {
            return;
        }
        evidence.add(member, page);
        int inJournal = member == replica.self() ? page.chosenFrom(fromSlot()).size() : 0;
        List<Value> values = evidence.values(request.toSlot(), replica.register(), alpha);
        if (!values.isEmpty()) {
            if (member != replica.self()) {
                pageSize.onPage(member, member == awaitedMember ? clock.nowNanos() - requestedNanos : timeoutNanos);
            }
            end();
            receiver.onFound(fromSlot(), values, inJournal);
        } else if (member == awaitedMember) {
            requestNext();
        }
    }

    /** Ignores the pages that are still to come. */
    void end() {
        isDone = true;
    }
}
