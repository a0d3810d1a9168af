package dev.multipaxos.testkit.ranges;

import dev.multipaxos.ranges.proto.RangesProto.Request;
import dev.multipaxos.ranges.proto.RangesProto.Response;
import dev.multipaxos.ranges.proto.RangesProto.Status;
import dev.multipaxos.testkit.history.Anomaly;
import dev.multipaxos.testkit.history.Transaction;
import dev.multipaxos.testkit.history.TransactionChecker;
import dev.multipaxos.testkit.history.TransactionChecker.Order;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Checks a run against the guarantees of {@code docs/guide/ranges.md}. To do so, it records the results that clients
 * receive and the commands that ranges execute. A range is a group that stores a span of keys.
 */
public final class RangeHistoryChecker {

    private final World world;
    private final boolean isBounded;
    private final List<Operation> operations = new ArrayList<>();
    private final Map<Request, Response> executed = new HashMap<>();
    private long events;
    private long highestReported;
    private @Nullable AssertionError violation;

    public RangeHistoryChecker(World world, boolean isBounded) {
        this.world = world;
        this.isBounded = isBounded;
    }

    /**
     * Records a violation instead of throwing it, because the code under test would treat an exception as a failed
     * call.
     */
    void fail(String what, @Nullable Throwable cause) {
        violation = violation == null ? new AssertionError(what, cause) : violation;
    }

    /**
     * Records that a member of a range executed a command. No two transactions send equal commands, so two equal
     * records are two executions of one command. Both must have the same result.
     */
    public void executed(Request command, Response answer) {
        for (int i = 0; i < answer.getBatchCount(); i++) {
            executed(command.getBatch().getRequests(i), answer.getBatch(i));
        }
        if (command.hasCommit() || command.hasPrepare() || command.hasDecide()) {
            Response first = executed.putIfAbsent(command, answer);
            if (first != null && !first.equals(answer)) {
                fail("replicas diverge: " + command + " returned " + first + " and " + answer, null);
            }
        }
    }

    Operation begin(Operation.Kind kind, int client) {
        Operation operation = new Operation(kind, client, ++events, world.nanoTime(), highestReported);
        operations.add(operation);
        return operation;
    }

    void end(Operation operation, Transaction.Status status) {
        operation.status = status;
        if (status != Transaction.Status.UNKNOWN) {
            operation.end = ++events;
            operation.endNanos = world.nanoTime();
        }
        if (operation.isCommitted()) {
            highestReported = Math.max(highestReported, operation.writes() ? operation.timestamp : operation.newest);
        }
    }

    /** {@return the number of committed transactions that wrote at least one key} */
    public long commits() {
        return operations.stream()
                .filter(one -> one.writes() && one.isCommitted())
                .count();
    }

    /** {@return a hash of the history, for comparing runs} */
    public long fingerprint() {
        return operations.toString().hashCode();
    }

    /** Checks the entire history. No command may still be in flight. */
    void check(long ageNanos) {
        throwIfViolated();
        operations.forEach(this::settle);
        require(
                "transactions and gets",
                TransactionChecker.byDependencies(
                        history(one -> one.kind == Operation.Kind.TRANSACTION || one.kind == Operation.Kind.GET),
                        Order.REAL_TIME));
        require(
                "commits and views",
                TransactionChecker.byTimestamps(
                        history(one -> one.writes()
                                || (one.kind != Operation.Kind.TRANSACTION && one.kind != Operation.Kind.GET)),
                        Order.CLIENT));
        if (isBounded) {
            require(
                    "commits and views with a bound",
                    TransactionChecker.byDependencies(
                            history(one -> one.writes() || one.kind == Operation.Kind.VIEW), Order.REAL_TIME));
        }
        operations.stream().filter(Operation::isCommitted).forEach(one -> checkAge(one, ageNanos));
        checkCounters();
        throwIfViolated();
    }

    /**
     * Replays the commits in timestamp order. Every condition that a transaction placed on a counter must hold, and
     * every view (snapshot read of all ranges) must see the replayed values.
     */
    private void checkCounters() {
        long[] counters = new long[Values.KEYS];
        for (Operation one : operations.stream()
                .filter(Operation::isCommitted)
                .sorted(Comparator.<Operation>comparingLong(any -> any.timestamp)
                        .thenComparing(any -> !any.writes()))
                .toList()) {
            for (Operation.CheckedAdd add : one.additions) {
                if (counters[add.checked()] < 0) {
                    fail("counters: " + add + " committed although its check fails: " + one, null);
                }
                counters[add.changed()] += add.amount();
            }
            one.countersRead.forEach((key, value) -> {
                if (one.kind != Operation.Kind.TRANSACTION && counters[key] != value) {
                    fail("counters: counter " + key + " is " + counters[key] + ", not " + value + ": " + one, null);
                }
            });
        }
    }

    void throwIfViolated() {
        if (violation != null) {
            throw violation;
        }
    }

    /**
     * Compares the outcome that the client received with the result at the coordinator (the range that decides whether
     * the transaction commits). If the client does not know the outcome, the coordinator's result becomes the outcome.
     */
    private void settle(Operation operation) {
        Response answer = operation.committing == null ? null : executed.get(operation.committing);
        boolean isCommitted = answer != null && answer.getStatus() == Status.OK;
        if (operation.status == Transaction.Status.UNKNOWN) {
            operation.status = isCommitted ? Transaction.Status.COMMITTED : Transaction.Status.ABORTED;
            operation.timestamp = answer != null && isCommitted ? answer.getTimestamp() : 0;
        } else if (operation.writes() && operation.isCommitted() != isCommitted) {
            fail("a client received the wrong outcome: " + operation.status + " for " + operation, null);
        }
    }

    private List<Transaction<Integer, Integer>> history(Predicate<Operation> counts) {
        return operations.stream()
                .filter(one -> (one.isCommitted() || one.writes()) && counts.test(one))
                .map(Operation::toTransaction)
                .toList();
    }

    private void require(String of, Optional<Anomaly> anomaly) {
        anomaly.ifPresent(found -> fail(of + ": " + found, null));
    }

    private void checkAge(Operation one, long ageNanos) {
        boolean isTooOld = switch (one.kind) {
            case TRANSACTION -> isBounded && one.writes() && one.timestamp <= one.highestReportedBefore;
            case VIEW -> isBounded && one.timestamp < one.highestReportedBefore;
            case STALE_VIEW -> isBounded && one.timestamp < World.EPOCH + (one.beginNanos - ageNanos) / 1_000;
            case CACHED_GET ->
                operations.stream()
                        .anyMatch(write -> write.isCommitted()
                                && write.endNanos < one.beginNanos - ageNanos
                                && write.timestamp > one.timestamp
                                && write.written.contains(one.steps.get(0).key()));
            case GET -> false;
        };
        if (isTooOld) {
            fail("real time: older than a result that a client received before it began: " + one, null);
        }
    }
}
