package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.Checks.check;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Value;
import dev.multipaxos.runtime.state.session.SessionRules;
import dev.multipaxos.runtime.state.session.Sessions;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.Commands;
import dev.multipaxos.wire.FeatureLevels;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.client.ClientMessage.Status;
import dev.multipaxos.wire.stored.SnapshotCodec;
import dev.multipaxos.wire.stored.SnapshotPart;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A deliberately simple reference model of the session rules ({@code docs/internals/protocol.md} §10). A client session
 * caches the results of its commands, so that a retried command receives its original result. A session is evicted if
 * the cached results grow too large, so the outcome of a command depends on the sizes of earlier results. Those sizes
 * are known only after execution. The model therefore computes the expected outcome of each command at the moment when
 * the first node executes that command. Every node's outcome is compared with the model. Without the model, a bug that
 * affects all nodes equally would go unnoticed.
 */
final class SessionModel {

    private static final int OPENED_PER_SLOT_BITS = 20;
    private static final int RESULT_OVERHEAD_BYTES = 64;
    private static final long GRACE_MARKER_MIN = 1L << 62;

    /**
     * The expected outcome of a command. {@code fresh} means that the state machine runs the command now, so the result
     * is not known in advance.
     */
    private static final class Due {
        final Command command;
        final Status status;
        final boolean fresh;

        // for a duplicate command: the original command, whose result the duplicate must receive
        final @Nullable Due first;

        @Nullable
        Bytes result; // null until the first node's state machine has returned it

        Due(Command command, Status status, @Nullable Bytes result) {
            this.command = command;
            this.status = status;
            this.fresh = result == null;
            this.first = null;
            this.result = result;
        }

        Due(Command command, Due first) {
            this.command = command;
            this.status = Status.OK;
            this.fresh = false;
            this.first = first;
        }

        @Nullable
        Bytes result() {
            return first == null ? result : first.result;
        }
    }

    private static final class Session {
        long usedAtMillis;
        long usedAsNumber; // the value of a global counter of session uses when this session was last used
        long floor = 1;
        // Whether in-order execution of each session's commands was already enabled when this session was opened.
        boolean alwaysOrdered;
        long lastExecuted;
        // by sequence number; commands below `floor` were acknowledged and are dropped
        final TreeMap<Long, Due> executed = new TreeMap<>();

        @Nullable
        Entry entry; // a cached immutable copy; null if the session has changed since

        long resultBytes() {
            long bytes = 0;
            for (Due due : executed.values()) {
                bytes += Objects.requireNonNull(due.result()).length() + RESULT_OVERHEAD_BYTES;
            }
            return bytes;
        }

        Entry entry(long id) {
            Entry cached = entry;
            if (cached == null) {
                cached = new Entry(
                        id,
                        usedAtMillis,
                        usedAsNumber,
                        floor,
                        executed.entrySet().stream().map(Map.Entry::copyOf).toList());
                entry = cached;
            }
            return cached;
        }
    }

    /** The state of a session after a slot. */
    private record Entry(
            long id, long usedAtMillis, long usedAsNumber, long floor, List<Map.Entry<Long, Due>> executed) {}

    /**
     * The model of one slot: its log time, its commands, the outcomes of the commands executed so far, and the sessions
     * after the slot.
     */
    private static final class Page {
        final long logTimeMillis;
        final List<Command> commands;
        final List<Due> due = new ArrayList<>();

        @Nullable
        List<Entry> sessions; // Ordered with the most recently used last. Null while the slot may be incomplete.

        long nextId;
        final List<Long> ended = new ArrayList<>(); // the sessions that ended in this slot, in order
        final Map<Long, Integer> stepsBeforeEnd = new HashMap<>(); // the number of timers and commands, by session

        Page(long logTimeMillis, List<Command> commands, long firstId) {
            this.logTimeMillis = logTimeMillis;
            this.commands = commands;
            this.nextId = firstId;
        }
    }

    private final SessionRules rules;
    private final List<Value> values = new ArrayList<>(); // from slot 1 on
    private final List<Page> pages = new ArrayList<>(); // the slots that at least one node has begun to execute
    private final Map<Long, Session> sessions = new TreeMap<>(); // the sessions after the last executed command
    private final Set<Long> graced = new HashSet<>(); // sessions that a leader has renewed after an outage
    private long logTimeMillis;
    private long uses;
    // Whether the log has reached the feature level at which each session's commands are executed in order.
    private boolean ordered;
    // Whether the log has reached the feature level at which a full session table defers commands.
    private boolean defers;
    private long waitsForRoom;

    SessionModel(SessionRules rules) {
        this.rules = rules;
    }

    /** Records the value of the next chosen slot. */
    void chosen(Value value) {
        values.add(value);
    }

    /** Returns the model of a slot that a node is executing or has executed. */
    private Page page(long slot) {
        while (pages.size() < slot) {
            if (!pages.isEmpty()) {
                sessionsAfter(pages.size());
            }
            pages.add(begin(values.get(pages.size())));
        }
        return pages.get((int) slot - 1);
    }

    private Page begin(Value value) {
        List<Command> commands = new ArrayList<>();
        if (value instanceof Value.Batch batch) {
            logTimeMillis = Math.max(logTimeMillis, batch.stampMillis());
            FeatureLevels raised = FeatureLevels.raisedBy(batch.commands());
            ordered |= raised != null && raised.covers(FeatureLevels.ORDER);
            defers |= raised != null && raised.covers(FeatureLevels.SESSIONS);
            try {
                Commands.forEach(batch.commands(), commands::add);
                commands.removeIf(command -> command.kind() == Command.Kind.RAISE); // it belongs to no session
            } catch (WireException e) {
                throw new AssertionError("validity: the batch cannot be decoded into commands: " + value, e);
            }
            commands.stream()
                    .filter(command -> command.kind() != Command.Kind.OPEN)
                    .forEach(command -> use(sessions.get(command.session())));
            commands.stream()
                    .filter(command -> command.acknowledgedBelow() >= GRACE_MARKER_MIN)
                    .forEach(command -> graced.add(command.session()));
        }
        Page page = new Page(logTimeMillis, commands, (pages.size() + 1L) << OPENED_PER_SLOT_BITS);
        if (value instanceof Value.Batch) {
            sessions.entrySet().stream()
                    .filter(each -> logTimeMillis - each.getValue().usedAtMillis > rules.timeoutMillis())
                    .sorted(Comparator.comparingLong(each -> each.getValue().usedAsNumber))
                    .map(Map.Entry::getKey)
                    .forEach(page.ended::add);
            sessions.keySet().removeAll(page.ended);
        }
        return page;
    }

    /** Returns the sessions after a slot. All commands of the slot must have been executed. */
    private List<Entry> sessionsAfter(long slot) {
        Page page = page(slot);
        List<Entry> known = page.sessions;
        if (known != null) {
            return known;
        }
        check(
                page.due.size() == page.commands.size(),
                () -> "sessions: of the " + page.commands.size() + " commands of slot " + slot + " only "
                        + page.due.size() + " were executed");
        List<Entry> sessionsAfter = new ArrayList<>();
        sessions.forEach((id, session) -> sessionsAfter.add(session.entry(id)));
        sessionsAfter.sort(Comparator.comparingLong(Entry::usedAsNumber));
        page.sessions = sessionsAfter;
        return sessionsAfter;
    }

    /** Returns the expected outcome of a command in a slot, or null if the slot has no such command. */
    private @Nullable Due due(Page page, int index) {
        if (index == page.due.size() && index < page.commands.size()) {
            Command command = page.commands.get(index);
            page.due.add(command.kind() == Command.Kind.OPEN ? open(page, command) : of(page, command));
        }
        return index < page.due.size() ? page.due.get(index) : null;
    }

    /**
     * While the cached results exceed the byte limit, evicts the session whose cached results take the most bytes. If
     * several sessions are tied, the session with the lowest id is evicted.
     */
    private void evict(Page page) {
        while (usedBytes() > rules.resultBytesMax()) {
            long largest = 0;
            long most = -1;
            for (Map.Entry<Long, Session> each : sessions.entrySet()) {
                if (each.getValue().resultBytes() > most) {
                    most = each.getValue().resultBytes();
                    largest = each.getKey();
                }
            }
            sessions.remove(largest);
            page.ended.add(largest);
        }
    }

    private void use(@Nullable Session session) {
        if (session != null) {
            session.entry = null; // Every change to a session passes through here.
            session.usedAtMillis = logTimeMillis;
            session.usedAsNumber = ++uses;
        }
    }

    private Due open(Page page, Command command) {
        long id = page.nextId++;
        if (sessions.size() >= rules.sessionsMax()) {
            long idle = sessions.entrySet().stream()
                    .min(Comparator.comparingLong(each -> each.getValue().usedAsNumber))
                    .orElseThrow()
                    .getKey();
            sessions.remove(idle);
            page.ended.add(idle);
        }
        Session session = new Session();
        session.alwaysOrdered = ordered;
        sessions.put(id, session);
        use(session);
        return new Due(
                command,
                Status.OK,
                Bytes.wrap(ByteBuffer.allocate(Long.BYTES).putLong(id).array()));
    }

    private Due of(Page page, Command command) {
        Session session = command.kind() == Command.Kind.CLOSE
                ? sessions.remove(command.session())
                : sessions.get(command.session());
        if (session == null) {
            return new Due(
                    command, command.kind() == Command.Kind.SKIP ? Status.OK : Status.SESSION_EXPIRED, Bytes.EMPTY);
        }
        use(session);
        if (command.kind() == Command.Kind.CLOSE) {
            page.ended.add(command.session());
        }
        if (command.kind() == Command.Kind.SKIP) {
            skip(page, session, command);
        } else if (defers
                && command.kind() == Command.Kind.KEEP_ALIVE
                && command.acknowledgedBelow() < GRACE_MARKER_MIN) {
            acknowledge(session, command);
        }
        return command.kind() == Command.Kind.APPLY
                ? apply(page, session, command)
                : new Due(command, Status.OK, Bytes.EMPTY);
    }

    private static void acknowledge(Session session, Command command) {
        session.floor = Math.max(session.floor, command.acknowledgedBelow());
        session.executed.headMap(session.floor).clear();
    }

    private void skip(Page page, Session session, Command command) {
        check(defers, () -> "levels: " + command + " is in the log below the feature level for it");
        acknowledge(session, command);
        long ahead = command.sequence() - session.floor;
        if (ahead >= 0 && ahead < rules.window() && freeBytes() > 0) {
            session.executed.putIfAbsent(command.sequence(), new Due(command, Status.REFUSED, Sessions.SKIPPED));
            evict(page);
        }
    }

    private long usedBytes() {
        return sessions.values().stream().mapToLong(Session::resultBytes).sum();
    }

    private long freeBytes() {
        return rules.resultBytesMax() / 4 * 3 - usedBytes();
    }

    private static boolean awaitsPredecessor(Session session, long sequence) {
        Due previous = session.executed.get(sequence - 1);
        return previous == null
                ? sequence != session.floor
                : previous.status == Status.REFUSED && awaitsPredecessor(session, sequence - 1);
    }

    private boolean makeRoom(Page page, Session session, long sequence) {
        List<Long> silent = sessions.entrySet().stream()
                .filter(each -> logTimeMillis - each.getValue().usedAtMillis > silentMillis())
                .filter(each -> !each.getValue().executed.isEmpty())
                .sorted(Comparator.comparingLong(each -> -each.getValue().resultBytes()))
                .map(Map.Entry::getKey)
                .toList();
        for (int i = 0; i < silent.size() && freeBytes() <= 0; i++) {
            sessions.remove(silent.get(i));
            page.ended.add(silent.get(i));
        }
        long free = freeBytes();
        boolean isWithinShare =
                session.resultBytes() <= free / 4 && (usedBytes() < free || !awaitsPredecessor(session, sequence));
        return free > 0 && (sequence == session.floor || isWithinShare);
    }

    private Due apply(Page page, Session session, Command command) {
        acknowledge(session, command);
        long sequence = command.sequence();
        if (sequence < session.floor) {
            return new Due(command, Status.ALREADY_ACKNOWLEDGED, Bytes.EMPTY);
        } else if (sequence - session.floor >= rules.window()) {
            return new Due(command, Status.OUTSIDE_WINDOW, Bytes.EMPTY);
        }
        Due first = session.executed.get(sequence);
        if (first != null) {
            return first.status == Status.REFUSED
                    ? new Due(command, Status.REFUSED, Bytes.utf8("a leader has refused an earlier copy of it"))
                    : new Due(command, first);
        }
        if (ordered && awaitsPredecessor(session, sequence)) {
            return new Due(command, Status.UNKNOWN, Bytes.EMPTY);
        } else if (defers && !makeRoom(page, session, sequence)) {
            waitsForRoom++;
            return new Due(command, Status.UNKNOWN, Bytes.EMPTY);
        }
        check(
                !session.alwaysOrdered || sequence > session.lastExecuted,
                () -> "order: " + command + " is executed after command " + session.lastExecuted + " of its session");
        session.lastExecuted = sequence;
        Due due = new Due(command, Status.OK, null);
        session.executed.put(sequence, due);
        return due;
    }

    /** {@return how often a full table has deferred a command} */
    long waitsForRoom() {
        return waitsForRoom;
    }

    /** {@return for how long a session must be silent before a full table evicts it} */
    long silentMillis() {
        return rules.timeoutMillis() / 6;
    }

    /**
     * Checks that a snapshot holds the expected sessions. {@code in} must be positioned at the start of the session
     * data. When this method returns, the stream is positioned after that data.
     */
    void checkSnapshot(String subject, SnapshotPart.Header header, InputStream in) throws IOException {
        List<Entry> sessionsDue = sessionsAfter(header.slot());
        long time = page(header.slot()).logTimeMillis;
        check(
                header.logTimeMillis() == time && header.sessions() == sessionsDue.size(),
                () -> "snapshots: " + subject + " " + header + "; expected " + sessionsDue.size()
                        + " sessions at log time " + time);
        for (Entry due : sessionsDue) {
            SnapshotPart.Session found = SnapshotCodec.readSession(in);
            check(
                    found.equals(new SnapshotPart.Session(due.id, due.usedAtMillis, due.floor, due.executed.size())),
                    () -> "snapshots: " + subject + " a snapshot of slot " + header.slot() + " with " + found
                            + "; expected " + due);
            for (Map.Entry<Long, Due> each : due.executed) {
                SnapshotPart.CachedResult result = SnapshotCodec.readResult(in);
                check(
                        result.sequence() == each.getKey()
                                && Objects.equals(
                                        result.result(), each.getValue().result()),
                        () -> "snapshots: " + subject + " a snapshot of slot " + header.slot() + " in which session "
                                + due.id + " has " + result + "; expected "
                                + each.getValue().result() + " for sequence " + each.getKey());
            }
        }
    }

    /** {@return the log time of the last slot that any node has begun to execute} */
    long latestLogTimeMillis() {
        return logTimeMillis;
    }

    /** {@return the log time after a slot that at least one node has executed} */
    long logTimeMillis(long slot) {
        return page(slot).logTimeMillis;
    }

    /**
     * Looks at the sessions that are open after the given slot, which must have been executed. Returns whether any of
     * them has never had a grace period, that is, a renewal by a leader after an outage.
     */
    boolean hasSessionWithoutGrace(long slot) {
        return sessionsAfter(slot).stream().anyMatch(session -> !graced.contains(session.id()));
    }

    /**
     * Checks a node's notification to its state machine that a session has ended. {@code index} is the position of that
     * session among the sessions that ended in the slot.
     */
    void checkSessionEnd(int node, long slot, int index, long session, int steps) {
        List<Long> due = page(slot).ended;
        check(
                index < due.size() && due.get(index) == session,
                () -> "sessions: node " + node + " notifies its state machine in slot " + slot + " that session "
                        + session + " has ended, at index " + index + "; expected " + due);
        int elsewhere = page(slot).stepsBeforeEnd.computeIfAbsent(session, first -> steps);
        check(
                steps == elsewhere,
                () -> "sessions: node " + node + " reports the end of session " + session + " after " + steps
                        + " timers and commands of slot " + slot + ", and another node after " + elsewhere);
    }

    /**
     * Checks how many ended sessions a node has reported to its state machine during a slot. The node must have
     * finished executing the slot.
     */
    void checkSessionEndCount(int node, long slot, boolean all, int count) {
        List<Long> due = all ? page(slot).ended : List.of();
        check(
                count == due.size(),
                () -> "sessions: node " + node + " notified its state machine in slot " + slot + " of " + count
                        + " ended sessions; expected " + due);
    }

    /** Checks the log time at which a node runs a command. */
    void runs(int node, long slot, long timeMillis) {
        long due = page(slot).logTimeMillis;
        check(
                timeMillis == due,
                () -> "log time: node " + node + " executes slot " + slot + " at " + timeMillis + "; expected " + due);
    }

    /**
     * Checks the outcome of a command at a node. {@code ran} specifies whether the node's state machine ran the
     * command.
     */
    void ended(int node, long slot, int index, Command command, Status status, Bytes result, boolean ran) {
        Due due = due(page(slot), index);
        check(
                due != null && due.command.equals(command) && due.status == status && due.fresh == ran,
                () -> "sessions: at node " + node + " command " + index + " of slot " + slot + ", " + command
                        + ", ends " + (ran ? "executed, " : "") + status + "; expected "
                        + (due == null
                                ? "none"
                                : (due.fresh ? "executed, " : "") + due.status + " for " + due.command));
        if (due != null && ran && due.result == null) {
            due.result = result;
            evict(page(slot));
        }
        Bytes dueResult = due == null ? null : due.result();
        check(
                dueResult == null || dueResult.equals(result),
                () -> "sessions: at node " + node + " command " + index + " of slot " + slot + ", " + command
                        + ", returns " + result + "; expected " + dueResult);
    }
}
