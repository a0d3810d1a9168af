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
 * Checks determinism. It records the first result of each command and the first state after each slot. Every other
 * node, and every later incarnation of the same node, must reproduce them.
 */
final class Precedents<C, R extends @Nullable Object> {

    /** Observed bytes and the node that produced them. */
    private record Seen(String who, Bytes bytes) {}

    /** A digest and the node that produced it. */
    private record Digested(String who, long digest) {
        @Override
        public String toString() {
            return who + ", " + digest + ",";
        }
    }

    private static final int NAMED_MAX = 8;

    private final GuardedWorkload<C, R> workload;
    private final List<@Nullable Seen> answers = new ArrayList<>(); // by the call's id
    private final Map<Long, Seen> states = new HashMap<>(); // by slot
    private final Map<Long, Digested> digests = new HashMap<>(); // by slot
    private final Moments moments = new Moments();

    Precedents(GuardedWorkload<C, R> workload) {
        this.workload = workload;
    }

    /** {@return the log positions of all calls and session ends} */
    Moments moments() {
        return moments;
    }

    /** Checks the result of a command against its first execution. */
    void answered(long id, long slot, C command, R answer, Bytes encoded, Supplier<String> who) {
        while (answers.size() <= id) {
            answers.add(null);
        }
        Seen first = answers.get((int) id);
        if (first == null) {
            workload.checkDecodes(answer, encoded);
            answers.set((int) id, new Seen(who.get(), encoded));
            return;
        }
        workload.check(
                first.bytes.equals(encoded),
                () -> "determinism: slot " + slot + ", " + command + ": " + first.who + " returned "
                        + workload.answer(first.bytes) + ", " + who.get() + " returned " + answer
                        + hint(first.who + who.get()));
    }

    /**
     * Checks the state after a slot against the first state recorded for that slot.
     *
     * @param state the snapshot after the slot
     * @param comparedAt the last slot after which the state matched
     * @param since the commands executed since then
     * @param who describes the node
     */
    void reached(long slot, Bytes state, long comparedAt, List<C> since, Supplier<String> who) {
        Seen first = states.get(slot);
        if (first == null) {
            states.put(slot, new Seen(who.get(), state));
            return;
        }
        workload.check(
                first.bytes.equals(state),
                () -> "determinism: after slot " + slot + " the snapshots of " + first.who + " and " + who.get()
                        + " differ, although the results were equal: " + GuardedWorkload.difference(first.bytes, state)
                        + "; commands executed since the last match at slot " + comparedAt + ": " + named(since)
                        + hint(first.who + who.get()));
    }

    /**
     * Checks the state of a store that was opened or has installed a snapshot.
     *
     * @param slot the slot that the store reports
     * @param state a snapshot of the store
     * @param who describes the node
     * @param why the reason why the state must equal the state after that slot
     */
    void holds(long slot, Bytes state, Supplier<String> who, String why) {
        Seen first = states.get(slot);
        if (first == null) {
            states.put(slot, new Seen(who.get(), state));
            return;
        }
        workload.check(
                first.bytes.equals(state),
                () -> "store: " + who.get() + ": " + why + ", but its state differs from that of " + first.who
                        + " after slot " + slot + ": " + GuardedWorkload.difference(first.bytes, state)
                        + ". A slot's changes, its number and the library's entries must be stored"
                        + " atomically, and `install` must replace all previous content");
    }

    /** Checks the digest after a slot against the first digest recorded for that slot. */
    void digested(long slot, OptionalLong digest, Supplier<String> who) {
        if (digest.isEmpty()) {
            return;
        }
        Digested first = digests.putIfAbsent(slot, new Digested(who.get(), digest.getAsLong()));
        workload.check(
                first == null || first.digest == digest.getAsLong(),
                () -> "digest: after slot " + slot + " the digests of " + first + " and "
                        + new Digested(who.get(), digest.getAsLong())
                        + " differ, although the results were equal; the digest may depend on iteration"
                        + " order, object identity or a clock");
    }

    private static String hint(String who) {
        return who.contains("restored")
                ? "; perhaps `snapshot` omits some state, `restore` does not replace all state, or"
                        + " `apply` uses a clock or random numbers"
                : who.contains("its store held")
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
