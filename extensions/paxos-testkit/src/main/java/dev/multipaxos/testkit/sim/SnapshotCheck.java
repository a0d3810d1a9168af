package dev.multipaxos.testkit.sim;

import dev.multipaxos.CheckpointStateMachine;
import dev.multipaxos.DirectoryStateMachine;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.StateMachine.Context;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.requestids.SpanContext;
import dev.multipaxos.runtime.state.store.Resources;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Tests the life cycle of a snapshot. The snapshot is captured between two slots, and is written while the state
 * machine continues to run. It is then restored, either into a fresh state machine or into a state machine that has
 * advanced beyond the snapshot. The restored machine, called the <i>copy</i>, must then behave like the original.
 */
final class SnapshotCheck<C, R extends @Nullable Object> {

    private static final int COMMANDS_MIN = 4;
    private static final int COMMANDS_MAX = 16;
    private static final int COPIES = 5;

    /** An immutable copy of a {@code Context}. A copy is needed because the original object is reused. */
    @SuppressWarnings("deprecation") // The workload may call session().
    record Place(long slot, Instant logTime, int version, long sessionId, long session, boolean permitsSpans)
            implements Context, SpanContext {
        Place(Context at) {
            this(
                    at.slot(),
                    at.logTime(),
                    at.version(),
                    at.sessionId(),
                    at.session(),
                    at instanceof SpanContext known && known.permitsSpans());
        }

        Place withoutSession() {
            return new Place(slot, logTime, version, sessionId, 0, permitsSpans);
        }
    }

    /** An input that the original state machine received after the capture. */
    private sealed interface Happened {
        Context at();
    }

    private record Applied(Context at, Bytes command, Response result) implements Happened {}

    private record Fired(Context at) implements Happened {}

    private record Ended(Context at, long ended) implements Happened {}

    /**
     * Describes how a copy of the state machine reached its state. The description appears in the failure message if
     * the copy does not match the original.
     */
    private record Tried(String check, String how, String hint) {
        static Tried snapshot(String how) {
            return new Tried("snapshot: captured at ", how, "");
        }

        static Tried store(long held) {
            return new Tried(
                    "store: a copy of ",
                    "after a restart from its store, which held slot " + held + ", the copy",
                    ". A slot's changes, its number and the library's entries must be stored in one transaction");
        }
    }

    private final GuardedWorkload<C, R> workload;
    private final Supplier<String> owner;
    private final long slot; // the slot after which the snapshot was captured
    private final boolean intoUsed;
    private final int commands; // the number of commands to execute before the restore
    private final Bytes early; // written immediately after the capture
    private final Context at; // the context of the last command
    private final OptionalLong digest;
    private final Snapshot late;
    private StateMachine<C, R> restored; // runs alongside the original
    private final Tried tried; // how the restored machine reached its state
    private final List<Happened> happened = new ArrayList<>();

    SnapshotCheck(
            GuardedWorkload<C, R> workload,
            StateMachine<C, R> machine,
            Context at,
            long slot,
            Supplier<String> node,
            SplittableRandom random,
            boolean intoUsed,
            @Nullable StateMachine<C, R> older) {
        this.workload = workload;
        this.slot = slot;
        this.owner = () -> node.get() + ", after slot " + slot;
        this.intoUsed = intoUsed;
        this.commands = COMMANDS_MIN + random.nextInt(COMMANDS_MAX - COMMANDS_MIN + 1);
        this.early = workload.state(machine, owner);
        this.at = at;
        this.digest = workload.digest(machine, at, owner);
        this.late = workload.capture(machine, owner);
        this.tried = Tried.snapshot(
                older == null
                        ? "a fresh state machine, restored from the snapshot,"
                        : "a state machine that held an earlier slot and then installed the snapshot");
        this.restored = restored(older == null ? workload.machine() : older, early, tried.how);
    }

    /** {@return the slot after which the snapshot was captured} */
    long slot() {
        return slot;
    }

    /** {@return the state machine that has run alongside the original} */
    StateMachine<C, R> copy() {
        return restored;
    }

    /** {@return whether it is time to {@link #finish}} */
    boolean isDone() {
        return happened.size() >= commands;
    }

    private StateMachine<C, R> restored(StateMachine<C, R> machine, Bytes snapshot, String how) {
        workload.restore(machine, slot, snapshot, owner);
        OptionalLong restoredDigest = workload.digest(machine, at, owner);
        // A storage engine may skip a digest for a reason outside its state, such as a compaction that is still due.
        boolean isSkipped = (machine instanceof CheckpointStateMachine || machine instanceof DirectoryStateMachine)
                && (digest.isEmpty() || restoredDigest.isEmpty());
        workload.check(
                isSkipped || restoredDigest.equals(digest),
                () -> "digest: at " + owner.get() + " it was " + digest + "; " + how + " has " + restoredDigest
                        + "; perhaps the digest depends on iteration order or object identity, or `snapshot`"
                        + " omits some state");
        if (workload.isCanonical()) {
            Bytes again = workload.state(machine, owner);
            workload.check(
                    again.equals(early),
                    () -> "snapshot: captured at " + owner.get() + "; " + how + " produces a different snapshot: "
                            + GuardedWorkload.difference(early, again));
        }
        return machine;
    }

    /** Applies a command to the copy, because the original has applied it. */
    void applied(Context at, Bytes command, Response result) {
        happened(new Applied(new Place(at), command, result));
    }

    /** Fires the copy's timer, because the original's timer has fired. */
    void timer(Context at) {
        happened(new Fired(new Place(at)));
    }

    /** Notifies the copy that a session has ended, as the original was notified. */
    void sessionEnded(Context at, long session) {
        happened(new Ended(new Place(at), session));
    }

    private void happened(Happened next) {
        happened.add(next);
        checkSameBehavior(restored, next, tried);
    }

    /** Checks after a slot that the copy's next timer equals the original's. */
    void checkNextTimer(@Nullable Instant next) {
        Instant found = workload.nextTimer(restored, owner);
        workload.check(
                Objects.equals(found, next),
                () -> "snapshot: captured at " + owner.get() + "; " + happened.size()
                        + " commands and events later, the original's next timer is " + next
                        + ", but the restored state machine's is " + found
                        + "; perhaps `snapshot` omits the deadlines");
    }

    private void checkSameBehavior(StateMachine<C, R> machine, Happened what, Tried how) {
        if (!(what instanceof Applied next)) {
            deliverEvent(machine, what);
            return;
        }
        Response response = apply(machine, next);
        if (!response.agreesWith(next.result)) {
            checkDeterminism();
            throw workload.found(
                    how.check + owner.get() + "; then in " + place(next) + ", the original returned "
                            + workload.decodeResult(next.result.whole()) + "; " + how.how + " returns "
                            + workload.decodeResult(response.whole())
                            + how.hint,
                    null);
        }
    }

    private Response apply(StateMachine<C, R> machine, Applied next) {
        return workload.response(
                machine,
                workload.apply(
                        machine,
                        next.at,
                        workload.command(next.command),
                        () -> "restored from the snapshot of " + owner.get()));
    }

    private void deliverEvent(StateMachine<C, R> machine, Happened event) {
        if (event instanceof Ended session) {
            workload.sessionEnded(machine, session.at, session.ended, owner);
        } else {
            workload.onTimer(machine, event.at(), owner);
        }
    }

    private String place(Applied command) {
        return "slot " + command.at.slot() + ", " + workload.command(command.command);
    }

    /**
     * Checks that several machines restored from the same bytes agree. If they do not, the state machine is
     * nondeterministic and the snapshot is not at fault.
     */
    private void checkDeterminism() {
        List<StateMachine<C, R>> copies = new ArrayList<>();
        for (int i = 0; i < COPIES; i++) {
            StateMachine<C, R> copy = workload.machine();
            workload.restore(copy, slot, early, owner);
            copies.add(copy);
        }
        for (Happened each : happened) {
            if (!(each instanceof Applied next)) {
                copies.forEach(copy -> deliverEvent(copy, each));
                continue;
            }
            List<Response> results =
                    copies.stream().map(copy -> apply(copy, next)).toList();
            for (Response result : results) {
                workload.check(
                        result.agreesWith(results.get(0)),
                        () -> "determinism: " + place(next)
                                + ": two state machines, restored from the same snapshot of " + owner.get()
                                + ", returned "
                                + workload.decodeResult(results.get(0).whole()) + " and "
                                + workload.decodeResult(result.whole()));
            }
        }
    }

    /**
     * Writes the captured snapshot, restores it and replays the later inputs.
     *
     * @param original the state machine from which the snapshot was captured, and which has advanced since then. Pass
     *     null if that machine uses the node's store, because such a machine must not be modified.
     * @return the state machine that replaces the original
     */
    StateMachine<C, R> finish(@Nullable StateMachine<C, R> original) {
        Bytes written = workload.write(late, owner);
        workload.check(
                !workload.isCanonical() || written.equals(early),
                () -> "snapshot: captured at " + owner.get() + "; written " + happened.size()
                        + " commands after the capture, it differs from the snapshot written immediately: "
                        + GuardedWorkload.difference(early, written));
        StateMachine<C, R> used = intoUsed ? original : null;
        String how = used != null
                ? "the same state machine, restored from the snapshot after it had advanced,"
                : "a fresh state machine, restored from the snapshot as written " + happened.size()
                        + " commands after the capture,";
        StateMachine<C, R> next =
                used != null ? restored(used, early, how) : restored(workload.machine(), written, how);
        Tried late = Tried.snapshot(how);
        happened.forEach(each -> checkSameBehavior(next, each, late));
        CheckedDirectory directory = workload.directory(restored);
        if (restored instanceof StandaloneStore<C, R> stored) {
            checkRecovery(stored);
        } else if (directory != null) {
            checkRecovery(directory);
        }
        return next;
    }

    /**
     * Crashes the copy in the middle of the last slot, and then replays the inputs whose effects are missing from the
     * copy's store.
     */
    private void checkRecovery(StandaloneStore<C, R> stored) {
        long held = stored.endWithinSlot();
        Tried again = Tried.store(held);
        happened.stream()
                .filter(each -> each.at().slot() > held)
                .forEach(each -> checkSameBehavior(stored, each, again));
    }

    /** Crashes the copy, whose files are ahead of the save. It must load the save, and repeat the later inputs. */
    private void checkRecovery(CheckedDirectory directory) {
        Tried again = new Tried(
                "directory: saved at ",
                "after a crash, a state machine that has loaded the save",
                ". `load` must replace all live data");
        restored = restored(directory.afterPowerLoss(workload, new SplittableRandom(slot)), early, again.how);
        happened.forEach(each -> checkSameBehavior(restored, each, again));
    }

    /** Ends the test without a result. */
    void abandon() {
        Resources.closeSnapshot(late);
        workload.leave(restored);
    }
}
