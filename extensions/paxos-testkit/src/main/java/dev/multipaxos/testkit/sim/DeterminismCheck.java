package dev.multipaxos.testkit.sim;

import dev.multipaxos.bytes.Bytes;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Checks determinism. This class records the result of each command and the state after each slot, as first reported by
 * any node. Every other node must reproduce those results and states, and so must the same node after a restart.
 */
final class DeterminismCheck<C, R extends @Nullable Object> {

    /** Observed bytes and the node that produced them. */
    private record Seen(String owner, Bytes bytes) {}

    /** A digest and the node that produced it. */
    private record Digested(String owner, long digest) {
        @Override
        public String toString() {
            return owner + ", " + digest + ",";
        }
    }

    private static final int NAMED_MAX = 8;

    private final GuardedWorkload<C, R> workload;
    private final List<@Nullable Seen> results; // by the call's id
    private final Map<Long, Seen> states; // by slot
    private final Map<Long, Digested> digests; // by slot
    private final ExecutionTimes executionTimes;
    private final Admissions admissions;

    DeterminismCheck(GuardedWorkload<C, R> workload) {
        this.workload = workload;
        this.results = new ArrayList<>();
        this.states = new HashMap<>();
        this.digests = new HashMap<>();
        this.executionTimes = new ExecutionTimes();
        this.admissions = new Admissions();
    }

    /** Creates a check for another release, which must agree with everything that {@code other} observes. */
    DeterminismCheck(GuardedWorkload<C, R> workload, DeterminismCheck<?, ?> other) {
        this.workload = workload;
        this.results = other.results;
        this.states = other.states;
        this.digests = other.digests;
        this.executionTimes = other.executionTimes;
        this.admissions = other.admissions;
    }

    /** {@return the log positions at which calls were executed and sessions ended} */
    ExecutionTimes executionTimes() {
        return executionTimes;
    }

    Admissions admissions() {
        return admissions;
    }

    /** Checks that a command returned the same result as in its first execution. */
    void checkResult(long id, long slot, C command, R result, Bytes encoded, Supplier<String> owner) {
        while (results.size() <= id) {
            results.add(null);
        }
        Seen first = results.get((int) id);
        if (first == null) {
            workload.checkDecodes(result, encoded);
            results.set((int) id, new Seen(owner.get(), encoded));
            return;
        }
        workload.check(
                first.bytes.equals(encoded),
                () -> "determinism: slot " + slot + ", " + command + ": " + first.owner + " returned "
                        + workload.decodeResult(first.bytes) + ", " + owner.get() + " returned " + result
                        + hint(first.owner + owner.get()));
    }

    /**
     * Checks the state after a slot against the first state recorded for that slot.
     *
     * @param state the snapshot after the slot
     * @param comparedAt the last slot after which the state matched
     * @param since the commands executed since then
     * @param owner describes the node
     */
    void reached(long slot, Bytes state, long comparedAt, List<C> since, Supplier<String> owner) {
        Seen first = states.get(slot);
        if (first == null) {
            states.put(slot, new Seen(owner.get(), state));
            return;
        }
        workload.check(
                first.bytes.equals(state),
                () -> "determinism: after slot " + slot + " the snapshots of " + first.owner + " and " + owner.get()
                        + " differ, although the results were equal: " + GuardedWorkload.difference(first.bytes, state)
                        + "; commands executed since the last match at slot " + comparedAt + ": " + named(since)
                        + hint(first.owner + owner.get()));
    }

    /**
     * Checks the state of a store that was opened or has installed a snapshot.
     *
     * @param slot the slot that the store reports
     * @param state a snapshot of the store
     * @param owner describes the node
     * @param why the reason why the store's state must equal the state that was recorded after that slot
     */
    void holds(long slot, Bytes state, Supplier<String> owner, String why) {
        Seen first = states.get(slot);
        if (first == null) {
            states.put(slot, new Seen(owner.get(), state));
            return;
        }
        workload.check(
                first.bytes.equals(state),
                () -> "store: " + owner.get() + ": " + why + ", but its state differs from that of " + first.owner
                        + " after slot " + slot + ": " + GuardedWorkload.difference(first.bytes, state)
                        + ". A slot's changes, its number and the library's entries must be stored"
                        + " atomically, and `install` must replace all previous content");
    }

    /** Checks the digest after a slot against the first digest recorded for that slot. */
    void digested(long slot, OptionalLong digest, Supplier<String> owner) {
        if (digest.isEmpty()) {
            return;
        }
        Digested first = digests.putIfAbsent(slot, new Digested(owner.get(), digest.getAsLong()));
        workload.check(
                first == null || first.digest == digest.getAsLong(),
                () -> "digest: after slot " + slot + " the digests of " + first + " and "
                        + new Digested(owner.get(), digest.getAsLong())
                        + " differ, although the results were equal; the digest may depend on iteration"
                        + " order, object identity or a clock");
    }

    private static String hint(String owner) {
        return owner.contains("restored")
                ? "; perhaps `snapshot` omits some state, `restore` does not replace all state, or"
                        + " `apply` uses a clock or random numbers"
                : owner.contains("its store held")
                        ? "; perhaps a transaction lacks some changes of its slots or includes part"
                                + " of the next slot, or `apply` uses a clock or random numbers"
                        : "";
    }

    private static String named(List<?> commands) {
        return commands.size() <= NAMED_MAX
                ? commands.toString()
                : commands.subList(0, NAMED_MAX) + " and " + (commands.size() - NAMED_MAX) + " more";
    }
}
