package dev.multipaxos.runtime.state.clock;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.Commands;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * Renews every open session, so that the leader can move log time forward in a large step without expiring any of them.
 * Log time comes from the timestamps of the batches. The leader needs a large step when log time lags far behind the
 * wall clock. A renewal requests the list of sessions and then proposes one keep-alive for each. A session that is
 * missing from the list needs no keep-alive, because it was opened after the list was requested. Owned by the event
 * loop.
 */
public final class SessionRefresh {

    static final long NONE = Long.MIN_VALUE;

    /**
     * The command for a batch that only advances the time or fills a slot. It is a keep-alive for the session id 1,
     * which matches no session: the high bits of a real id hold a slot number, and so are never 0.
     */
    public static final Command NO_EFFECT = new Command(Command.Kind.KEEP_ALIVE, 1, 0, 0, Bytes.EMPTY);

    private static final List<Long> NO_SESSION = List.of(NO_EFFECT.session());

    private final LongSupplier logMillis;
    private final Runnable requestSessions;
    private boolean requested; // the list of sessions was requested
    private boolean dropped; // the pending response is obsolete
    private long requestedMillis; // the log time of the request; NONE if the batch only advances the time
    private List<Long> left = List.of(); // ids of the sessions still to refresh
    // Whether "left" is still the whole list of open sessions, because no batch has been taken from it yet.
    private boolean all;
    private long lastSlot; // slot of the last refresh batch; 0 until all batches are proposed

    SessionRefresh(LongSupplier logMillis, Runnable requestSessions) {
        this.logMillis = logMillis;
        this.requestSessions = requestSessions;
    }

    /**
     * Begins a renewal by requesting the list of sessions, unless a renewal is in progress.
     *
     * <p>When the renewal ends, {@link LogClock} may advance to a limit: the log time of this request, plus a little
     * less than half the session timeout. If log time is stale (far behind the leader's clock), that limit would allow
     * only a small step, or none. In that case, this method does not begin a renewal, and instead requests a batch that
     * brings log time up to date.
     *
     * @param sinceMillis the earliest log time that is not stale
     */
    void begin(long sinceMillis) {
        if (isInProgress()) {
            return;
        }
        long log = logMillis.getAsLong();
        if (log < sinceMillis) {
            advanceTime();
        } else {
            requestedMillis = log;
            requested = true;
            dropped = false;
            requestSessions.run();
        }
    }

    private boolean isInProgress() {
        return requested || !left.isEmpty() || lastSlot != 0;
    }

    /** Requests a batch that only advances log time, unless a renewal is in progress. */
    public void advanceTime() {
        if (!isInProgress()) {
            requestedMillis = NONE;
            left = NO_SESSION;
        }
    }

    void onOpenSessions(List<Long> ids) {
        requested = false;
        if (!dropped) {
            all = true;
            left = ids.isEmpty() ? NO_SESSION : ids;
        }
    }

    /** {@return whether there are commands to be proposed} */
    public boolean hasCommands() {
        return !left.isEmpty();
    }

    /**
     * {@return whether the next batch can renew every open session without exceeding the given size} If so, no session
     * expires in that batch, whatever its timestamp.
     */
    public boolean canRenewAll(int bytesMax) {
        return all && left.size() <= bytesMax / Commands.OVERHEAD_BYTES;
    }

    /**
     * Removes and encodes as many of the pending keep-alives as fit in the given size. Always takes at least one
     * keep-alive.
     */
    public Bytes take(int bytesMax) {
        int count = Math.min(left.size(), Math.max(1, bytesMax / Commands.OVERHEAD_BYTES));
        List<Command> commands = new ArrayList<>(count);
        for (long id : left.subList(0, count)) {
            commands.add(new Command(Command.Kind.KEEP_ALIVE, id, 0, 0, Bytes.EMPTY));
        }
        left = left.subList(count, left.size());
        all = false;
        return Commands.encode(commands);
    }

    /** Records the slot in which the last batch from {@link #take} was proposed. */
    public void proposed(long slot) {
        lastSlot = left.isEmpty() ? slot : 0;
    }

    /**
     * Ends the renewal once all its batches are chosen. Until then, a new leader could replace these batches with
     * no-ops. If this leader had already proposed a batch with a much later timestamp, that batch could still be
     * chosen, and would expire the sessions that were not renewed.
     *
     * @param chosenUpTo the slot up to which all slots are chosen
     * @return the log time at which the renewal began. Every open session has been used or renewed since then. Returns
     *     {@link #NONE} if this call did not end a renewal
     */
    long finish(long chosenUpTo) {
        if (lastSlot == 0 || chosenUpTo < lastSlot) {
            return NONE;
        }
        lastSlot = 0;
        return requestedMillis;
    }

    /** Abandons the renewal because this node lost or regained leadership. */
    public void drop() {
        left = List.of();
        all = false;
        lastSlot = 0;
        dropped = requested;
    }
}
