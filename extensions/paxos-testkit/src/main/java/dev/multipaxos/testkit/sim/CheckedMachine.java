package dev.multipaxos.testkit.sim;

import dev.multipaxos.AdmittingStateMachine;
import dev.multipaxos.DurableStateMachine;
import dev.multipaxos.OrderedStateMachine;
import dev.multipaxos.PaxosException;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.state.execution.LogEvents;
import dev.multipaxos.runtime.state.execution.MachineLayers;
import dev.multipaxos.service.SimulatorWrapper;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.SplittableRandom;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Wraps the workload's state machine and checks it against the contract of {@link StateMachine}. A wrapper is used for
 * one incarnation of a node. The wrapper periodically runs a <i>snapshot test</i>: it takes a snapshot, restores a copy
 * of the state machine from it, and later replaces the state machine with that copy. This exposes any state that the
 * snapshot omits.
 */
final class CheckedMachine<C, R extends @Nullable Object> implements StateMachine<Bytes, Bytes>, SimulatorWrapper {

    /** The node id of a copy that {@link UpgradeCheck} runs outside the cluster. */
    static final int NO_NODE = 0;

    private static final int SLOTS_PER_SNAPSHOT_CHECK = 32; // on average, test a snapshot once in this many slots
    private static final int SMALL_BYTES = 1_024; // states up to this size are compared after every slot and query
    private static final int COMPARED = 16; // Larger states are compared once in this many slots or queries.

    private final GuardedWorkload<C, R> workload;
    private final DeterminismCheck<C, R> determinismCheck;
    private final SplittableRandom random;
    private final int node;
    private final int incarnation;
    private final boolean usesEvents;
    private final boolean hasFiles; // whether the files of this incarnation are left to the next one
    private final @Nullable UpgradeCheck upgradeCheck; // null unless this is a node of an earlier release
    private final List<UpgradeCheck.Input> inputs = new ArrayList<>(); // those of the current slot, for that check

    private StateMachine<C, R> inner;
    private final @Nullable CheckedStore store; // null if the state machine is not durable
    // for a durable state machine: the copy that the last snapshot test restored
    private @Nullable StateMachine<C, R> copy;
    // the last slot that the store held when it was opened; 0 if the store held no slot or the state machine is not
    // durable
    private long openedAt;
    private @Nullable SnapshotCheck<C, R> snapshotCheck; // the snapshot test in progress
    private boolean isFirstCheck; // whether that test is the first of the run
    private long restoredAt; // the slot of the snapshot that the state was restored from, or 0
    private long slot;
    private boolean changed; // whether the current slot changed the state
    private int index; // the index of the next command in the slot
    private Context last = new SnapshotCheck.Place(0, Instant.EPOCH, 0, 0, 0, false); // that of the last change

    private ChecksumCheck.@Nullable Run checksums; // null for a copy
    private Bytes lastCompared = Bytes.EMPTY;

    private long comparedAt; // the slot after which the state was last compared
    private int stateBytes; // the size of the state at that comparison
    private final List<C> since = new ArrayList<>(); // the commands executed since that comparison

    /**
     * Starts a run of a node. {@code files} holds the data that survives a restart of the node. It is null if there is
     * no such data.
     */
    CheckedMachine(
            GuardedWorkload<C, R> workload,
            DeterminismCheck<C, R> determinismCheck,
            SplittableRandom random,
            int node,
            int incarnation,
            @Nullable Store files,
            @Nullable UpgradeCheck upgradeCheck) {
        this.upgradeCheck = upgradeCheck;
        this.workload = workload;
        this.determinismCheck = determinismCheck;
        this.random = random;
        this.node = node;
        this.incarnation = incarnation;
        this.inner = files == null ? workload.machine() : workload.start(files, node, incarnation);
        this.hasFiles = files != null;
        String wrapperProblem = MachineLayers.wrapperProblem(inner);
        if (wrapperProblem != null) {
            throw new AssertionError("a member would not start: " + wrapperProblem);
        }
        this.usesEvents = LogEvents.uses(inner);
        this.store = files != null && inner instanceof DurableStateMachine<C, R> durable
                ? new CheckedStore(workload, durable, files, random.split(), this::describeNode)
                : null;
        if (files != null) { // The other state machines belong to witnesses, impostors and copies, which never lead.
            determinismCheck.admissions().created(admits());
        }
    }

    /** {@return a description of the owning node, for messages} */
    private String describeNode() {
        if (node == NO_NODE) {
            return "a standalone copy"
                    + (restoredAt == 0
                            ? ""
                            : " (restored from the other release's snapshot of slot " + restoredAt + ")");
        }
        return (workload.group().isEmpty() ? "node " : "host ")
                + node
                + (incarnation == 1 ? "" : " in incarnation " + incarnation)
                + (restoredAt == 0 ? "" : " (restored from its snapshot of slot " + restoredAt + ")")
                + (openedAt <= 0 || restoredAt > 0 ? "" : " (its store held slot " + openedAt + ")");
    }

    /** {@return the format that the workload's release sets} */
    int responseFormat() {
        return workload.responseFormat();
    }

    /** Reports the responses of all later commands. */
    void reportTo(ChecksumCheck.Run run) {
        checksums = run;
    }

    /**
     * Executes a command, and returns the response of its first execution. The responses may differ in their format or
     * their local parts, but the checks of the library need equal session tables on all members.
     */
    @Override
    public Bytes apply(Context at, Bytes payload) {
        Bytes encodedCommand = Load.workloadPart(payload);
        C command = workload.command(encodedCommand);
        if (node != NO_NODE) { // The specification is that of the later release.
            Context specified = upgradeCheck == null ? at : upgradeCheck.inLaterRelease(this, at);
            determinismCheck.executionTimes().executed(Load.id(payload), specified, index);
        }
        index++;
        determinismCheck.admissions().executed(payload);
        R result = workload.apply(inner, at, command, this::describeNode);
        Response response = workload.response(inner, result);
        Bytes first = determinismCheck.checkResult(
                Load.id(payload), at.slot(), command, result, response, !isDurable(), this::describeNode);
        lastCompared = checksums == null ? response.compared() : checksums.responds(at.slot(), response.compared());
        recordChange(at, (other, there) -> other.apply(there, payload));
        if (workload.isCanonical()) {
            since.add(command);
        }
        if (snapshotCheck != null) {
            snapshotCheck.applied(at, encodedCommand, response);
        }
        return first;
    }

    /** {@return the comparable part of this state machine's own last response} A member asks right after a command. */
    @Override
    public Bytes comparable(Bytes response) {
        return lastCompared;
    }

    private boolean isDurable() {
        return store != null || inner instanceof StandaloneStore;
    }

    @Override
    public StateMachine<?, ?> wrapped() {
        return inner;
    }

    @Override
    public @Nullable Instant nextTimer() {
        return workload.nextTimer(inner, this::describeNode);
    }

    @Override
    public void onTimer(Context at) {
        workload.onTimer(inner, at, this::describeNode);
        recordChange(at, CheckedMachine::onTimer);
        if (snapshotCheck != null) {
            snapshotCheck.timer(at);
        }
    }

    @Override
    public void sessionEnded(Context at, long session) {
        workload.sessionEnded(inner, at, session, this::describeNode);
        determinismCheck.executionTimes().ended(session, at, index);
        recordChange(at, (other, there) -> other.sessionEnded(there, session));
        if (snapshotCheck != null) {
            snapshotCheck.sessionEnded(at, session);
        }
    }

    private void recordChange(Context at, BiConsumer<CheckedMachine<?, ?>, Context> call) {
        changed = true;
        last = new SnapshotCheck.Place(at);
        if (upgradeCheck != null) {
            inputs.add(new UpgradeCheck.Input(last, call));
        }
    }

    /** {@return whether the workload's state machine implements timers or {@code sessionEnded}} */
    boolean usesEvents() {
        return usesEvents;
    }

    /** {@return whether a group with this state machine enables events, which ordering does too} */
    boolean enablesEvents() {
        return usesEvents || MachineLayers.has(inner, OrderedStateMachine.class);
    }

    @Override
    public OptionalLong digest(Context at) {
        return workload.digest(inner, at, this::describeNode);
    }

    /** Called after a slot has been executed. */
    void end(long executed) {
        long previous = slot;
        slot = executed;
        index = 0;
        if (changed) {
            changed = false;
            checkChange();
        }
        if (upgradeCheck != null) {
            upgradeCheck.executed(this, previous, slot, inputs);
            inputs.clear();
        }
    }

    private void checkChange() {
        if (snapshotCheck != null) {
            snapshotCheck.checkNextTimer(nextTimer());
        }
        if (stateBytes <= SMALL_BYTES || slot % COMPARED == 0) {
            compareState();
            determinismCheck.digested(slot, workload.digest(inner, last, this::describeNode), this::describeNode);
        }
        if (usesEvents) {
            determinismCheck.scheduled(slot, nextTimer(), this::describeNode);
        }
        if (snapshotCheck == null && node != NO_NODE) {
            mayStartSnapshotCheck();
        } else if (snapshotCheck != null && snapshotCheck.isDone()) {
            finish(snapshotCheck);
            snapshotCheck = null;
        }
    }

    /**
     * The first test of a run starts at once, and restores into the used state machine. Only while the state is still
     * growing does such a restore show that old entries are kept.
     */
    private void mayStartSnapshotCheck() {
        isFirstCheck = determinismCheck.claimFirstSnapshotCheck();
        if (isFirstCheck || random.nextInt(SLOTS_PER_SNAPSHOT_CHECK) == 0) {
            boolean intoUsed = isFirstCheck || random.nextBoolean();
            snapshotCheck =
                    new SnapshotCheck<>(workload, inner, last, slot, this::describeNode, random, intoUsed, copy);
            copy = null;
        }
    }

    /**
     * Ends a snapshot test. A state machine without files is replaced by the restored copy. Any other is not replaced,
     * because the copy has different files.
     */
    private void finish(SnapshotCheck<C, R> over) {
        if (!isDurable() && workload.directory(inner) == null) {
            inner = over.finish(inner);
            restoredAt = over.slot();
        } else {
            workload.leave(over.finish(null));
            copy = over.copy();
        }
    }

    /**
     * Compares the whole state with the state that the other replicas had after this slot. The comparison is made only
     * if snapshots are canonical, which means that equal states produce equal bytes.
     */
    void compareState() {
        if (workload.isCanonical()) {
            Bytes state = state();
            determinismCheck.reached(slot, state, comparedAt, since, this::describeNode);
            stateBytes = state.length();
            comparedAt = slot;
            since.clear();
        }
    }

    @Override
    public Bytes query(Context at, Bytes payload) {
        C query = workload.command(Load.workloadPart(payload));
        determinismCheck.executionTimes().read(Load.id(payload), at);
        R result = readOnly("query", query, () -> workload.query(inner, at, query, this::describeNode));
        Bytes encoded = workload.encoded(result);
        workload.checkDecodes(result, encoded);
        determinismCheck.answered(Load.id(payload));
        return encoded;
    }

    /** {@return whether the workload's state machine implements {@code admit}} */
    boolean admits() {
        return inner instanceof AdmittingStateMachine;
    }

    /** Calls {@link AdmittingStateMachine#admit}. A rewritten command keeps the id of its call. */
    Bytes admit(AdmittingStateMachine.Sender sender, Bytes payload) {
        AdmittingStateMachine<C, R> admitting = (AdmittingStateMachine<C, R>) inner;
        C command = workload.command(Load.workloadPart(payload));
        try {
            C decided =
                    readOnly("admit", command, () -> workload.admit(admitting, sender, command, this::describeNode));
            Bytes admitted = Load.withWorkloadPart(payload, workload.encodeCommand(decided));
            determinismCheck.admissions().admitted(admitted);
            return admitted;
        } catch (PaxosException.NotExecuted refusal) {
            determinismCheck.admissions().refused(Load.id(payload));
            throw refusal;
        }
    }

    /** Calls a method that must leave the state unchanged, even if the method throws. */
    private <T extends @Nullable Object> T readOnly(String method, C argument, Supplier<T> call) {
        boolean compared = workload.isCanonical() && (stateBytes <= SMALL_BYTES || random.nextInt(COMPARED) == 0);
        Bytes before = compared ? state() : Bytes.EMPTY;
        try {
            return call.get();
        } finally {
            Bytes after = compared ? state() : Bytes.EMPTY;
            workload.check(
                    before.equals(after),
                    () -> method + " must not change anything: " + argument + " at " + describeNode() + ", after slot "
                            + slot + ", changed the snapshot: " + GuardedWorkload.difference(before, after));
        }
    }

    @Override
    public Snapshot snapshot() {
        return workload.capture(inner, this::describeNode);
    }

    /** {@return the snapshot, captured and immediately written} */
    Bytes state() {
        return workload.state(inner, this::describeNode);
    }

    @Override
    public void restore(InputStream in) {
        throw new UnsupportedOperationException("restoring requires the snapshot's slot");
    }

    /** Restores the state from a snapshot of the given slot. */
    void restore(long snapshotSlot, InputStream in) throws IOException {
        restore(snapshotSlot, Bytes.wrap(in.readAllBytes()));
    }

    void restore(long snapshotSlot, Bytes snapshot) {
        resetTo(snapshotSlot);
        restoredAt = snapshotSlot;
        workload.restore(inner, snapshotSlot, snapshot, this::describeNode);
        compareState();
    }

    private void resetTo(long another) {
        slot = another;
        changed = false;
        since.clear();
        inputs.clear();
        abandonSnapshotCheck();
    }

    private void abandonSnapshotCheck() {
        if (snapshotCheck != null) {
            snapshotCheck.abandon();
            if (isFirstCheck) {
                determinismCheck.releaseFirstSnapshotCheck();
            }
            snapshotCheck = null;
        }
    }

    // ---- durable state machines

    /** {@return the checked store, or null if the state machine is not durable} */
    @Nullable
    CheckedStore store() {
        return store;
    }

    /** Opens the store and resumes from the slot that the store reports. */
    long open(CheckedStore own, Consumer<DurableStateMachine.Entry> entries) {
        long opened = own.open(entries);
        resetTo(Math.max(0, opened));
        openedAt = slot;
        checkStateAfterSlot("its store reports slot " + slot);
        return opened;
    }

    /** Installs a snapshot of the given slot, which replaces the content of the store. */
    void install(CheckedStore own, long snapshotSlot, List<DurableStateMachine.Entry> entries, InputStream in) {
        own.install(snapshotSlot, entries, in);
        resetTo(snapshotSlot);
        restoredAt = snapshotSlot;
        checkStateAfterSlot("`install` has installed a snapshot of slot " + slot);
    }

    private void checkStateAfterSlot(String why) {
        if (workload.isCanonical()) {
            Bytes state = state();
            determinismCheck.holds(slot, state, this::describeNode, why);
            stateBytes = state.length();
            comparedAt = slot;
        }
    }

    /** Called when the node's process has ended. */
    void end(boolean cleanShutdown, boolean powerLost) {
        abandonSnapshotCheck();
        workload.leave(copy);
        CheckedDirectory directory = workload.directory(inner);
        if (hasFiles && directory != null) {
            directory.end(cleanShutdown, powerLost, random);
        } else if (store == null) {
            workload.leave(inner);
        } else if (cleanShutdown) {
            store.stop();
        } else {
            store.end(powerLost);
        }
    }
}
