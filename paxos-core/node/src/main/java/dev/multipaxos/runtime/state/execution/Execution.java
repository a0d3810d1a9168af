package dev.multipaxos.runtime.state.execution;

import static java.util.Objects.requireNonNull;

import dev.multipaxos.CheckpointStateMachine;
import dev.multipaxos.Codec;
import dev.multipaxos.DirectoryStateMachine;
import dev.multipaxos.DurableStateMachine;
import dev.multipaxos.ManagedStateMachine;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.StoreFailedException;
import dev.multipaxos.ViewStateMachine;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Value;
import dev.multipaxos.runtime.base.loop.InterruptFlag;
import dev.multipaxos.runtime.state.checkpoint.CapturedCheckpoint;
import dev.multipaxos.runtime.state.checkpoint.StoreDirectory;
import dev.multipaxos.runtime.state.locks.GroupLocks;
import dev.multipaxos.runtime.state.metadata.GroupMetadata;
import dev.multipaxos.runtime.state.session.Sessions;
import dev.multipaxos.runtime.state.store.QueryRunner;
import dev.multipaxos.runtime.state.store.ViewQuery;
import dev.multipaxos.runtime.state.store.WrittenOnceSnapshot;
import dev.multipaxos.service.RequestService;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.util.ApplicationFailure;
import dev.multipaxos.util.FileErrors;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.CommandReader;
import dev.multipaxos.wire.FeatureLevels;
import dev.multipaxos.wire.MetadataUpdate;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.client.ClientMessage.Status;
import dev.multipaxos.wire.locks.LockMetadata;
import dev.multipaxos.wire.locks.LockReply;
import dev.multipaxos.wire.locks.LockUpdate;
import dev.multipaxos.wire.stored.SnapshotPart;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Executes chosen values by updating log time, the sessions and the state machine, in this order ({@code
 * docs/internals/protocol.md} §10). An instance is used first by the journal replay and then by the apply thread, never
 * by both at once.
 *
 * <p>The interrupt flag is cleared after each call into the application, because Java closes a file channel when an
 * interrupted thread reads or writes it.
 *
 * @param <C> the command type
 * @param <R> the result type
 */
public final class Execution<C, R> implements SlotExecution {

    private static final Codec<Long> SESSION_ID = Codec.int64();

    /** Ends each message about application code that has failed on the log. */
    static final String SEE_REPAIR = ". See docs/guide/state-machines.md#repairing-an-apply-that-throws";

    private final InterruptClearingMachine<C, R> stateMachine;
    private final Codec<C> commandCodec;
    private final DecodeCheck decodeCheck;
    private final ResponseEncoder<R> responseEncoder;
    private final Sessions sessions;
    private final ClusterFeatureLevels levels;
    private final ChosenMembers members;
    private final @Nullable DurableStateMachine<C, R> durable; // the state machine, if it has a store of its own
    private final @Nullable StoreDirectory directory; // null unless the state machine saves directories
    private final GroupMetadata metadata = new GroupMetadata();
    private final GroupLocks locks;
    private final ExecutedHistory history = new ExecutedHistory();
    private final ResponseHasher<R> responseHasher;
    private final RunningChecksum responses = new RunningChecksum();
    private final StateIdentity identity;
    private final Watches watches = new Watches();
    private final LogEvents events;
    private @Nullable DigestAccumulator digestAccumulator; // null while the journal is replayed
    private @Nullable EncodedService<C, R> service; // null unless the state machine is attached as a service
    private @Nullable QueryRunner queryRunner;
    private boolean wasApplied; // whether the current command has reached the state machine
    private long appliedCommands;
    private volatile int sessionCount;
    private volatile long resultBytes;
    private volatile long logTimeMillis;
    private volatile long timerMillis = LogEvents.NEVER;
    private volatile long oldestSessionUseMillis = Long.MAX_VALUE;

    /** Creates an instance for a node that has no application version and whose cluster never changes its members. */
    public Execution(StateMachine<C, R> stateMachine, Codec<C> commands, Codec<R> results, Sessions sessions) {
        this(
                stateMachine,
                commands,
                results,
                sessions,
                new ClusterFeatureLevels(0, new FeatureLevels(FeatureLevels.KNOWN, 0, 0, 0)),
                new ChosenMembers(Configuration.majority(1)));
    }

    public Execution(
            StateMachine<C, R> stateMachine,
            Codec<C> commands,
            Codec<R> results,
            Sessions sessions,
            ClusterFeatureLevels levels,
            ChosenMembers members) {
        this.stateMachine = new InterruptClearingMachine<>(stateMachine);
        this.commandCodec = commands;
        this.decodeCheck = new DecodeCheck(commands, levels);
        this.responseEncoder = new ResponseEncoder<>(results);
        this.responseHasher = new ResponseHasher<>(this.stateMachine, responseEncoder);
        this.sessions = sessions;
        this.levels = levels;
        this.members = members;
        this.events = new LogEvents(this.stateMachine, levels, watches);
        this.durable = stateMachine instanceof DurableStateMachine<C, R> own ? own : null;
        this.directory = stateMachine instanceof DirectoryStateMachine<C, R> saving ? new StoreDirectory(saving) : null;
        this.locks = new GroupLocks(durable != null);
        this.identity = new StateIdentity(metadata, locks, history);
        if (durable != null) {
            sessions.track();
        }
    }

    /**
     * Opens the state machine's own store, if it has one. Must be called first.
     *
     * @return the last slot in the store; 0 if the store is new or there is none; or {@link DurableStateMachine#LOST}
     *     or {@link DurableStateMachine#EXISTING_DATA}
     * @throws IOException if the store cannot be read, or its contents are inconsistent
     */
    public long open() throws IOException {
        if (durable == null) {
            return 0;
        }
        List<DurableStateMachine.Entry> entries = new ArrayList<>();
        long slot = durable.open(entries::add);
        Thread.interrupted();
        if (slot < DurableStateMachine.EXISTING_DATA || (slot <= 0 && !entries.isEmpty())) {
            throw new IOException("the state machine's store is inconsistent: it reports slot " + slot + ", with "
                    + entries.size() + " library entries");
        }
        identity.storeOpened(slot, entries);
        sessions.restore(locks.load(members.restore(levels.restore(entries))));
        publish();
        return slot;
    }

    /** Passes requests to a service from now on. Must be called before the node is assembled. */
    public void enableService(RequestService<C, R> by) {
        service = new EncodedService<>(by, responseEncoder);
    }

    /** {@return whether requests are passed to a {@link RequestService}} */
    public boolean hasService() {
        return service != null;
    }

    /** {@return what runs the queries of clients on views; null if they go to {@link #serveOrQuery}} */
    public @Nullable QueryRunner clientQueryRunner() {
        return hasService() ? null : queryRunner();
    }

    /** Makes queries run on the views of a {@link ViewStateMachine}. Must be called before the apply thread starts. */
    public void enableViews(QueryRunner by) {
        queryRunner = by;
    }

    /** {@return the runner of queries on views; null if the state machine has no views} */
    public @Nullable QueryRunner queryRunner() {
        return queryRunner;
    }

    /** {@return the digest of the executed slots} */
    public ExecutedHistory history() {
        return history;
    }

    /** {@return the checksum of the responses} */
    public RunningChecksum responses() {
        return responses;
    }

    /** Enables digests of the state machine's results and state. Must be called before the apply thread starts. */
    public void enableDigests(DigestAccumulator by) {
        digestAccumulator = by;
    }

    /**
     * {@return whether the state machine has its own store, so that this node needs no snapshots for its own recovery}
     */
    public boolean isDurable() {
        return durable != null;
    }

    /** {@return whether the state machine is a {@link DirectoryStateMachine}} */
    public boolean savesDirectories() {
        return directory != null;
    }

    /** Makes a {@link DirectoryStateMachine} replace its live data with the state before the first command. */
    public void loadEmpty() {
        try {
            requireNonNull(directory).loadEmpty();
        } catch (IOException | RuntimeException e) {
            throw new ApplicationFailure(
                    "`load` threw", e, "It must accept an empty directory, which means that nothing was saved yet");
        }
    }

    /** {@return whether the state machine, or any state machine that it wraps, has the given type} */
    public boolean hasMachineOf(Class<?> type) {
        return MachineLayers.has(stateMachine, type);
    }

    /** {@return whether this node is a witness} */
    public boolean isWitness() {
        return stateMachine.wrapped() instanceof Stateless;
    }

    /** {@return the last slot that is durable in the state machine's own store; 0 if it has no store} */
    long durableSlot() {
        return durable == null ? 0 : durable.durableSlot();
    }

    /** Starts a flush of the store, and returns its future; null if the library cannot flush the store. */
    @Nullable
    CompletableFuture<?> requestFlush() {
        try {
            return durable instanceof ManagedStateMachine<C, R> managed ? managed.requestFlush() : null;
        } finally {
            InterruptFlag.clear();
        }
    }

    /** {@return whether the state machine's snapshots are checkpoints} */
    public boolean hasCheckpoints() {
        return durable instanceof CheckpointStateMachine;
    }

    @Override
    public void execute(long slot, Value value, ResultSink resultSink) {
        if (value instanceof Value.Batch chosen) {
            execute(slot, chosen, resultSink);
        } else if (members.read(slot, value)) {
            levels.raise(
                    "Slot " + slot + " of the log",
                    value instanceof Value.Reconfigure change
                            ? FeatureLevels.of(change.members())
                            : FeatureLevels.MEMBERS);
        }
        history.add(slot, value);
        responses.endSlot(slot);
        if (durable != null) {
            durable.executed(slot, entries(slot, sessions.takeChanges()));
            Thread.interrupted();
        }
    }

    /**
     * {@return the entries to write to the state machine's store for a slot} These are the given session entries, plus
     * the locks, the feature levels, the cluster's identity and the membership if the store does not hold them yet.
     */
    private List<DurableStateMachine.Entry> entries(long slot, List<DurableStateMachine.Entry> ofSessions) {
        boolean levelsChanged = !levels.areStored();
        return members.with(identity.with(slot, levels.now(), levels.with(locks.with(ofSessions)), levelsChanged));
    }

    private void execute(long slot, Value.Batch chosen, ResultSink resultSink) {
        CommandReader command = read(slot, chosen);
        if (digestAccumulator != null && digestAccumulator.endBefore(sessions.logTimeMillis(), chosen.stampMillis())) {
            digestAccumulator.end(at(slot - 1), history.digest());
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
        ApplyContext at = at(slot);
        at.levels = levels;
        at.events = events;
        events.ended(at, sessions.takeEnded());
        events.fire(at);
        command.rewind();
        metadata.logged(slot, chosen.commands().length());
        for (int index = 0; command.next(); index++) {
            wasApplied = false;
            at.session = command.session();
            execute(at, command, resultSink);
            if (!wasApplied && command.kind() == Command.Kind.APPLY) {
                notApplied(slot, index, command);
            }
            events.ended(at, sessions.takeEnded());
            Thread.interrupted(); // the state machine, a codec or a callback may have left the interrupt flag set
        }
        publish();
    }

    /** {@return how many commands the state machine has applied since this object was created} */
    long appliedCommands() {
        return appliedCommands;
    }

    private void notApplied(long slot, int index, CommandReader command) {
        if (command.session() != MetadataUpdate.SESSION) {
            metadata.skipped(slot, index);
            return;
        }
        LockUpdate update = LockUpdate.of(command.payload());
        if (update == null) {
            metadata.execute(slot, command.sequence(), command.payload());
            return;
        }
        boolean isEnabled = levels.now().covers(FeatureLevels.LOCKS);
        LockReply reply = locks.execute(sessions.logTimeMillis(), command.sequence(), update, isEnabled);
        if (reply != null) {
            addResponse(slot, command, ResponseHasher.hash(Bytes.wrap(reply.encode())));
        }
    }

    private void addResponse(long slot, CommandReader command, long hash) {
        responses.add(hash);
        if (digestAccumulator != null) {
            digestAccumulator.addResult(slot, command.session(), command.sequence(), hash);
        }
    }

    private static CommandReader read(long slot, Value.Batch chosen) {
        try {
            return new CommandReader(chosen.commands());
        } catch (WireException e) {
            throw new IllegalStateException("slot " + slot + " is chosen, but its commands cannot be read", e);
        }
    }

    private void execute(StateMachine.Context at, CommandReader command, ResultSink resultSink) {
        switch (command.kind()) {
            case OPEN -> resultSink.ended(command, Status.OK, SESSION_ID.encode(sessions.open()));
            case KEEP_ALIVE -> {
                if (levels.now().covers(FeatureLevels.SESSIONS)) {
                    sessions.acknowledge(command.session(), command.acknowledgedBelow());
                }
                resultSink.ended(
                        command,
                        sessions.keepAlive(command.session()) ? Status.OK : Status.SESSION_EXPIRED,
                        Bytes.EMPTY);
            }
            case SKIP -> {
                sessions.skip(command.session(), command.sequence(), command.acknowledgedBelow());
                resultSink.ended(command, Status.OK, Bytes.EMPTY);
            }
            case CLOSE ->
                resultSink.ended(
                        command, sessions.close(command.session()) ? Status.OK : Status.SESSION_EXPIRED, Bytes.EMPTY);
            case RAISE -> levels.raise(at.slot(), command.payload()); // no caller waits for a result
            case APPLY -> {
                switch (sessions.judge(command.session(), command.sequence(), command.acknowledgedBelow())) {
                    case EXECUTE -> {
                        if (isDeferred(command)) {
                            // Report UNKNOWN, because clients of all versions resend a command after that status.
                            resultSink.ended(command, Status.UNKNOWN, Bytes.EMPTY);
                            return;
                        }
                        appliedCommands++;
                        Bytes result = apply(at, command);
                        sessions.putResult(command.session(), command.sequence(), result);
                        deliverResult(command, result, resultSink);
                    }
                    case REPEATED ->
                        deliverResult(command, sessions.remembered(command.session(), command.sequence()), resultSink);
                    case ACKNOWLEDGED -> resultSink.ended(command, Status.ALREADY_ACKNOWLEDGED, Bytes.EMPTY);
                    case OUTSIDE_WINDOW -> resultSink.ended(command, Status.OUTSIDE_WINDOW, Bytes.EMPTY);
                    case EXPIRED -> resultSink.ended(command, Status.SESSION_EXPIRED, Bytes.EMPTY);
                }
            }
        }
    }

    /** Returns whether a command must wait for its predecessor, or for room in the session table. */
    private boolean isDeferred(CommandReader command) {
        FeatureLevels now = levels.now();
        return (now.covers(FeatureLevels.ORDER) && sessions.awaitsPredecessor(command.session(), command.sequence()))
                || (now.covers(FeatureLevels.SESSIONS) && !sessions.makeRoom(command.session(), command.sequence()));
    }

    private static void deliverResult(CommandReader command, Bytes result, ResultSink resultSink) {
        String problem = ResponseEncoder.problem(result);
        if (result.equals(Sessions.SKIPPED)) {
            resultSink.ended(command, Status.REFUSED, Bytes.utf8("a leader has refused an earlier copy of it"));
        } else if (problem == null) {
            resultSink.ended(command, Status.OK, result);
        } else {
            resultSink.ended(command, Status.QUERY_FAILED, Bytes.utf8(problem));
        }
    }

    /**
     * Applies a command. An exception from the codec or the state machine stops the node, because skipping the command
     * would make this replica diverge.
     */
    private Bytes apply(StateMachine.Context at, CommandReader command) {
        wasApplied = true;
        C decoded;
        try {
            decoded = decodeChosen(at.slot(), command.payload());
        } catch (Throwable thrown) {
            throw new ApplicationFailure(
                    "the codec cannot decode " + named(at, command),
                    thrown,
                    ReplacedJar.remedy(thrown)
                            + "The command is chosen, and nothing is lost: start the node again with a version of the"
                            + " application that can decode it" + SEE_REPAIR);
        }
        R result;
        try {
            result = stateMachine.apply(at, decoded);
        } catch (Throwable thrown) {
            throw new ApplicationFailure(
                    "apply threw at " + named(at, command),
                    thrown,
                    remedy(thrown)
                            + "correct apply on all members so that it returns a result for this command (a"
                            + " rejection, if necessary), and restart the members: the command is then"
                            + " executed again, and nothing is lost" + SEE_REPAIR);
        }
        if (!watches.isEmpty()) {
            watches.changed(topic(decoded));
        }
        Bytes encoded = responseEncoder.encode(result);
        addResponse(at.slot(), command, responseHasher.hash(result, encoded));
        return encoded;
    }

    /** An earlier slot may have been executed without a part of its command, and must replay in the same way. */
    private C decodeChosen(long slot, Bytes command) {
        if (levels.now().covers(FeatureLevels.EXACT_COMMANDS)) {
            metadata.decodedExactly(slot);
            return decode(command);
        }
        try {
            return commandCodec.decode(command);
        } finally {
            InterruptFlag.clear();
        }
    }

    private C decode(Bytes commandOrQuery) {
        try {
            return commandCodec.decodeExactly(commandOrQuery);
        } finally {
            InterruptFlag.clear();
        }
    }

    /**
     * Returns the topic that the state machine assigns to a command or query. After a command, the watched queries with
     * the same topic run again. Returns null if the state machine throws. A null topic only causes extra queries to
     * run, so the exception does not stop the node.
     */
    private @Nullable String topic(C commandOrQuery) {
        try {
            return stateMachine.topic(commandOrQuery);
        } catch (Throwable thrown) {
            return null;
        }
    }

    /**
     * Returns the topic of a client's query. Apply thread only.
     *
     * @param query a query that has already run
     * @return the topic; null if any change may affect the query
     */
    public @Nullable String topicOf(Bytes query) {
        try {
            return stateMachine.topic(decode(query));
        } catch (Throwable thrown) {
            return null;
        }
    }

    /** {@return the queries that run again after a change} Apply thread only. */
    public Watches watches() {
        return watches;
    }

    static String remedy(Throwable thrown) {
        String replaced = ReplacedJar.remedy(thrown);
        if (!replaced.isEmpty()) {
            return replaced + "If that does not help, ";
        }
        return thrown instanceof VirtualMachineError
                ? "If the node lacks memory or stack, start it again with a larger heap or stack"
                        + " (-Xmx, -Xss). Otherwise "
                : "Other members that run the same code also stop at this command, and they stop"
                        + " there again after every restart: ";
    }

    private static String named(StateMachine.Context at, CommandReader command) {
        return "slot " + at.slot() + ", log time " + at.logTime() + ", session " + command.session() + ", command "
                + command.sequence() + " (" + command.payload().length() + " bytes)";
    }

    /**
     * Captures the replicated state between two slots. Exceptions from the state machine are propagated.
     *
     * @param slot the last executed slot
     * @return the captured state, which does not change when later slots are executed
     */
    public CapturedState capture(long slot) {
        long id = identity.instanceId();
        List<Bytes> records = locks.capture();
        Bytes encoded = history.digest().appendTo(locks.appendTo(metadata.encode(), records.size()));
        encoded = responses.appendTo(encoded, slot);
        return new CapturedState(
                slot, sessions.capture(), levels.now(), members.changed(), id, encoded, records, snapshot(slot));
    }

    private Snapshot snapshot(long slot) {
        Snapshot snapshot;
        try {
            snapshot = stateMachine.snapshot();
        } catch (StoreFailedException e) {
            throw e;
        } catch (RuntimeException e) {
            // A checkpoint consists of files, so its failure is the store's report about itself.
            throw hasCheckpoints() || savesDirectories() ? e : new ApplicationFailure("`snapshot` threw", e, "");
        }
        // A checkpoint lets the journal be trimmed up to this slot, but a restart deletes the checkpoint. The node can
        // then recover the slot only from the state machine's own store, so the slot must already be durable there.
        if (snapshot instanceof CapturedCheckpoint checkpoint
                && durable instanceof CheckpointStateMachine
                && durableSlot() < slot) {
            checkpoint.close();
            throw new IllegalStateException("`checkpoint` must make slot " + slot
                    + " durable, but `durableSlot` then returned " + durableSlot());
        }
        return durable == null || snapshot instanceof AutoCloseable ? snapshot : new WrittenOnceSnapshot(snapshot);
    }

    /**
     * Replaces the state with a snapshot, which may come from another member.
     *
     * @param header the snapshot's header
     * @param in the snapshot, positioned before the sessions
     * @throws WireException if the sessions are invalid; nothing was changed
     * @throws IOException if {@code in} fails before the state machine has read from it; nothing was changed
     * @throws IllegalStateException if this node does not support the snapshot's levels, in which case nothing was
     *     changed; or if the state machine failed to restore the snapshot, which leaves the state undefined
     */
    public void restore(SnapshotPart.Header header, InputStream in) throws IOException {
        restore(header, in, null);
    }

    /** Restores a snapshot. If {@code files} is not null, the state machine installs those files. */
    void restore(SnapshotPart.Header header, InputStream in, @Nullable Path files) throws IOException {
        sessions.restore(header, in);
        levels.raise("The snapshot of slot " + header.slot(), header.levels());
        levels.forgetStored();
        members.restore(header.register());
        members.forgetStored();
        identity.snapshotRestored(header.instanceId());
        metadata.restore(header.slot(), header.metadata());
        history.restore(header.slot(), header.metadata());
        responses.restore(header.slot(), header.metadata());
        try {
            locks.restore(header.metadata(), LockMetadata.readRecords(header, in));
            if (files != null && directory != null) {
                directory.load(files);
            } else if (durable == null) {
                stateMachine.restore(in);
            } else if (files != null && durable instanceof CheckpointStateMachine<C, R> engine) {
                installCheckpoint(engine, header.slot(), files);
            } else {
                durable.install(header.slot(), entries(header.slot(), sessions.takeAll()), in);
            }
        } catch (IOException | RuntimeException e) {
            throw new ApplicationFailure(
                    "the state machine could not be restored from the snapshot of slot " + header.slot()
                            + ", and its state is now undefined",
                    e,
                    "If its code is correct, start the node again");
        } finally {
            Thread.interrupted();
        }
        if (digestAccumulator != null) {
            digestAccumulator.skipped();
        }
        watches.changed(null);
        publish();
    }

    /** A checkpoint consists of files, so an I/O error is the store's report about itself, which anybody may read. */
    private void installCheckpoint(CheckpointStateMachine<C, R> engine, long slot, Path files) throws StorageException {
        try {
            engine.installCheckpoint(slot, entries(slot, sessions.takeAll()), files);
        } catch (IOException e) {
            throw new StorageException(StorageException.Code.IO_FAILED, FileErrors.explain(e), e);
        }
    }

    /** {@return the check that commands must pass before they enter the log} */
    public DecodeCheck decodeCheck() {
        return decodeCheck;
    }

    /**
     * Creates the context that reads see. Apply thread only.
     *
     * @param slot the last executed slot
     * @return a context with that slot and the log time after its execution
     */
    ApplyContext at(long slot) {
        return new ApplyContext(
                slot,
                Instant.ofEpochMilli(sessions.logTimeMillis()),
                levels.now().version());
    }

    /** Runs a client's query, and propagates exceptions from the state machine or a codec. Apply thread only. */
    public Bytes query(StateMachine.Context at, Bytes query) {
        return responseEncoder.encodeOrThrow(stateMachine.query(at, decode(query)));
    }

    /** Opens a view for a client's query. The query is decoded and run later. Apply thread only. */
    public ViewQuery<Bytes> openQuery(StateMachine.Context at, Bytes query) {
        return openQuery((ViewStateMachine<C, R, ?>) stateMachine.wrapped(), at, query);
    }

    private <V extends AutoCloseable> ViewQuery<Bytes> openQuery(
            ViewStateMachine<C, R, V> machine, StateMachine.Context at, Bytes query) {
        return ViewQuery.of(
                machine.view(), view -> responseEncoder.encodeOrThrow(machine.query(at, decode(query), view)));
    }

    /**
     * Offers a client's query to the {@link RequestService}, and runs it like {@link #query} if the service does not
     * accept it.
     *
     * @return the result; null if the service responds through {@code requester} instead
     */
    public @Nullable Bytes serveOrQuery(StateMachine.Context at, Bytes query, EncodedService.Requester requester) {
        C decoded = decode(query);
        return service != null && service.serve(decoded, requester)
                ? null
                : responseEncoder.encodeOrThrow(stateMachine.query(at, decoded));
    }

    /** Passes a member's request to the service. Any failure affects only that request. Apply thread only. */
    public void serve(Bytes request, EncodedService.Requester requester) {
        try {
            if (isWitness()) {
                // A witness never leads, so the sender must try the actual leader.
                requester.redirect();
            } else if (service == null || !service.serve(decode(request), requester)) {
                requester.reject("its state machine does not handle this request");
            }
        } catch (Throwable thrown) {
            requester.reject(ReplacedJar.reason(thrown));
        }
    }

    private void publish() {
        sessionCount = sessions.count();
        resultBytes = sessions.resultBytes();
        oldestSessionUseMillis = sessions.oldestUseMillis();
        logTimeMillis = sessions.logTimeMillis();
        // A dead session is worth proposals in an idle group only if the state machine waits for its end.
        long tickMillis = events.areSessionEndsUsed() ? sessions.nextTickMillis() : LogEvents.NEVER;
        timerMillis = Math.min(events.nextMillis(), tickMillis);
    }

    /** {@return the log time, in milliseconds since 1970} Any thread may call this. */
    public long logTimeMillis() {
        return logTimeMillis;
    }

    /**
     * {@return the log time at which the next timer of the state machine or of the session table is due;
     * {@link LogEvents#NEVER} if there is no timer} The leader must propose a batch at that time, because only batches
     * advance log time. Any thread may call this.
     */
    public long timerMillis() {
        return timerMillis;
    }

    /** {@return whether the state machine uses timers or session-end events} Any thread may call this. */
    public boolean usesEvents() {
        return events.areUsed();
    }

    /** {@return the ids of all open sessions} Apply thread only. */
    List<Long> openSessions() {
        return sessions.ids();
    }

    /** {@return the result of {@link Sessions#renewableIds}} Apply thread only. */
    List<Long> renewableSessions() {
        return sessions.renewableIds();
    }

    /** {@return the result of {@link Sessions#oldestUseMillis}} Any thread may call this. */
    long oldestSessionUseMillis() {
        return oldestSessionUseMillis;
    }

    /** {@return the feature levels of the cluster and of this node} */
    public ClusterFeatureLevels levels() {
        return levels;
    }

    /** {@return the library's own replicated state: the assigned node ids and the cursors of the change feed} */
    public GroupMetadata metadata() {
        return metadata;
    }

    /** {@return the group's lock table} */
    public GroupLocks locks() {
        return locks;
    }

    /** {@return the cluster that the state belongs to} */
    public StateIdentity identity() {
        return identity;
    }

    /** {@return the membership according to the executed log} */
    public ChosenMembers members() {
        return members;
    }

    /**
     * {@return the size in bytes of the retained results, as counted by the session table} Any thread may call
     * this.
     */
    public long resultBytes() {
        return resultBytes;
    }

    /** {@return the number of open sessions} Any thread may call this. */
    public int sessionCount() {
        return sessionCount;
    }
}
