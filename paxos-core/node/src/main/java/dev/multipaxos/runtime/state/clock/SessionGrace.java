package dev.multipaxos.runtime.state.clock;

import dev.multipaxos.Timing;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Input;
import dev.multipaxos.core.Replica;
import dev.multipaxos.core.Value;
import dev.multipaxos.driver.Driver;
import dev.multipaxos.runtime.base.loop.NodeLog;
import dev.multipaxos.runtime.state.session.Sessions;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.Commands;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Restarts the timeout of each client session after an outage of the cluster ({@code docs/decisions/0054}). Clients
 * cannot keep their sessions alive during an outage, so the first batch afterwards would otherwise expire the sessions.
 * Before the leader proposes its first batch after an outage, it
 *
 * <ol>
 *   <li>waits until all earlier slots are executed, so that it knows every session;
 *   <li>proposes a keep-alive for each session, stamped with the time at which the outage ended;
 *   <li>waits until these keep-alives are chosen, because otherwise a later batch could be chosen without them.
 * </ol>
 *
 * <p>This class adds only ordinary keep-alives and empty batches to the log, and every version of the library executes
 * them in the same way. Owned by the event loop.
 */
public final class SessionGrace {
    private static final OneLineLog LOG = NodeLog.of(SessionGrace.class);

    /**
     * If a session has this much time left before it expires, the leader need not renew it: a running client sends its
     * own keep-alive at least every 25 s, which is soon enough.
     */
    private static final long SAFE_AGE_MILLIS = Timing.SESSION_TIMEOUT.toMillis() / 2;

    /**
     * The maximum number of renewal rounds. It limits how long commands wait if the keep-alives do not fit in one
     * batch. Each round renews all sessions and advances log time by up to one session timeout.
     */
    private static final int ROUNDS_MAX = 240;

    /** How long a leader waits for the list of sessions before it lets the other members get ahead. */
    private static final long TABLE_WAIT_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final long NONE = Long.MIN_VALUE;

    /** The session table, as far as this node has executed the log. */
    public interface Table {
        /** {@return the log time} */
        long logTimeMillis();

        /**
         * {@return the log time at which the least recently used session was last used; {@link Long#MAX_VALUE} if
         * there are no sessions}
         */
        long oldestUseMillis();

        /** Requests {@link Sessions#renewableIds}. The receiver is called later, on the event loop. */
        void requestRenewable(Consumer<List<Long>> receiver);
    }

    /** A request for the sessions. Its result is valid only while no further slot is chosen. */
    private static final class Request {
        final long chosenUpTo;
        final long sinceNanos;

        @Nullable
        List<Long> ids;

        Request(long chosenUpTo, long sinceNanos) {
            this.chosenUpTo = chosenUpTo;
            this.sinceNanos = sinceNanos;
        }
    }

    /** The keep-alives for one outage. Each round renews all sessions with the same timestamp. */
    private static final class Rounds {
        final List<Long> ids;
        final long marker;
        final long lastStampMillis;
        long stampMillis;
        int proposed; // the number of ids already proposed in the current round
        long lastSlot;

        Rounds(List<Long> ids, long marker, long firstStampMillis, long lastStampMillis) {
            this.ids = ids;
            this.marker = marker;
            this.stampMillis = firstStampMillis;
            this.lastStampMillis = lastStampMillis;
        }
    }

    private final LogClock clock;
    private final Table table;
    private final long timeoutMillis;
    private final int idsPerBatch;
    private final OutageDetector outages = new OutageDetector();

    private boolean pending; // an outage has occurred, and the sessions have not been renewed yet
    private long outageEndNanos;
    private @Nullable Request request;
    private boolean hasProposedEmptyBatch; // since commands were last proposed
    private @Nullable Rounds rounds;
    private long renewedMillis = NONE; // the timestamp of the last renewal; reset when commands are proposed again
    private long toleranceMillis = LogClock.NEAR_MILLIS;

    /**
     * Creates the instance for one node.
     *
     * @param timeoutMillis the session timeout
     * @param batchBytesMax the largest batch that every member accepts
     */
    public SessionGrace(LogClock clock, Table table, long timeoutMillis, int batchBytesMax) {
        this.clock = clock;
        this.table = table;
        this.timeoutMillis = timeoutMillis;
        this.idsPerBatch = Math.max(1, batchBytesMax / Commands.OVERHEAD_BYTES);
    }

    /** Abandons a renewal in progress, because the leader or its ballot has changed. */
    public void leaderChanged() {
        outages.leaderChanged();
        rounds = null;
        resume();
    }

    /** Records that this node accepts no proposals for now, because its disk is full or it has too large a backlog. */
    public void blocked(long nowNanos) {
        outages.blocked(true, nowNanos);
    }

    /** Records the progress of the leader's proposals. Called after the leader has proposed. */
    public void proposed(Replica leader, long nowNanos) {
        outages.track(leader, nowNanos);
    }

    /**
     * Checks for an outage, and continues the renewal that an outage requires. On a leader, call this method in each
     * iteration of the event loop, after the clock has been read. An idle leader renews no sessions, because sessions
     * expire only when a batch is executed.
     *
     * @param hasWork whether the leader has commands to propose
     * @return whether the leader may propose batches with the current time
     */
    public boolean advance(Driver driver, boolean hasWork, long nowNanos) {
        checkForOutage(driver.replica(), nowNanos);
        if (rounds != null) {
            continueRounds(driver, rounds);
        }
        if (rounds == null && pending && hasWork) {
            begin(driver, nowNanos);
        }
        boolean mayPropose = rounds == null && !pending;
        if (mayPropose) {
            resume();
        }
        outages.blocked(!mayPropose && hasWork, nowNanos);
        return mayPropose;
    }

    /**
     * {@return whether an urgent batch may be stamped with the current time} An urgent batch is a batch that cannot
     * wait for a renewal. If the result is false, the batch must use {@link #heldStampMillis}.
     */
    public boolean permitsCurrentTime(Replica leader, long nowNanos) {
        checkForOutage(leader, nowNanos);
        return rounds == null
                && (!pending
                        || isHarmless(nowNanos)
                        || (isCaughtUp(leader) && table.oldestUseMillis() == Long.MAX_VALUE));
    }

    /** {@return a timestamp that does not advance log time, and therefore causes no session to expire} */
    public long heldStampMillis() {
        return table.logTimeMillis();
    }

    private void checkForOutage(Replica leader, long nowNanos) {
        if (outages.check(leader, clock.pauses(), nowNanos)) {
            pending = true;
            outageEndNanos = nowNanos;
        }
    }

    private void resume() {
        pending = false;
        request = null;
        hasProposedEmptyBatch = false;
        renewedMillis = NONE;
        toleranceMillis = LogClock.NEAR_MILLIS;
    }

    private void begin(Driver driver, long nowNanos) {
        Replica replica = driver.replica();
        if (isHarmless(nowNanos)) {
            pending = false;
            return;
        }
        if (!isCaughtUp(replica)) {
            return;
        }
        List<Long> ids = table.oldestUseMillis() == Long.MAX_VALUE ? List.of() : renewable(driver, nowNanos);
        if (ids == null) {
            return;
        }
        pending = false;
        if (!ids.isEmpty()) {
            rounds = plan(ids, Math.max(outageEndMillis(nowNanos), table.logTimeMillis()));
            continueRounds(driver, rounds);
        }
    }

    private static boolean isCaughtUp(Replica leader) {
        return leader.slotsInFlight() == 0 && leader.openSlots() > 0 && leader.slotOut() > leader.chosenUpTo();
    }

    private long outageEndMillis(long nowNanos) {
        return clock.now() - TimeUnit.NANOSECONDS.toMillis(nowNanos - outageEndNanos);
    }

    /**
     * Returns whether the leader can skip renewing the sessions after the outage. It can if the outage was as short as
     * an ordinary failover. It also can if a full session timeout has passed since the outage, because clients have
     * then had time to renew their sessions themselves. If the session table lags behind the log, the only effect is
     * that the outage looks longer.
     */
    private boolean isHarmless(long nowNanos) {
        long endMillis = outageEndMillis(nowNanos);
        if (clock.now() - endMillis > timeoutMillis) {
            return true;
        } else if (renewedMillis != NONE) {
            return endMillis - renewedMillis <= toleranceMillis;
        }
        return endMillis - table.logTimeMillis() <= LogClock.NEAR_MILLIS
                && table.oldestUseMillis() >= endMillis - SAFE_AGE_MILLIS;
    }

    /** {@return the sessions to renew; null until they are known} */
    private @Nullable List<Long> renewable(Driver driver, long nowNanos) {
        long chosenUpTo = driver.replica().chosenUpTo();
        Request current = request;
        if (current == null || current.chosenUpTo != chosenUpTo) {
            Request fresh = new Request(chosenUpTo, nowNanos);
            request = fresh;
            table.requestRenewable(ids -> fresh.ids = ids);
            return fresh.ids;
        }
        if (current.ids == null && nowNanos - current.sinceNanos >= TABLE_WAIT_NANOS && !hasProposedEmptyBatch) {
            // A query may hang on the apply thread. The leader hands over only to a member that has applied more.
            hasProposedEmptyBatch = true;
            driver.handle(new Input.Propose(new Value.Batch(heldStampMillis(), Commands.encode(List.of()))));
        }
        return current.ids;
    }

    /**
     * Plans the renewal. A session does not expire in a batch that contains one of its commands, so a single batch can
     * cover any outage. If the keep-alives need several batches, each round can advance log time by at most one
     * timeout.
     */
    private Rounds plan(List<Long> ids, long endMillis) {
        long beginMillis = table.logTimeMillis();
        long marker = Sessions.graceMarker(beginMillis);
        if (ids.size() <= idsPerBatch || endMillis - table.oldestUseMillis() <= timeoutMillis) {
            return new Rounds(ids, marker, endMillis, endMillis);
        } else if ((endMillis - beginMillis) / timeoutMillis < ROUNDS_MAX) {
            // These keep-alives omit the marker that identifies a renewal after an outage (Sessions.graceMarker), so
            // they look like the clients' own. Otherwise a leader that takes over between two rounds would count the
            // log time that the earlier rounds added as time in which the clients were inactive.
            return new Rounds(ids, 0, beginMillis, endMillis);
        }
        LOG.warn(
                "after an outage of {} minutes only the {} most recently used of {} sessions"
                        + " are renewed, and the others expire: one batch cannot hold more renewals"
                        + " (Limits.batchBytes, Limits.valueBytes)",
                TimeUnit.MILLISECONDS.toMinutes(endMillis - beginMillis),
                idsPerBatch,
                ids.size());
        return new Rounds(ids.subList(ids.size() - idsPerBatch, ids.size()), marker, endMillis, endMillis);
    }

    private void continueRounds(Driver driver, Rounds current) {
        Replica replica = driver.replica();
        if (current.proposed == current.ids.size() && replica.chosenUpTo() >= current.lastSlot) {
            if (current.stampMillis == current.lastStampMillis) {
                finish(current);
                return;
            }
            current.stampMillis = Math.min(current.lastStampMillis, current.stampMillis + timeoutMillis);
            current.proposed = 0;
        }
        while (current.proposed < current.ids.size() && replica.openSlots() > 0) {
            int end = Math.min(current.ids.size(), current.proposed + idsPerBatch);
            List<Command> keepAlives = current.ids.subList(current.proposed, end).stream()
                    .map(id -> new Command(Command.Kind.KEEP_ALIVE, id, 0, current.marker, Bytes.EMPTY))
                    .toList();
            current.proposed = end;
            current.lastSlot = replica.slotIn();
            driver.handle(new Input.Propose(new Value.Batch(current.stampMillis, Commands.encode(keepAlives))));
        }
    }

    /**
     * Ends a renewal. If the renewal itself was delayed by more than {@code toleranceMillis}, that delay is another
     * outage, and the renewal is repeated. The tolerance grows with each repetition. With a fixed tolerance, a leader
     * whose slots all take more than five seconds would keep repeating the renewal and never propose commands.
     */
    private void finish(Rounds done) {
        if (renewedMillis != NONE) {
            toleranceMillis = Math.min(2 * toleranceMillis, SAFE_AGE_MILLIS);
        }
        renewedMillis = done.lastStampMillis;
        rounds = null;
    }
}
