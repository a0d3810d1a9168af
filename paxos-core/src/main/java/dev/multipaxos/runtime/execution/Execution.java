package dev.multipaxos.runtime.execution;

import dev.multipaxos.Codec;
import dev.multipaxos.DurableStateMachine;
import dev.multipaxos.StateMachine;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Value;
import dev.multipaxos.runtime.loop.InterruptFlag;
import dev.multipaxos.runtime.session.Sessions;
import dev.multipaxos.wire.ClientMessage.Status;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.CommandReader;
import dev.multipaxos.wire.Levels;
import dev.multipaxos.wire.SnapshotPart;
import dev.multipaxos.wire.WireException;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Executes chosen values: log time, sessions, the state machine, in this order ({@code docs/internals/protocol.md}
 * §10). Used by the replay of a journal and then by the apply thread, never at the same time.
 *
 * <p>What the application leaves behind on the thread ends with its call: with the interrupt flag set, the next read or
 * write would close its file.
 *
 * @param <C> commands
 * @param <R> their answers
 */
public final class Execution<C, R> implements SlotExecution {

    private static final Codec<Long> SESSION_ID = Codec.int64();

    private final InterruptClearingMachine<C, R> stateMachine;
    private final Codec<C> commandCodec;
    private final boolean decodesAtOnce;
    private final Answers<R> answers;
    private final Sessions sessions;
    private final AgreedLevels levels;
    private final ChosenMembers members;
    private final @Nullable DurableStateMachine<C, R> durable; // the state machine, if it has a store of its own
    private final StateIdentity identity = new StateIdentity();
    private final Watches watches = new Watches();
    private final LogEvents events;
    private @Nullable Intervals intervals; // none while a journal is replayed
    private volatile int sessionCount;
    private volatile long answerBytes;
    private volatile long logTimeMillis;
    private volatile long timerMillis = LogEvents.NEVER;
    private volatile long oldestSessionUseMillis = Long.MAX_VALUE;

    /** For a node that is told no version, and whose members never change. */
    public Execution(StateMachine<C, R> stateMachine, Codec<C> commands, Codec<R> answers, Sessions sessions) {
        this(
                stateMachine,
                commands,
                answers,
                sessions,
                new AgreedLevels(0, new Levels(Levels.KNOWN, 0, 0, 0)),
                new ChosenMembers(Configuration.majority(1)));
    }

    public Execution(
            StateMachine<C, R> stateMachine,
            Codec<C> commands,
            Codec<R> answers,
            Sessions sessions,
            AgreedLevels levels,
            ChosenMembers members) {
        this.stateMachine = new InterruptClearingMachine<>(stateMachine);
        this.commandCodec = commands;
        this.decodesAtOnce = commands.getClass() == Codec.bytes().getClass();
        this.answers = new Answers<>(answers);
        this.sessions = sessions;
        this.levels = levels;
        this.members = members;
        this.events = new LogEvents(this.stateMachine, levels, watches);
        this.durable = stateMachine instanceof DurableStateMachine<C, R> own ? own : null;
        if (durable != null) {
            sessions.track();
        }
    }

    /**
     * Opens the state machine's own store, if it has one. First of all.
     *
     * @return the last slot that it holds; 0 if it is new, or if there is none; {@link DurableStateMachine#LOST} or
     *     {@link DurableStateMachine#EXISTING_DATA}
     * @throws IOException if it cannot be read, or does not hold what it was given
     */
    public long open() throws IOException {
        if (durable == null) {
            return 0;
        }
        List<DurableStateMachine.Entry> entries = new ArrayList<>();
        long slot = durable.open(entries::add);
        Thread.interrupted();
        if (slot < DurableStateMachine.EXISTING_DATA || (slot <= 0 && !entries.isEmpty())) {
            throw new IOException("the state machine's store says that it holds slot " + slot + ", with "
                    + entries.size() + " entries of the library's");
        }
        identity.storeOpened(slot, entries);
        sessions.restore(members.restore(levels.restore(entries)));
        publish();
        return slot;
    }

    /** From now on what the state machine comes to is summed up. Before the thread runs that executes. */
    public void sumUpBy(Intervals by) {
        intervals = by;
    }

    /** {@return whether the state machine has a store of its own, and needs no snapshot for this node's sake} */
    public boolean isDurable() {
        return durable != null;
    }

    /** {@return whether this node keeps the log only} */
    public boolean isWitness() {
        return stateMachine.wrapped() instanceof Stateless;
    }

    /** {@return the last slot that the state machine's own store cannot lose; 0 if it has none} */
    long durableSlot() {
        return durable == null ? 0 : durable.durableSlot();
    }

    @Override
    public void execute(long slot, Value value, Outcomes outcomes) {
        if (value instanceof Value.Batch chosen) {
            execute(slot, chosen, outcomes);
        } else if (members.read(slot, value)) {
            levels.raise(
                    "Slot " + slot + " of the log",
                    value instanceof Value.Reconfigure change ? Levels.of(change.members()) : Levels.MEMBERS);
        }
        if (durable != null) {
            durable.executed(slot, entries(slot, sessions.takeChanges()));
            Thread.interrupted();
        }
    }

    /** {@return the entries of the sessions, and those of the other parts that the store does not hold yet} */
    private List<DurableStateMachine.Entry> entries(long slot, List<DurableStateMachine.Entry> ofSessions) {
        boolean levelsChanged = !levels.areStored();
        return members.with(identity.with(slot, levels.now(), levels.with(ofSessions), levelsChanged));
    }

    private void execute(long slot, Value.Batch chosen, Outcomes outcomes) {
        CommandReader command = read(slot, chosen);
        if (intervals != null && intervals.endBefore(sessions.logTimeMillis(), chosen.stampMillis())) {
            intervals.end(at(slot - 1));
        }
        sessions.beginBatch(slot, chosen.stampMillis());
        while (command.next()) {
            Command.Kind kind = command.kind();
            if (kind == Command.Kind.KEEP_ALIVE && Sessions.isGraceMarker(command.acknowledgedBelow())) {
                sessions.touchAfterOutage(command.session(), command.acknowledgedBelow());
            } else if (kind != Command.Kind.OPEN) {
                sessions.touch(command.session());
            } else {
                identity.sessionOpened(command.session(), chosen.stampMillis());
            }
        }
        sessions.expire();
        Place at = at(slot);
        events.ended(at, sessions.takeEnded());
        events.fire(at);
        command.rewind();
        while (command.next()) {
            at.session = events.told(command.session());
            execute(at, command, outcomes);
            events.ended(at, sessions.takeEnded());
            Thread.interrupted(); // the state machine, a codec or a callback may have left it set
        }
        publish();
    }

    private static CommandReader read(long slot, Value.Batch chosen) {
        try {
            return new CommandReader(chosen.commands());
        } catch (WireException e) {
            throw new IllegalStateException("slot " + slot + " is chosen, but its commands cannot be read", e);
        }
    }

    private void execute(StateMachine.Context at, CommandReader command, Outcomes outcomes) {
        switch (command.kind()) {
            case OPEN -> outcomes.ended(command, Status.OK, SESSION_ID.encode(sessions.open()));
            case KEEP_ALIVE ->
                outcomes.ended(
                        command,
                        sessions.keepAlive(command.session()) ? Status.OK : Status.SESSION_EXPIRED,
                        Bytes.EMPTY);
            case CLOSE ->
                outcomes.ended(
                        command, sessions.close(command.session()) ? Status.OK : Status.SESSION_EXPIRED, Bytes.EMPTY);
            case RAISE -> levels.raise(at.slot(), command.payload()); // nobody waits for an answer
            case APPLY -> {
                switch (sessions.judge(command.session(), command.sequence(), command.acknowledgedBelow())) {
                    case EXECUTE -> {
                        Bytes answer = apply(at, command);
                        if (intervals != null) {
                            intervals.answered(at.slot(), command.session(), command.sequence(), answer);
                        }
                        sessions.answer(command.session(), command.sequence(), answer);
                        answered(command, answer, outcomes);
                    }
                    case REPEATED ->
                        answered(command, sessions.remembered(command.session(), command.sequence()), outcomes);
                    case ACKNOWLEDGED -> outcomes.ended(command, Status.ALREADY_ACKNOWLEDGED, Bytes.EMPTY);
                    case OUTSIDE_WINDOW -> outcomes.ended(command, Status.OUTSIDE_WINDOW, Bytes.EMPTY);
                    case EXPIRED -> outcomes.ended(command, Status.SESSION_EXPIRED, Bytes.EMPTY);
                }
            }
        }
    }

    private static void answered(CommandReader command, Bytes answer, Outcomes outcomes) {
        String problem = Answers.problem(answer);
        if (problem == null) {
            outcomes.ended(command, Status.OK, answer);
        } else {
            outcomes.ended(command, Status.QUERY_FAILED, Bytes.utf8(problem));
        }
    }

    /**
     * What the codec or the state machine throws here stops the node: to skip the command would be to disagree with the
     * others.
     */
    private Bytes apply(StateMachine.Context at, CommandReader command) {
        C decoded;
        try {
            decoded = decode(command.payload());
        } catch (Throwable thrown) {
            throw new IllegalStateException(
                    "the codec cannot decode " + named(at, command) + ": " + thrown + ". " + ReplacedJar.remedy(thrown)
                            + "The command is chosen, and nothing is lost: start the node again with a version of the"
                            + " application that can decode it",
                    thrown);
        }
        R answer;
        try {
            answer = stateMachine.apply(at, decoded);
        } catch (Throwable thrown) {
            throw new IllegalStateException(
                    "apply threw at " + named(at, command) + ": " + thrown + ". " + remedy(thrown)
                            + "correct apply on all members, so that it answers this command, with a refusal if need be, and start"
                            + " them again: the command is executed once more, and nothing is lost",
                    thrown);
        }
        if (!watches.isEmpty()) {
            watches.changed(topic(decoded));
        }
        return answers.encode(answer);
    }

    private C decode(Bytes command) {
        try {
            return commandCodec.decode(command);
        } finally {
            InterruptFlag.clear();
        }
    }

    /** Whatever is thrown over a topic costs some queries more, and is no reason to stop. */
    private @Nullable String topic(C commandOrQuery) {
        try {
            return stateMachine.topic(commandOrQuery);
        } catch (Throwable thrown) {
            return null;
        }
    }

    /**
     * Finds out what a client's query is about. Apply thread.
     *
     * @param query a query that was answered
     * @return its topic; null: it may be everything
     */
    public @Nullable String topicOf(Bytes query) {
        try {
            return stateMachine.topic(decode(query));
        } catch (Throwable thrown) {
            return null;
        }
    }

    /** {@return the questions that are asked again when something changes; apply thread} */
    public Watches watches() {
        return watches;
    }

    static String remedy(Throwable thrown) {
        String replaced = ReplacedJar.remedy(thrown);
        if (!replaced.isEmpty()) {
            return replaced + "If that does not help, ";
        }
        return thrown instanceof VirtualMachineError
                ? "If the node lacks memory or stack, start it again with more (-Xmx, -Xss). Otherwise "
                : "Other members that run the same code stop at this command, too, and so does each start: ";
    }

    private static String named(StateMachine.Context at, CommandReader command) {
        return "slot " + at.slot() + ", session " + command.session() + ", command " + command.sequence() + " ("
                + command.payload() + ")";
    }

    /**
     * Captures what is replicated, between two slots; lets through what the state machine throws.
     *
     * @param slot the last slot that was executed
     * @return what later slots do not change
     */
    public CapturedState capture(long slot) {
        return new CapturedState(
                slot,
                sessions.capture(),
                levels.now(),
                members.changed(),
                identity.instanceId(),
                stateMachine.snapshot());
    }

    /**
     * Becomes what was captured, perhaps on another member.
     *
     * @param header what the snapshot began with
     * @param in stands before the sessions
     * @throws WireException if the sessions make no sense; nothing was changed
     * @throws IllegalStateException if this node cannot read what all can where the snapshot was taken; nothing was
     *     changed
     * @throws IOException if {@code in} fails before the state machine has seen any of it; nothing was changed
     * @throws IllegalStateException if the state machine failed over it: it is neither what it was nor what the
     *     snapshot says
     */
    public void restore(SnapshotPart.Header header, InputStream in) throws IOException {
        sessions.restore(header, in);
        levels.raise("The snapshot of slot " + header.slot(), header.levels());
        levels.forgetStored();
        members.restore(header.register());
        members.forgetStored();
        identity.snapshotRestored(header.instanceId());
        try {
            if (durable == null) {
                stateMachine.restore(in);
            } else {
                durable.install(header.slot(), entries(header.slot(), sessions.takeAll()), in);
            }
        } catch (IOException | RuntimeException e) {
            throw new IllegalStateException(
                    "the state machine could not be set to the snapshot of slot " + header.slot()
                            + ", and is neither that nor what it was before: " + e.getMessage()
                            + ". If its code is right, start the node again",
                    e);
        } finally {
            Thread.interrupted();
        }
        if (intervals != null) {
            intervals.skipped();
        }
        watches.changed(null);
        publish();
    }

    /**
     * Tries to decode a command before it enters the log: what is chosen and cannot be decoded would stop every member.
     * A client can send anything at all, and a member may run a newer version of the application than this one. Any
     * thread, as a codec.
     *
     * @param node this node, for the text
     * @param payload the command
     * @return why it cannot be decoded; null if it can
     */
    @Nullable
    public String problem(int node, Bytes payload) {
        String why;
        boolean interrupted = InterruptFlag.clear(); // the thread may be a caller's, which keeps its flag
        try {
            if (commandCodec.decode(payload) != null || !Objects.equals(payload, commandCodec.encodeNull())) {
                return null;
            }
            why = "it says null, which only an answer may";
        } catch (Throwable thrown) { // of deep nesting, a stack that overflows, for instance: the fault of the bytes
            String replaced = ReplacedJar.remedy(thrown).strip();
            why = thrown + (replaced.isEmpty() ? "" : ". " + replaced);
        } finally {
            InterruptFlag.restore(interrupted);
        }
        return "the command's " + payload.length() + " bytes cannot be decoded at node " + node + ": " + why;
    }

    /**
     * {@return whether {@link #problem} takes no time whatever the command, and so may be called on the event loop}
     * That is known of {@link Codec#bytes} alone.
     */
    public boolean decodesAtOnce() {
        return decodesAtOnce;
    }

    /**
     * Says what reads are told of the log. Apply thread.
     *
     * @param slot the last slot that was executed
     * @return that, and the time of the log behind it
     */
    Place at(long slot) {
        return new Place(
                slot,
                Instant.ofEpochMilli(sessions.logTimeMillis()),
                levels.now().version());
    }

    /** Answers a client's query; lets through what the state machine or a codec throws. Apply thread. */
    public Bytes query(StateMachine.Context at, Bytes query) {
        return answers.encodeOrThrow(stateMachine.query(at, decode(query)));
    }

    private void publish() {
        sessionCount = sessions.count();
        answerBytes = sessions.answerBytes();
        oldestSessionUseMillis = sessions.oldestUseMillis();
        logTimeMillis = sessions.logTimeMillis();
        timerMillis = Math.min(events.nextMillis(), sessions.nextTickMillis());
    }

    /** {@return the time of the log, in milliseconds since 1970; any thread} */
    public long logTimeMillis() {
        return logTimeMillis;
    }

    /**
     * {@return the log time at which the state machine or the session table needs a batch; {@link LogEvents#NEVER} if
     * neither does; any thread}
     */
    public long timerMillis() {
        return timerMillis;
    }

    /** {@return whether the state machine does something with timers or ended sessions; any thread} */
    public boolean usesEvents() {
        return events.areUsed();
    }

    /** {@return the ids of all open sessions; apply thread} */
    List<Long> openSessions() {
        return sessions.ids();
    }

    /** {@return {@link Sessions#renewableIds}; apply thread} */
    List<Long> renewableSessions() {
        return sessions.renewableIds();
    }

    /** {@return {@link Sessions#oldestUseMillis}; any thread} */
    long oldestSessionUseMillis() {
        return oldestSessionUseMillis;
    }

    /** {@return what all members can read, and this one} */
    public AgreedLevels levels() {
        return levels;
    }

    /** {@return the cluster that the state belongs to} */
    public StateIdentity identity() {
        return identity;
    }

    /** {@return what the log says of the members} */
    public ChosenMembers members() {
        return members;
    }

    /** {@return how many bytes the answers that are remembered count; any thread} */
    public long answerBytes() {
        return answerBytes;
    }

    /** {@return how many sessions are open; any thread} */
    public int sessionCount() {
        return sessionCount;
    }
}
