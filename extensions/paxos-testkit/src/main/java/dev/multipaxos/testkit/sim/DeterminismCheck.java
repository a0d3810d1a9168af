package dev.multipaxos.testkit.sim;

import static java.util.Objects.requireNonNullElse;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.cluster.startup.ReplayMismatch;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Checks determinism. This class records the result of each command and the state after each slot, as first reported by
 * any node. Every other node must reproduce those results and states, and so must the same node after a restart.
 */
final class DeterminismCheck<C, R extends @Nullable Object> {

    /** A response and the node that produced it. */
    private record Seen(String owner, Response response, boolean isOfEarlierRelease) {}

    /** A snapshot, the node that wrote it, and the field {@link #earlier} of that node's check. */
    private record State(
            String owner, Bytes bytes, @Nullable GuardedWorkload<?, ?> earlier) {}

    /** The result of {@code nextTimer} and the node that returned it. */
    private record Scheduled(String owner, @Nullable Instant timer) {}

    /** A digest and the node that produced it. */
    private record Digested(String owner, long digest) {
        @Override
        public String toString() {
            return owner + ", " + digest + ",";
        }
    }

    private static final int NAMED_MAX = 8;

    private final GuardedWorkload<C, R> workload;
    private final Map<Long, Seen> results; // by the call's id; as in production, each format has its own
    private final Map<Long, Bytes> firstResponses; // by the call's id
    private final Set<Long> inOtherFormat; // the ids of calls
    private final boolean hasOtherFormat; // whether this release's format differs from that of the later release
    private final Map<Long, State> states; // by slot
    private final Map<Long, Scheduled> timers; // by slot
    private final Map<Long, Digested> digests; // by slot; as in production, each release has its own
    // reads the snapshots of the later release; null unless this is the check of an earlier release
    private final @Nullable GuardedWorkload<?, ?> earlier;
    private final ExecutionTimes executionTimes;
    private final Admissions admissions;
    private boolean hasSnapshotCheck; // whether a first snapshot test is in progress or complete

    DeterminismCheck(GuardedWorkload<C, R> workload) {
        this.workload = workload;
        this.results = new HashMap<>();
        this.firstResponses = new HashMap<>();
        this.inOtherFormat = new HashSet<>();
        this.hasOtherFormat = false;
        this.states = new HashMap<>();
        this.timers = new HashMap<>();
        this.digests = new HashMap<>();
        this.earlier = null;
        this.executionTimes = new ExecutionTimes();
        this.admissions = new Admissions();
    }

    private DeterminismCheck(
            GuardedWorkload<C, R> workload,
            DeterminismCheck<?, ?> other,
            Map<Long, Digested> digests,
            @Nullable GuardedWorkload<?, ?> earlier) {
        this.workload = workload;
        boolean changesFormat = workload.responseFormat() != other.workload.responseFormat();
        this.results = changesFormat ? new HashMap<>() : other.results;
        this.firstResponses = other.firstResponses;
        this.inOtherFormat = other.inOtherFormat;
        this.hasOtherFormat = changesFormat || other.hasOtherFormat;
        this.states = other.states;
        this.timers = other.timers;
        this.digests = digests;
        this.earlier = earlier;
        this.executionTimes = other.executionTimes;
        this.admissions = other.admissions;
    }

    /** {@return a check for the copies of an earlier release, which must agree with those seen here} */
    <D, S extends @Nullable Object> DeterminismCheck<D, S> ofEarlierRelease(GuardedWorkload<D, S> release) {
        return new DeterminismCheck<>(release, this, new HashMap<>(), release);
    }

    /** {@return a check for the same release that reports to another guard} */
    DeterminismCheck<C, R> reportingTo(GuardedWorkload<C, R> guard) {
        return new DeterminismCheck<>(guard, this, digests, earlier);
    }

    /** {@return the log positions at which calls were executed and sessions ended} */
    ExecutionTimes executionTimes() {
        return executionTimes;
    }

    Admissions admissions() {
        return admissions;
    }

    /** {@return whether the caller must start the first snapshot test of the run} */
    boolean claimFirstSnapshotCheck() {
        boolean isFirst = !hasSnapshotCheck;
        hasSnapshotCheck = true;
        return isFirst;
    }

    /** Called when the first snapshot test has ended without a result. */
    void releaseFirstSnapshotCheck() {
        hasSnapshotCheck = false;
    }

    /**
     * Checks that a command returned the same result as in its first execution by a release of this format.
     *
     * @param isReplayChecked whether a member checks the replay of this kind of state machine in production
     * @return the response of the command's very first execution
     */
    Bytes checkResult(
            long id,
            long slot,
            C command,
            R result,
            Response response,
            boolean isReplayChecked,
            Supplier<String> owner) {
        Seen first = results.get(id);
        if (first == null) {
            workload.checkDecodes(result, response.whole());
            results.put(id, new Seen(owner.get(), response, earlier != null));
        } else if (!first.response.agreesWith(response)) {
            String what = "determinism: slot " + slot + ", " + command + ": " + first.owner + " returned "
                    + workload.decodeResult(first.response.whole()) + ", " + owner.get() + " returned " + result
                    + hint(first.owner + owner.get());
            // The checksums of production ignore the order of a response's bytes.
            if (isReplayChecked
                    && first.isOfEarlierRelease != (earlier != null)
                    && ChecksumCheck.hash(first.response.compared()) != ChecksumCheck.hash(response.compared())) {
                ReplayMismatch mismatch = ReplayMismatch.ofOtherBuild(slot);
                throw workload.found(
                        what + ". In production, an upgraded member would not start: " + mismatch.getMessage(),
                        mismatch);
            }
            throw workload.found(what, null);
        }
        Bytes delivered = firstResponses.putIfAbsent(id, response.whole());
        if (delivered == null) {
            answered(id);
        }
        return delivered == null ? response.whole() : delivered;
    }

    /** Records that a caller may get this release's response to a call. */
    void answered(long id) {
        if (hasOtherFormat) {
            inOtherFormat.add(id);
        }
    }

    /** {@return whether a call's response may come from an earlier release with another format} */
    boolean isInOtherFormat(long id) {
        return inOtherFormat.contains(id);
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
        State first = states.computeIfAbsent(slot, none -> new State(owner.get(), state, earlier));
        workload.check(
                isSame(slot, first, state),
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
        State first = states.computeIfAbsent(slot, none -> new State(owner.get(), state, earlier));
        workload.check(
                isSame(slot, first, state),
                () -> "store: " + owner.get() + ": " + why + ", but its state differs from that of " + first.owner
                        + " after slot " + slot + ": " + GuardedWorkload.difference(first.bytes, state)
                        + ". A slot's changes, its number and the library's entries must be stored"
                        + " atomically, and `install` must replace all previous content");
    }

    /**
     * Compares two canonical snapshots. A later release may write other bytes for the same state, such as a field that
     * the earlier release skips, so the earlier release rewrites such a snapshot first.
     */
    private boolean isSame(long slot, State first, Bytes state) {
        if (first.bytes.equals(state)) {
            return true;
        } else if (earlier != null) {
            return first.earlier == null && earlier.rewritten(slot, first.bytes).equals(state);
        }
        return first.earlier != null && first.earlier.rewritten(slot, state).equals(first.bytes);
    }

    /**
     * Checks the next timer after a slot against the first one recorded for that slot. Otherwise the timers would fire
     * in different slots, which the simulator reports as a bug in the library.
     */
    void scheduled(long slot, @Nullable Instant timer, Supplier<String> owner) {
        Scheduled first = timers.computeIfAbsent(slot, none -> new Scheduled(owner.get(), timer));
        workload.check(
                requireNonNullElse(first.timer, Instant.MAX).equals(requireNonNullElse(timer, Instant.MAX)),
                () -> "determinism: after slot " + slot + " the next timer of " + first.owner + " is " + first.timer
                        + ", but that of " + owner.get() + " is " + timer + hint(first.owner + owner.get()));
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
