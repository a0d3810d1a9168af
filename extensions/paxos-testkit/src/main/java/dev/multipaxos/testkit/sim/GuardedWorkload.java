package dev.multipaxos.testkit.sim;

import static java.util.Objects.requireNonNull;

import dev.multipaxos.AdmittingStateMachine;
import dev.multipaxos.Codec;
import dev.multipaxos.DirectoryStateMachine;
import dev.multipaxos.DurableStateMachine;
import dev.multipaxos.PaxosException;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.StateMachine.Context;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.state.store.Resources;
import dev.multipaxos.testkit.history.Specification;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.time.Instant;
import java.util.Arrays;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Wraps a workload that may be buggy. If the workload throws an exception or fails a check, the wrapper throws an
 * {@link AssertionError} that identifies the operation. The first error is retained, because a future or a thread's
 * loop may swallow the thrown exception.
 */
final class GuardedWorkload<C, R extends @Nullable Object> {

    /**
     * The context of a workload that runs beside others: as one of many groups on hosts, or in a rolling upgrade.
     *
     * @param group the group's name
     * @param places the resources that all groups share
     * @param machines the state machines that have been created for any group, by identity
     * @param found receives each error
     */
    record Hosted(String group, Places places, Set<Object> machines, Consumer<AssertionError> found) {}

    private final Workload<C, R> workload;
    private final Codec<C> commands;
    private final Codec<R> results;
    private final boolean canonical;
    private final Places places;
    private final @Nullable Hosted hosted;
    private @Nullable AssertionError found;

    GuardedWorkload(Workload<C, R> workload, @Nullable Hosted hosted) {
        this.hosted = hosted;
        this.places = hosted == null ? new Places() : hosted.places();
        this.workload = workload;
        this.commands = workload.commands();
        this.results = workload.answers();
        this.canonical = workload.snapshotsAreCanonical();
    }

    /** {@return the guard of a release that shares this guard's directories, and reports here with a remark} */
    <D, S extends @Nullable Object> GuardedWorkload<D, S> release(Workload<D, S> release, String remark) {
        Consumer<AssertionError> report = error -> found(error.getMessage() + " (" + remark + ")", error.getCause());
        return new GuardedWorkload<>(
                release, new Hosted(group(), places, Collections.newSetFromMap(new IdentityHashMap<>()), report));
    }

    /** {@return another guard of this workload, which reports here with a remark} */
    GuardedWorkload<C, R> withRemark(String remark) {
        return release(workload, remark);
    }

    /** {@return the name of the group on hosts, or an empty string on standalone nodes} */
    String group() {
        return hosted == null ? "" : hosted.group();
    }

    // ---- findings

    /** Records an error and returns it for the caller to throw. */
    AssertionError found(String what, @Nullable Throwable cause) {
        AssertionError error = new AssertionError(what, cause);
        found = found == null ? error : found;
        if (hosted != null) {
            hosted.found().accept(error);
        }
        return error;
    }

    void check(boolean holds, Supplier<String> otherwise) {
        if (!holds) {
            throw found(otherwise.get(), null);
        }
    }

    /** Throws the recorded error, if any. */
    void rethrow() {
        if (found != null) {
            throw found;
        }
    }

    /** {@return the recorded error, or the given throwable if there is none} */
    Throwable reason(Throwable thrown) {
        return found == null ? thrown : found;
    }

    /** Runs user code, which must not throw. */
    <T extends @Nullable Object> T guard(Supplier<String> what, Callable<T> work) {
        try {
            return work.call();
        } catch (Throwable thrown) {
            for (Throwable each = thrown; each != null; each = each.getCause()) {
                if (each instanceof SimulatedPowerLoss end) {
                    throw end;
                }
            }
            throw found(what.get() + " threw " + thrown, thrown);
        }
    }

    // ---- client requests

    C command(SplittableRandom random) {
        return guard(() -> "workload: command()", () -> workload.command(random));
    }

    @Nullable
    C query(SplittableRandom random) {
        return this.<@Nullable C>guard(() -> "workload: query()", () -> workload.query(random));
    }

    @Nullable
    Specification<?, C, R> specification() {
        return workload.specification();
    }

    @Nullable
    Specification<?, Timed<C>, R> timedSpecification() {
        return workload.timedSpecification();
    }

    /** Runs a check that calls the specification. */
    <T> T specified(Callable<T> check) {
        return guard(() -> "linearizability: the specification", check);
    }

    // ---- codecs

    /** Encodes a command that is about to be sent or logged, and checks that the encoded bytes can be decoded. */
    Bytes encodeCommand(C command) {
        Bytes encoded = encoded(commands::encodeExactly, command);
        int max = workload.commandBytesMax();
        check(
                encoded.length() <= max,
                () -> "codec: " + command + " is encoded to " + encoded.length() + " bytes, but commandBytesMax() is "
                        + max);
        checkDecodes(commands::decodeExactly, commands::encodeExactly, command, encoded);
        return encoded;
    }

    C command(Bytes encoded) {
        return decoded(commands::decodeExactly, encoded);
    }

    /** {@return whether the codec lets a command into the log at a cluster version} Any exception refuses it. */
    boolean accepts(Bytes command, int version) {
        try {
            commands.decodeAtVersion(command, version);
            return true;
        } catch (Exception refusal) {
            return false;
        }
    }

    Bytes encoded(R result) {
        return encoded(results::encode, result);
    }

    /** {@return the format of this release's responses} */
    int responseFormat() {
        return workload.responseFormat();
    }

    /** Encodes a result of the given state machine. */
    @SuppressWarnings("ReferenceEquality") // The default is the same object, which need not be encoded again.
    Response response(StateMachine<C, R> machine, R result) {
        Bytes whole = encoded(result);
        R compared = comparable(machine, result);
        return new Response(whole, compared == result ? whole : compared == null ? Bytes.EMPTY : encoded(compared));
    }

    R comparable(StateMachine<C, R> machine, R result) {
        return guard(() -> "comparable must not throw: " + result + ": it", () -> machine.comparable(result));
    }

    R decodeResult(Bytes encoded) {
        return decoded(results::decode, encoded);
    }

    /** Checks that a result can be decoded. */
    void checkDecodes(R result, Bytes encoded) {
        checkDecodes(results::decode, results::encode, result, encoded);
    }

    private <T extends @Nullable Object> Bytes encoded(Function<T, Bytes> encoder, T value) {
        return guard(() -> "codec: encoding " + value, () -> encoder.apply(value));
    }

    private <T extends @Nullable Object> T decoded(Function<Bytes, T> decoder, Bytes encoded) {
        return guard(() -> "codec: decoding " + encoded, () -> decoder.apply(encoded));
    }

    private <T extends @Nullable Object> void checkDecodes(
            Function<Bytes, T> decoder, Function<T, Bytes> encoder, T value, Bytes encoded) {
        T decoded = guard(
                () -> "codec: " + value + " is encoded to " + encoded + ", but decoding these bytes",
                () -> decoder.apply(encoded));
        Bytes again = encoded(encoder, decoded);
        check(
                again.equals(encoded),
                () -> "codec: " + value + " is encoded to " + encoded + ", which is decoded to " + decoded
                        + ", which is encoded to " + again);
    }

    // ---- state machines

    /** {@return the locations outside the simulation in which the state machines store their data} */
    Places places() {
        return places;
    }

    /** {@return a new, possibly durable state machine that uses the given location} */
    StateMachine<C, R> machine(Place place) {
        StateMachine<C, R> machine = guard(
                () -> "workload: stateMachine()",
                () -> requireNonNull(workload.stateMachine(place), "the result is null"));
        check(
                hosted == null || hosted.machines().add(machine),
                () -> "factory: the same instance of " + machine.getClass().getName()
                        + " is returned twice; the factory must create a new state machine on each call");
        return machine;
    }

    /**
     * {@return a new state machine for an incarnation of a node} One that saves directories has loaded an empty one.
     */
    StateMachine<C, R> start(Store files, int node, int incarnation) {
        Place place = files.next(node, incarnation);
        StateMachine<C, R> machine = machine(place);
        if (machine instanceof DirectoryStateMachine<C, R> saving) {
            places.directories().put(machine, new CheckedDirectory(this, saving, files, place));
        }
        return machine;
    }

    /** {@return the checks of an open state machine that saves directories; null for any other} */
    @Nullable
    CheckedDirectory directory(@Nullable StateMachine<C, R> machine) {
        return places.directories().get(machine);
    }

    /**
     * {@return a new state machine that belongs to no node} A durable state machine is wrapped, so that the caller can
     * use it like an ordinary one.
     */
    StateMachine<C, R> machine() {
        Store files = new Store(this, 0);
        StateMachine<C, R> machine = start(files, 0, 1);
        return machine instanceof DurableStateMachine<C, R> durable
                ? new StandaloneStore<>(this, files, durable)
                : machine;
    }

    /** Releases a state machine that belongs to no node. */
    void leave(@Nullable StateMachine<C, R> machine) {
        CheckedDirectory directory = directory(machine);
        if (machine instanceof StandaloneStore<C, R> standaloneStore) {
            standaloneStore.close();
        } else if (directory != null) {
            directory.leave();
        }
    }

    R apply(StateMachine<C, R> machine, Context at, C command, Supplier<String> owner) {
        return guard(
                () -> "apply must not throw: slot " + at.slot() + ", " + command + ": " + owner.get(),
                () -> machine.apply(at, command));
    }

    R query(StateMachine<C, R> machine, Context at, C query, Supplier<String> owner) {
        return guard(() -> "query must not throw: " + query + ": " + owner.get(), () -> machine.query(at, query));
    }

    /**
     * Calls {@code admit}. As on a real node, any exception refuses the command. An {@link Error}, such as a failed
     * assertion, fails the run.
     *
     * @throws PaxosException.NotExecuted if the command is refused
     */
    C admit(
            AdmittingStateMachine<C, R> machine,
            AdmittingStateMachine.Sender sender,
            C command,
            Supplier<String> owner) {
        C admitted;
        try {
            admitted = machine.admit(sender, command);
        } catch (Exception refusal) {
            throw refusal instanceof PaxosException.NotExecuted reason
                    ? reason
                    : new PaxosException.NotExecuted("admit failed on the leader: " + refusal);
        } catch (Error error) {
            throw found("admit must not throw an Error: " + command + ": " + owner.get() + " threw " + error, error);
        }
        check(admitted != null, () -> "admit must not return null: " + command + ": " + owner.get());
        return admitted;
    }

    @Nullable
    Instant nextTimer(StateMachine<C, R> machine, Supplier<String> owner) {
        return this.<@Nullable Instant>guard(() -> "nextTimer must not throw: " + owner.get(), machine::nextTimer);
    }

    void onTimer(StateMachine<C, R> machine, Context at, Supplier<String> owner) {
        guard(() -> "onTimer must not throw: slot " + at.slot() + ": " + owner.get(), () -> {
            machine.onTimer(at);
            return true;
        });
    }

    void sessionEnded(StateMachine<C, R> machine, Context at, long session, Supplier<String> owner) {
        guard(
                () -> "sessionEnded must not throw: slot " + at.slot() + ", session " + session + ": " + owner.get(),
                () -> {
                    machine.sessionEnded(at, session);
                    return true;
                });
    }

    OptionalLong digest(StateMachine<C, R> machine, Context at, Supplier<String> owner) {
        return guard(
                () -> "digest must not throw: after slot " + at.slot() + ": " + owner.get(), () -> machine.digest(at));
    }

    // ---- snapshots

    /** {@return whether equal states have equal snapshots} */
    boolean isCanonical() {
        return canonical;
    }

    Snapshot capture(StateMachine<C, R> machine, Supplier<String> owner) {
        Snapshot snapshot = guard(() -> "snapshot: capturing it: " + owner.get(), machine::snapshot);
        CheckedDirectory directory = directory(machine);
        return directory == null ? snapshot : directory.checked(snapshot, owner);
    }

    Bytes write(Snapshot snapshot, Supplier<String> owner) {
        return guard(() -> "snapshot: writing it: " + owner.get(), () -> {
            ByteArrayOutputStream out = new ByteArrayOutputStream();
            try {
                snapshot.writeTo(out);
            } finally {
                Resources.closeSnapshot(snapshot);
            }
            return Bytes.wrap(out.toByteArray());
        });
    }

    /** {@return the snapshot, captured and immediately written} */
    Bytes state(StateMachine<C, R> machine, Supplier<String> owner) {
        return write(capture(machine, owner), owner);
    }

    void restore(StateMachine<C, R> machine, long slot, Bytes snapshot, Supplier<String> owner) {
        CheckedDirectory directory = directory(machine);
        if (machine instanceof StandaloneStore<C, R> standaloneStore) {
            standaloneStore.install(slot, snapshot);
            return;
        } else if (directory != null) {
            directory.load(snapshot, owner);
            return;
        }
        guard(() -> "snapshot: restoring it: " + owner.get(), () -> {
            machine.restore(new ByteArrayInputStream(snapshot.toArray()));
            return true;
        });
    }

    /** {@return the snapshot that a fresh state machine writes after it has restored the given one} */
    Bytes rewritten(long slot, Bytes snapshot) {
        Supplier<String> owner = () -> "a standalone copy, after slot " + slot;
        StateMachine<C, R> machine = machine();
        restore(machine, Math.max(1, slot), snapshot, owner); // A store installs no snapshot of slot 0.
        Bytes again = state(machine, owner);
        leave(machine);
        return again;
    }

    /** {@return a description of where two snapshots differ} */
    static String difference(Bytes one, Bytes other) {
        int at = Arrays.mismatch(one.toArray(), other.toArray());
        return one.length() + " and " + other.length() + " bytes, equal up to byte " + at;
    }
}
