package dev.multipaxos.runtime.state.session;

import dev.multipaxos.DurableStateMachine;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.FeatureLevels;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.stored.SnapshotCodec;
import dev.multipaxos.wire.stored.SnapshotPart;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The replicated table that makes a command execute at most once, however often it is sent ({@code
 * docs/internals/protocol.md} §10). The table depends only on the log, so it is the same on every member. It uses no
 * clock other than log time, and it iterates over the sessions in the order of last use, which the log determines.
 *
 * <p>Owned by the thread that executes the log.
 */
public final class Sessions {

    /** The decision on how to handle a command. */
    public enum Verdict {
        /** The caller must execute the command and record its result with {@link #putResult}. */
        EXECUTE,
        /** The command was executed before, and {@link #remembered} returns its result. */
        REPEATED,
        /** The client has already acknowledged the command, which was either executed earlier or abandoned. */
        ACKNOWLEDGED,
        /** The command is not executed, because it is too far ahead of the session's floor. */
        OUTSIDE_WINDOW,
        /** The session does not exist or has expired, so the command is not executed. */
        EXPIRED
    }

    /**
     * The number of bytes that is added to the size of each result, so that empty results also count toward the limit.
     * This value affects the replicated state.
     */
    static final int RESULT_OVERHEAD_BYTES = 64;

    /**
     * The number of low bits in a session id that distinguish the sessions that were opened in the same slot. No batch
     * can open more sessions than these bits can represent.
     */
    private static final int OPENED_PER_SLOT_BITS = 20;

    /**
     * After an outage, a leader proposes keep-alives on the clients' behalf. It marks them by setting this bit in their
     * {@code acknowledgedBelow} field, which normally holds a sequence number. No sequence number is this large.
     */
    private static final long GRACE_BIT = 1L << 62;

    /** The interval between the batches that are proposed to advance log time (see {@link #nextTickMillis}). */
    private static final long TICK_MILLIS = 2_000;

    /** The result of a skipped command. The bytes were chosen at random, and are part of the replicated state. */
    public static final Bytes SKIPPED = Bytes.wrap(HexFormat.of().parseHex("ffffc1a80e5d937b2f86d41ca97763e003"));

    /** A full table evicts a session only if it was unused for the timeout divided by this number. */
    private static final int SILENT_DIVISOR = 6;

    /** The results of one session may take the table's free space divided by this number. */
    private static final int SHARE_DIVISOR = 4;

    private final long timeoutMillis;
    private final int window;
    private final int sessionsMax;
    private final long resultBytesMax;
    private final SessionsByUse byLastUse = new SessionsByUse();
    private long logTimeMillis;
    private long slot;
    private int openedInSlot;
    private long resultBytes; // the total of all sessions
    private int suspects; // the number of sessions that a leader has renewed after more than one outage
    private @Nullable SessionEntries changes; // null if changes are not tracked
    // sessions changed since the changes were last taken
    private final Map<Long, Session> changed = new LinkedHashMap<>();
    private long lastPlace; // the last assigned position in the order of last use
    private final List<Long> ended = new ArrayList<>(); // sessions ended since the last call of takeEnded

    public Sessions(SessionRules rules) {
        this.timeoutMillis = rules.timeoutMillis();
        this.window = rules.window();
        this.sessionsMax = rules.sessionsMax();
        this.resultBytesMax = rules.resultBytesMax();
    }

    /**
     * Begins a batch and advances log time.
     *
     * @param batchSlot the slot that is executed
     * @param stampMillis the batch's timestamp
     */
    public void beginBatch(long batchSlot, long stampMillis) {
        slot = batchSlot;
        openedInSlot = 0;
        logTimeMillis = Math.max(logTimeMillis, stampMillis);
    }

    /**
     * Records that the batch contains a command of a session. Such a command keeps the session alive. Call this method
     * before {@link #expire}.
     */
    public void touch(long session) {
        Session found = use(session);
        if (found != null) {
            found.lastUseMillis = logTimeMillis;
            forgetGraces(found);
        }
    }

    /**
     * {@return the marker that a leader puts in the {@code acknowledgedBelow} field of its keep-alives after an outage}
     * The argument is the log time at which the outage began.
     */
    public static long graceMarker(long outageBeginMillis) {
        return GRACE_BIT | outageBeginMillis;
    }

    /** {@return whether a keep-alive with this {@code acknowledgedBelow} comes from {@link #graceMarker}} */
    public static boolean isGraceMarker(long acknowledgedBelow) {
        return acknowledgedBelow >= GRACE_BIT;
    }

    /**
     * Handles a keep-alive that a leader has proposed on a client's behalf after an outage. The replicated state
     * changes exactly as in {@link #touch}. In addition, this member notes that the client itself is still silent.
     */
    public void touchAfterOutage(long session, long marker) {
        Session found = use(session);
        if (found != null) {
            found.silentMillis += Math.max(0, Math.min(marker - GRACE_BIT, logTimeMillis) - found.lastUseMillis);
            found.lastUseMillis = logTimeMillis;
            if (++found.graces == 2) {
                suspects++;
            }
        }
    }

    private void forgetGraces(Session session) {
        if (session.graces > 1) {
            suspects--;
        }
        session.graces = 0;
        session.silentMillis = 0;
    }

    /**
     * {@return the sessions that a leader renews after an outage, least recently used first} A session is omitted once
     * its client has been inactive for a full timeout while the cluster was available. Otherwise repeated outages could
     * keep the session open.
     */
    public List<Long> renewableIds() {
        return byLastUse.stream()
                .filter(session -> session.silentMillis + (logTimeMillis - session.lastUseMillis) <= timeoutMillis)
                .map(session -> session.id)
                .toList();
    }

    /**
     * {@return the log time at which the leader should propose a batch even if it has no command; {@link
     * Long#MAX_VALUE} if no such batch is needed} A client's inactivity counts toward the session timeout only while
     * the cluster is available, and batches are the only evidence that the cluster was available between two outages.
     * The leader therefore proposes such batches while any client has stayed silent through more than one outage.
     */
    public long nextTickMillis() {
        return suspects == 0 ? Long.MAX_VALUE : logTimeMillis + TICK_MILLIS;
    }

    /**
     * {@return the log time of the last use of the session that has been idle longest; {@link Long#MAX_VALUE} if there
     * are no sessions}
     */
    public long oldestUseMillis() {
        Session eldest = byLastUse.eldest();
        return eldest == null ? Long.MAX_VALUE : eldest.lastUseMillis;
    }

    /** Ends the sessions that have been unused for longer than the timeout, as of this batch's log time. */
    public void expire() {
        for (Session eldest = byLastUse.eldest(); eldest != null; eldest = byLastUse.eldest()) {
            if (logTimeMillis - eldest.lastUseMillis <= timeoutMillis) {
                return;
            }
            remove(eldest);
        }
    }

    /** Opens a session. If the table is full, the least recently used session is evicted. */
    public long open() {
        if (byLastUse.size() >= sessionsMax) {
            remove(Objects.requireNonNull(byLastUse.eldest(), "the session table is full but has no session to evict"));
        }
        long id = (slot << OPENED_PER_SLOT_BITS) + openedInSlot++;
        byLastUse.add(new Session(id, logTimeMillis));
        use(id);
        return id;
    }

    /** Returns whether a session exists. Like every command, this counts as a use of the session. */
    public boolean keepAlive(long session) {
        return use(session) != null;
    }

    /** Ends a session. Returns false if it does not exist. */
    public boolean close(long session) {
        Session closed = byLastUse.use(session);
        if (closed == null) {
            return false;
        }
        remove(closed);
        return true;
    }

    /** Finds a session and marks it as most recently used. */
    private @Nullable Session use(long id) {
        Session found = byLastUse.use(id);
        if (found != null && changes != null) {
            found.place = ++lastPlace;
            changed.put(id, found);
        }
        return found;
    }

    private void remove(Session session) {
        byLastUse.remove(session);
        ended.add(session.id);
        forgetGraces(session);
        resultBytes -= session.bytes;
        if (changes != null) {
            changed.remove(session.id);
            session.noteGone(changes);
        }
    }

    /** Discards the results that the client has acknowledged, and then decides how to handle a command. */
    public Verdict judge(long id, long sequence, long acknowledgedBelow) {
        Session session = use(id);
        if (session == null) {
            return Verdict.EXPIRED;
        }
        raiseFloor(session, acknowledgedBelow);
        if (sequence < session.floor) {
            return Verdict.ACKNOWLEDGED;
        }
        if (sequence - session.floor >= window) {
            return Verdict.OUTSIDE_WINDOW;
        }
        return session.result(sequence) == null ? Verdict.EXECUTE : Verdict.REPEATED;
    }

    private void raiseFloor(Session session, long acknowledgedBelow) {
        if (changes != null) {
            session.noteResultsGone(acknowledgedBelow, changes);
        }
        long before = session.bytes;
        session.raiseFloor(acknowledgedBelow);
        resultBytes += session.bytes - before;
    }

    /** Discards the results that a keep-alive acknowledges. Only from {@link FeatureLevels#SESSIONS} on. */
    public void acknowledge(long id, long acknowledgedBelow) {
        Session session = use(id);
        if (session != null && !isGraceMarker(acknowledgedBelow)) {
            raiseFloor(session, acknowledgedBelow);
        }
    }

    /** Records that a command will never be executed, unless it has been executed or the table is full. */
    public void skip(long id, long sequence, long acknowledgedBelow) {
        if (judge(id, sequence, acknowledgedBelow) == Verdict.EXECUTE && freeBytes() > 0) {
            putResult(id, sequence, SKIPPED);
        }
    }

    /**
     * Decides whether the table has room for the result of a command. If not, the command is deferred, and its caller
     * resends it with the acknowledgements of earlier results. A full table first evicts silent sessions, so that dead
     * clients cannot block the others. Call this right after {@link #judge}, and only from {@link
     * FeatureLevels#SESSIONS} on.
     */
    public boolean makeRoom(long id, long sequence) {
        if (freeBytes() <= 0) {
            evictSilent();
        }
        long freeBytes = freeBytes();
        Session session = Objects.requireNonNull(byLastUse.use(id), "the session no longer exists");
        if (freeBytes <= 0 || sequence == session.floor) {
            return freeBytes > 0; // Without its oldest command, a session could not acknowledge any result.
        }
        // A result behind a gap cannot be acknowledged, so such results must never fill the table.
        return session.bytes <= freeBytes / SHARE_DIVISOR
                && (resultBytes < freeBytes || !awaitsPredecessor(id, sequence));
    }

    /** The last quarter of the table is left for the result that fills it, whose size is not known in advance. */
    private long freeBytes() {
        return resultBytesMax / 4 * 3 - resultBytes;
    }

    private void evictSilent() {
        List<Session> silent = byLastUse.stream()
                .takeWhile(session -> logTimeMillis - session.lastUseMillis > timeoutMillis / SILENT_DIVISOR)
                .filter(session -> session.bytes > 0)
                .sorted(byBytes().reversed())
                .toList();
        for (int i = 0; i < silent.size() && freeBytes() <= 0; i++) {
            remove(silent.get(i));
        }
    }

    /**
     * {@return whether the session's previous command is neither executed nor abandoned} Skipped commands do not count.
     * Call this right after {@link #judge}.
     */
    public boolean awaitsPredecessor(long id, long sequence) {
        Session judged = Objects.requireNonNull(byLastUse.use(id), "the session no longer exists");
        long first = sequence; // of the skipped commands before this one
        while (first > judged.floor && Objects.equals(judged.result(first - 1), SKIPPED)) {
            first--;
        }
        return first > judged.floor && judged.result(first - 1) == null;
    }

    /** {@return the stored result of a command that was just found to be a duplicate} */
    public Bytes remembered(long id, long sequence) {
        Session session = Objects.requireNonNull(byLastUse.use(id), "the session no longer exists");
        return Objects.requireNonNull(session.result(sequence), "the result no longer exists");
    }

    /**
     * Stores the result of an executed command. If the results then exceed the total limit, the session with the most
     * bytes is evicted. A client that does not acknowledge its results thus causes the eviction of its own session, and
     * not of another client's session.
     */
    public void putResult(long session, long sequence, Bytes result) {
        Session found = use(session);
        if (found == null) {
            throw new IllegalStateException("session " + session + " ended while one of its commands ran");
        }
        long before = found.bytes;
        found.put(sequence, result);
        resultBytes += found.bytes - before;
        if (changes != null) {
            changes.putResult(session, sequence, result);
        }
        while (resultBytes > resultBytesMax) {
            remove(largest());
        }
    }

    private Session largest() {
        return byLastUse.stream().max(byBytes()).orElseThrow();
    }

    /** Orders sessions by the size of their results. The lowest id is the largest of a tie. */
    private static Comparator<Session> byBytes() {
        return Comparator.<Session>comparingLong(session -> session.bytes)
                .thenComparing(session -> session.id, Comparator.reverseOrder());
    }

    /**
     * {@return the sessions that ended for any reason since the last call, in order} Call this method once for every
     * slot.
     */
    public List<Long> takeEnded() {
        if (ended.isEmpty()) {
            return List.of();
        }
        List<Long> taken = List.copyOf(ended);
        ended.clear();
        return taken;
    }

    /** {@return the accounted size of all results, including {@link #RESULT_OVERHEAD_BYTES} for each result} */
    public long resultBytes() {
        return resultBytes;
    }

    /** {@return how many sessions are open} */
    public int count() {
        return byLastUse.size();
    }

    /** {@return the ids of all open sessions} */
    public List<Long> ids() {
        return byLastUse.stream().map(session -> session.id).toList();
    }

    /** {@return the log time, in milliseconds since 1970} */
    public long logTimeMillis() {
        return logTimeMillis;
    }

    /**
     * Captures the table. For each session, this method allocates one object and copies one array of references. There
     * are at most {@link dev.multipaxos.Limits#SESSIONS_MAX} sessions. The results are not copied.
     *
     * @return a view that later batches do not modify
     */
    public SessionTable capture() {
        List<SessionTable.Entry> sessions = new ArrayList<>(byLastUse.size());
        byLastUse.stream()
                .forEach(session -> sessions.add(new SessionTable.Entry(
                        session.id, session.lastUseMillis, session.floor, session.results.clone())));
        return new SessionTable(logTimeMillis, sessions);
    }

    /**
     * Restores the table from a snapshot, preserving the order of last use.
     *
     * @param header the snapshot's header
     * @param in the snapshot, positioned before the sessions; on return it is positioned after them
     * @throws WireException if the sessions are invalid; the table is unchanged
     * @throws IOException if {@code in} fails; the table is unchanged
     */
    public void restore(SnapshotPart.Header header, InputStream in) throws IOException {
        if (header.sessions() > sessionsMax) {
            throw new WireException(header.sessions() + " sessions exceed the maximum of " + sessionsMax, null);
        }
        Map<Long, Session> read = new LinkedHashMap<>();
        long eldestMillis = Long.MIN_VALUE;
        for (int i = 0; i < header.sessions(); i++) {
            SnapshotPart.Session part = SnapshotCodec.readSession(in);
            long usedMillis = part.lastUseMillis();
            if (usedMillis < eldestMillis || usedMillis > header.logTimeMillis()) {
                throw new WireException("session " + part.id() + " is not in the order of last use", null);
            }
            eldestMillis = usedMillis;
            if (read.put(part.id(), restored(part, in)) != null) {
                throw new WireException("session " + part.id() + " occurs twice", null);
            }
        }
        suspects = 0;
        byLastUse.clear();
        read.values().forEach(byLastUse::add);
        logTimeMillis = header.logTimeMillis();
        countResultBytes();
    }

    private void countResultBytes() {
        resultBytes = byLastUse.stream().mapToLong(session -> session.bytes).sum();
    }

    private Session restored(SnapshotPart.Session part, InputStream in) throws IOException {
        Session session = new Session(part.id(), part.lastUseMillis());
        session.floor = part.floor();
        long before = part.floor() - 1;
        for (int i = 0; i < part.results(); i++) {
            SnapshotPart.CachedResult result = SnapshotCodec.readResult(in);
            if (result.sequence() <= before || result.sequence() - part.floor() >= window) {
                throw new WireException(
                        "session " + part.id() + " has a result out of order or outside its window: command "
                                + result.sequence() + ", previous " + before + ", window start " + part.floor(),
                        null);
            }
            before = result.sequence();
            session.put(before, result.result());
        }
        return session;
    }

    /** Starts tracking changes. From now on, {@link #takeChanges} must be called after every slot. */
    public void track() {
        changes = new SessionEntries();
    }

    /** {@return the entries that have changed since the last call} */
    public List<DurableStateMachine.Entry> takeChanges() {
        SessionEntries noted = Objects.requireNonNull(changes, "changes are not tracked");
        noted.time(logTimeMillis);
        changed.values().forEach(session -> session.noteTo(noted));
        changed.clear();
        return noted.take();
    }

    /** {@return the whole table, as one change} */
    public List<DurableStateMachine.Entry> takeAll() {
        SessionEntries noted = Objects.requireNonNull(changes, "changes are not tracked");
        noted.take();
        changed.clear();
        byLastUse.stream().forEach(session -> {
            session.place = ++lastPlace;
            changed.put(session.id, session);
            for (int place = 0; place < session.results.length; place++) {
                long sequence = session.floor + place;
                Bytes result = session.result(sequence);
                if (result != null) {
                    noted.putResult(session.id, sequence, result);
                }
            }
        });
        return takeChanges();
    }

    /**
     * Restores the table from the entries of a state machine's own store.
     *
     * @param entries all entries, in any order
     * @throws WireException if the entries are malformed or inconsistent
     */
    public void restore(List<DurableStateMachine.Entry> entries) throws WireException {
        SessionEntries.Table table = SessionEntries.read(entries);
        suspects = 0;
        byLastUse.clear();
        logTimeMillis = table.logTimeMillis();
        for (SessionEntries.Stored stored : table.byLastUse()) {
            Session session = new Session(stored.id(), stored.lastUseMillis());
            session.floor = stored.floor();
            session.place = stored.place();
            lastPlace = stored.place();
            for (Map.Entry<Long, Bytes> result : stored.results().entrySet()) {
                if (result.getKey() < stored.floor() || result.getKey() - stored.floor() >= window) {
                    throw new WireException(
                            "session " + stored.id() + " has a result outside its window: command " + result.getKey()
                                    + ", window start " + stored.floor(),
                            null);
                }
                session.put(result.getKey(), result.getValue());
            }
            byLastUse.add(session);
        }
        countResultBytes();
    }
}
