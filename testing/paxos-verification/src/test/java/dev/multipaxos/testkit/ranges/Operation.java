package dev.multipaxos.testkit.ranges;

import dev.multipaxos.ranges.proto.RangesProto.Request;
import dev.multipaxos.testkit.history.Step;
import dev.multipaxos.testkit.history.Transaction;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * An operation as its client observed it: one attempt at a transaction, one read, or one view (a snapshot read of all
 * ranges).
 */
final class Operation {

    enum Kind {
        TRANSACTION,
        GET,
        VIEW,
        STALE_VIEW,
        CACHED_GET
    }

    /** The end time of an operation that has not ended. With this value, the operation precedes no other operation. */
    private static final long NEVER = Long.MAX_VALUE;

    /**
     * A transaction step that adds an amount to counter {@code changed}, on condition that counter {@code checked} is
     * not negative.
     */
    record CheckedAdd(int checked, int changed, long amount) {}

    final Kind kind;
    final int client;
    final long begin;
    final long beginNanos;

    /** The highest write timestamp that any client had received before this operation began. */
    final long highestReportedBefore;

    final List<Step<Integer, Integer>> steps = new ArrayList<>();
    final List<CheckedAdd> additions = new ArrayList<>();
    final Map<Integer, Long> countersRead = new TreeMap<>();
    final Set<Integer> written = new TreeSet<>();

    Transaction.Status status = Transaction.Status.UNKNOWN;
    long end = NEVER;
    long endNanos = NEVER;
    long timestamp;
    long newest;

    /** The command that would commit this operation, if one was sent. */
    @Nullable
    Request committing;

    Operation(Kind kind, int client, long begin, long beginNanos, long highestReportedBefore) {
        this.kind = kind;
        this.client = client;
        this.begin = begin;
        this.beginNanos = beginNanos;
        this.highestReportedBefore = highestReportedBefore;
    }

    boolean writes() {
        return !written.isEmpty();
    }

    boolean isCommitted() {
        return status == Transaction.Status.COMMITTED;
    }

    /**
     * Converts this operation for the checker. If the operation is a read that is allowed to be stale, the checker does
     * not order it relative to the other operations of the same client.
     */
    Transaction<Integer, Integer> toTransaction() {
        int as = kind == Kind.STALE_VIEW || kind == Kind.CACHED_GET ? (int) -begin : client;
        OptionalLong stamp =
                timestamp == 0 && kind != Kind.CACHED_GET ? OptionalLong.empty() : OptionalLong.of(timestamp);
        return new Transaction<>(as, begin, end, status, stamp, steps);
    }

    @Override
    public String toString() {
        return kind + " of client " + client + " at " + timestamp + ": " + steps;
    }
}
