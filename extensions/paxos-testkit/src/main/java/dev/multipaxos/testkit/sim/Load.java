package dev.multipaxos.testkit.sim;

import dev.multipaxos.PaxosException;
import dev.multipaxos.StateMachine;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.testkit.history.History;
import dev.multipaxos.testkit.history.LinearizabilityChecker;
import dev.multipaxos.testkit.history.LogWitness;
import dev.multipaxos.testkit.history.Operation;
import dev.multipaxos.testkit.history.Recorder;
import dev.multipaxos.testkit.history.Specification;
import dev.multipaxos.testkit.history.Verdict;
import dev.multipaxos.testkit.history.WitnessChecker;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Adapts a {@link Workload} to the byte commands of the simulation. A command has this layout:
 *
 * <pre>{@code u64 id | u32 length of the padding | padding | output of the workload's codec}</pre>
 *
 * <p>The id identifies the command wherever the command appears. The padding enlarges the command by a random amount
 * that the seed determines. This class also records the clients' history, and checks that history at the end of the
 * run.
 */
final class Load<C, R extends @Nullable Object> {

    private static final int HEAD_BYTES = 12;
    // The step limit of the linearizability search for each partition (for example, each register). A search that
    // exceeds the limit is inconclusive.
    private static final long SEARCH_STEPS_MAX = 100_000;

    private final GuardedWorkload<C, R> workload;
    private final DeterminismCheck<C, R> determinismCheck;
    private final Map<Integer, Integer> incarnations = new HashMap<>(); // by node
    private final Map<Long, Store> stores = new HashMap<>(); // by node or replica, for durable state machines
    private final BiConsumer<Long, @Nullable Bytes> outcomes;
    private final int paddingMax;
    private final SplittableRandom random;
    private final Recorder<C, R> recorder;
    private final LogWitness log = new LogWitness();
    private @Nullable EarlierRelease<?, ?> earlier; // null unless the run is a rolling upgrade
    private boolean hasExecuted;

    /** A client request. */
    record Call(long id, Bytes command) {}

    Load(Workload<C, R> workload, int paddingMax, SplittableRandom random, LongSupplier clock) {
        this(new GuardedWorkload<>(workload, null), paddingMax, random, clock, (id, result) -> {});
    }

    /**
     * Creates a load that also passes each known outcome of a call to {@code outcomes}. The outcome is the call's
     * result, or null if the call was definitely not executed.
     */
    Load(
            GuardedWorkload<C, R> workload,
            int paddingMax,
            SplittableRandom random,
            LongSupplier clock,
            BiConsumer<Long, @Nullable Bytes> outcomes) {
        this.workload = workload;
        this.outcomes = outcomes;
        this.determinismCheck = new DeterminismCheck<>(this.workload);
        this.paddingMax = paddingMax;
        this.random = random;
        this.recorder = new Recorder<>(clock);
    }

    /** Uses the earlier release wherever the rollout selects it. */
    void follow(Rollout rollout) {
        earlier = new EarlierRelease<>(rollout, rollout.releases().from(), workload, determinismCheck);
    }

    boolean hasTwoReleases() {
        return earlier != null;
    }

    // ---- calls

    /** {@return a new command, recorded as invoked} */
    Call command(int client) {
        if (earlier != null && earlier.rollout().isCommandOld(client)) {
            Bytes encoded = earlier.command(random);
            return call(client, workload.command(encoded), encoded);
        }
        C command = workload.command(random);
        Bytes encoded = workload.encodeCommand(command);
        if (earlier != null) {
            earlier.checkLaterCommand(encoded);
        }
        return call(client, command, encoded);
    }

    /** {@return a new query, recorded as invoked, or null if the workload has none} */
    @Nullable
    Call query(int client) {
        if (earlier != null && earlier.rollout().isQueryOld()) {
            Bytes encoded = earlier.query(random);
            return encoded == null ? null : call(client, workload.command(encoded), encoded);
        }
        C query = workload.query(random);
        return query == null ? null : call(client, query, workload.encodeCommand(query));
    }

    private Call call(int client, C wanted, Bytes encoded) {
        int padding = random.nextInt(paddingMax + 1);
        long id = recorder.invoked(client, wanted);
        ByteBuffer bytes = ByteBuffer.allocate(HEAD_BYTES + padding + encoded.length());
        bytes.putLong(id).putInt(padding).position(HEAD_BYTES + padding).put(encoded.toByteBuffer());
        return new Call(id, Bytes.wrap(bytes.array()));
    }

    static long id(Bytes command) {
        return command.toByteBuffer().getLong();
    }

    /** {@return the part of a command that the workload's codec produced} */
    static Bytes workloadPart(Bytes command) {
        int from = HEAD_BYTES + command.toByteBuffer().getInt(Long.BYTES);
        return command.slice(from, command.length() - from);
    }

    /** {@return a command that has the id and the padding of the given command, but another part of the workload} */
    static Bytes withWorkloadPart(Bytes command, Bytes part) {
        return SimulatedTransport.frame(
                command.slice(0, command.length() - workloadPart(command).length()), part);
    }

    Admissions admissions() {
        return determinismCheck.admissions();
    }

    void recordResult(long id, Bytes result) {
        outcomes.accept(id, result);
        R decoded = workload.decodeResult(result);
        if (determinismCheck.isInOtherFormat(id)) {
            recorder.executed(id); // The specification is that of the later release.
        } else {
            recorder.answered(id, decoded);
        }
    }

    void notExecuted(long id) {
        outcomes.accept(id, null);
        recorder.notExecuted(id);
    }

    void unknown(long id) {
        recorder.unknown(id);
    }

    /** Records the outcome of a call, which must be a result or a {@link PaxosException}. */
    void ended(long id, @Nullable Bytes result, @Nullable Throwable failure) {
        if (result != null) {
            recordResult(id, result);
        } else if (failure instanceof PaxosException reported) {
            if (reported.mayHaveBeenApplied()) {
                unknown(id);
            } else {
                notExecuted(id);
            }
        } else if (failure instanceof AssertionError wrong) {
            throw wrong; // a check failed during the call
        } else {
            throw new AssertionError("calls: call " + id + " ended with " + failure, failure);
        }
    }

    // ---- execution

    /** {@return whether any node has executed a command} */
    boolean hasExecuted() {
        return hasExecuted;
    }

    void executed(long id, long slot, int index) {
        hasExecuted = true;
        log.executed(id, slot, index, recorder.time());
    }

    void read(long id, long slot) {
        log.readAfter(id, slot);
    }

    // ---- the state machine

    /**
     * {@return the state machine that a node uses after its next start} The state machine accepts commands in the
     * layout that the class comment describes. {@code mayHaveStore} specifies whether the state machine may have its
     * own store.
     */
    CheckedMachine<?, ?> machine(int node, SplittableRandom checks, boolean mayHaveStore) {
        int incarnation = incarnations.merge(node, 1, Integer::sum);
        Store store = mayHaveStore ? stores.computeIfAbsent((long) node, none -> new Store(workload, node)) : null;
        return machine(node, incarnation, store, checks);
    }

    private CheckedMachine<?, ?> machine(int node, int incarnation, @Nullable Store store, SplittableRandom checks) {
        return earlier != null && !earlier.rollout().isUpgraded(node)
                ? earlier.machine(checks, node, incarnation, store)
                : new CheckedMachine<>(workload, determinismCheck, checks, node, incarnation, store, null);
    }

    /** {@return a state machine for a host} The parameter {@code store} identifies the replica on that host. */
    CheckedMachine<?, ?> machineOnHost(int host, int incarnation, int store, SplittableRandom checks) {
        Store files = stores.computeIfAbsent(HostInvariantChecker.key(host, store), none -> new Store(workload, store));
        return machine(host, incarnation, files, checks);
    }

    /** Deletes the store of a replica that has left its host. */
    void deleteStore(int host, int store) {
        Store files = stores.remove(HostInvariantChecker.key(host, store));
        if (files != null) {
            files.delete();
        }
    }

    /** Checks that a snapshot can be restored into a state machine that belongs to no node. */
    void verify(long slot, InputStream snapshot) throws IOException {
        StateMachine<C, R> machine = workload.machine();
        workload.restore(machine, slot, Bytes.wrap(snapshot.readAllBytes()), () -> "a fresh state machine");
        workload.leave(machine);
    }

    /** Releases the state machines' external resources at the end of the simulation. */
    void end() {
        workload.places().end();
    }

    /** If a check has failed, throws its error again, because other code may have swallowed that error. */
    void rethrow() {
        workload.rethrow();
    }

    /** {@return the error of the failed check if a check has failed, otherwise {@code thrown}} */
    Throwable reason(Throwable thrown) {
        return workload.reason(thrown);
    }

    // ---- final checks

    /**
     * Checks the clients' history against the log order. If {@code withoutLog} is set, also searches for a
     * linearization without using the log.
     *
     * @throws AssertionError if the log order does not explain the history, or the search proves that no order does
     */
    void check(boolean withoutLog) {
        Specification<?, C, R> specification = workload.specification();
        Specification<?, Timed<C>, R> timed = workload.timedSpecification();
        if (specification == null && timed == null) {
            return;
        }
        StateMachine<C, R> machine = workload.machine();
        ComparableParts<R> parts = new ComparableParts<>(result -> workload.comparable(machine, result));
        History<C, R> history = parts.of(history());
        if (specification != null) {
            check(parts.of(specification), history, withoutLog);
        }
        if (timed != null) {
            checkInTime(parts.of(timed), history);
        }
        workload.leave(machine);
    }

    /**
     * {@return the clients' history} If the leaders call {@code admit}, the specification must see only what {@code
     * apply} has seen. Each command is then replaced with the one that was executed, and the calls that have neither an
     * execution nor a result are left out.
     */
    private History<C, R> history() {
        if (!admissions().isUsed()) {
            return recorder.history();
        }
        return History.of(recorder.history().operations().stream()
                .filter(call ->
                        call.isExecuted() || determinismCheck.executionTimes().contains(call.id()))
                .map(this::asExecuted)
                .toList());
    }

    private Operation<C, R> asExecuted(Operation<C, R> call) {
        Bytes executed = admissions().executed(call.id());
        C command = executed == null ? call.command() : workload.command(workloadPart(executed));
        return new Operation<>(call.id(), call.client(), command, call.invokedAt(), call.returnedAt(), call.outcome());
    }

    private <S extends @Nullable Object> void checkInTime(
            Specification<S, Timed<C>, R> specification, History<C, R> calls) {
        History<Timed<C>, R> history = History.of(calls.operations().stream()
                .map(call -> new Operation<>(
                        call.id(),
                        call.client(),
                        determinismCheck.executionTimes().timed(call.id(), call.command()),
                        call.invokedAt(),
                        call.returnedAt(),
                        call.outcome()))
                .toList());
        checkInOrder(specification, history);
    }

    private <S extends @Nullable Object, T> void checkInOrder(
            Specification<S, T, R> specification, History<T, R> history) {
        List<String> violations =
                workload.specified(() -> new WitnessChecker<>(specification).violations(history, log));
        Checks.check(violations.isEmpty(), () -> "linearizability: " + violations.get(0));
    }

    private <S extends @Nullable Object> void check(
            Specification<S, C, R> specification, History<C, R> history, boolean withoutLog) {
        checkInOrder(specification, history);
        if (withoutLog) {
            Verdict<C, R> verdict = workload.specified(
                    () -> new LinearizabilityChecker<>(specification, SEARCH_STEPS_MAX).check(history));
            Checks.check(
                    verdict.kind() != Verdict.Kind.NOT_LINEARIZABLE,
                    () -> "linearizability: the order of the log explains the history, but a search"
                            + " without the log finds no valid order: " + verdict);
        }
    }
}
