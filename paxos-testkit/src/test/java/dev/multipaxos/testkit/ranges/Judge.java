package dev.multipaxos.testkit.ranges;

import dev.multipaxos.ranges.proto.RangesProto.Answer;
import dev.multipaxos.ranges.proto.RangesProto.Request;
import dev.multipaxos.ranges.proto.RangesProto.Status;
import dev.multipaxos.testkit.history.Anomaly;
import dev.multipaxos.testkit.history.Transaction;
import dev.multipaxos.testkit.history.TransactionChecker;
import dev.multipaxos.testkit.history.TransactionChecker.Order;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Notes what clients are told and what ranges execute, and holds it to the promises of {@code docs/guide/ranges.md}.
 */
public final class Judge {

    private final World world;
    private final boolean isBounded;
    private final List<Operation> operations = new ArrayList<>();
    private final Map<Request, Answer> executed = new HashMap<>();
    private long events;
    private long told;
    private @Nullable AssertionError violation;

    public Judge(World world, boolean isBounded) {
        this.world = world;
        this.isBounded = isBounded;
    }

    /** Notes a violation, since whoever is running just now would take an exception for a failed call. */
    void fail(String what, @Nullable Throwable cause) {
        violation = violation == null ? new AssertionError(what, cause) : violation;
    }

    /** A member of a range has executed a command. Those of transactions are all different. */
    public void executed(Request command, Answer answer) {
        if (command.hasCommit() || command.hasPrepare() || command.hasDecide()) {
            Answer first = executed.putIfAbsent(command, answer);
            if (first != null && !first.equals(answer)) {
                fail("members differ: " + command + " is answered with " + first + " and " + answer, null);
            }
        }
    }

    Operation begin(Operation.Kind kind, int client) {
        Operation operation = new Operation(kind, client, ++events, world.nanoTime(), told);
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
            told = Math.max(told, operation.writes() ? operation.timestamp : operation.newest);
        }
    }

    /** {@return how many transactions that write were committed} */
    public long commits() {
        return operations.stream()
                .filter(one -> one.writes() && one.isCommitted())
                .count();
    }

    /** {@return a number that differs between runs that differ} */
    public long fingerprint() {
        return operations.toString().hashCode();
    }

    /** Checks everything. No command may be under way any more. */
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
        throwIfViolated();
    }

    void throwIfViolated() {
        if (violation != null) {
            throw violation;
        }
    }

    /** What a client was told is what the coordinator has executed; what it was not told is looked up there. */
    private void settle(Operation operation) {
        Answer answer = operation.committing == null ? null : executed.get(operation.committing);
        boolean isCommitted = answer != null && answer.getStatus() == Status.OK;
        if (operation.status == Transaction.Status.UNKNOWN) {
            operation.status = isCommitted ? Transaction.Status.COMMITTED : Transaction.Status.ABORTED;
            operation.timestamp = answer != null && isCommitted ? answer.getTimestamp() : 0;
        } else if (operation.writes() && operation.isCommitted() != isCommitted) {
            fail("a client is told the wrong outcome: " + operation.status + " for " + operation, null);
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
            case TRANSACTION -> isBounded && one.writes() && one.timestamp <= one.toldBefore;
            case VIEW -> isBounded && one.timestamp < one.toldBefore;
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
            fail("real time: older than what was told before it began: " + one, null);
        }
    }
}
