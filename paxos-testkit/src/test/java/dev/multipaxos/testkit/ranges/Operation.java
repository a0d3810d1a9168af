package dev.multipaxos.testkit.ranges;

import dev.multipaxos.ranges.proto.RangesProto.Request;
import dev.multipaxos.testkit.history.Step;
import dev.multipaxos.testkit.history.Transaction;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** One attempt of a transaction, or one read or view, as its client has seen it. */
final class Operation {

    enum Kind {
        TRANSACTION,
        GET,
        VIEW,
        STALE_VIEW,
        CACHED_GET
    }

    /** What has no end comes before nothing. */
    private static final long NEVER = Long.MAX_VALUE;

    final Kind kind;
    final int client;
    final long begin;
    final long beginNanos;

    /** The highest timestamp of a write that anybody was told of before this began. */
    final long toldBefore;

    final List<Step<Integer, Integer>> steps = new ArrayList<>();
    final Set<Integer> written = new TreeSet<>();

    Transaction.Status status = Transaction.Status.UNKNOWN;
    long end = NEVER;
    long endNanos = NEVER;
    long timestamp;
    long newest;

    /** The command that would commit it, if one was sent. */
    @Nullable
    Request committing;

    Operation(Kind kind, int client, long begin, long beginNanos, long toldBefore) {
        this.kind = kind;
        this.client = client;
        this.begin = begin;
        this.beginNanos = beginNanos;
        this.toldBefore = toldBefore;
    }

    boolean writes() {
        return !written.isEmpty();
    }

    boolean isCommitted() {
        return status == Transaction.Status.COMMITTED;
    }

    /** What may be stale keeps no order with the other operations of its client. */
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
