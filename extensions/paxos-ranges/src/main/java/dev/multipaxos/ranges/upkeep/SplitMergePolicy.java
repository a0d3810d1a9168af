package dev.multipaxos.ranges.upkeep;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.protobuf.ByteString;
import dev.multipaxos.ranges.client.Caller;
import dev.multipaxos.ranges.client.Futures;
import dev.multipaxos.ranges.client.Groups;
import dev.multipaxos.ranges.machine.RangeMachine;
import dev.multipaxos.ranges.proto.RangesProto.Border;
import dev.multipaxos.ranges.proto.RangesProto.Claim;
import dev.multipaxos.ranges.proto.RangesProto.Keys;
import dev.multipaxos.ranges.proto.RangesProto.Measure;
import dev.multipaxos.ranges.proto.RangesProto.MiddleSearch;
import dev.multipaxos.ranges.proto.RangesProto.Request;
import dev.multipaxos.ranges.proto.RangesProto.Response;
import dev.multipaxos.ranges.proto.RangesProto.Status;
import dev.multipaxos.ranges.proto.RangesProto.Summary;
import dev.multipaxos.ranges.wire.GroupNames;
import dev.multipaxos.ranges.wire.Span;
import dev.multipaxos.util.OneLineLog;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a range splits, and when it merges into the preceding range. A step that fails stays due, so that the
 * next check repeats it, and a lasting failure is not hidden by checks that attempt nothing. One check runs at a time.
 */
final class SplitMergePolicy {

    private static final OneLineLog LOG = OneLineLog.of(SplitMergePolicy.class);

    /** If an oversized range has not split, the search for a split point is repeated at this interval. */
    private static final long MIDDLE_EVERY_NANOS = 10_000_000_000L;

    // The id of the claim (a request to the range) that slows down the range's writers. All leaders use the same id.
    private static final long SLOWDOWN_CLAIM = 2;
    private static final long SLOWDOWN_RENEW_NANOS = 5_000_000_000L;
    private static final long SLOW_ABOVE_MIN = 8 << 20;

    /** A sample of a range's request counter. */
    private record Count(int range, long calls, long nanos) {

        /** {@return the requests per second since an earlier sample; infinite if the two samples are not comparable} */
        double rateSince(@Nullable Count earlier) {
            return earlier == null || earlier.range != range || earlier.calls > calls
                    ? Double.POSITIVE_INFINITY
                    : (calls - earlier.calls) * 1e9 / Math.max(1, nanos - earlier.nanos);
        }
    }

    private final Caller caller;
    private final Policy policy;
    private final int range;

    private @Nullable Count lastSample;
    private long slowdownDueNanos;
    private long belowThresholdNanos; // when the rate was last below the split threshold
    private long walkNanos; // when the next search for a split point is due, unless the range's span changes
    private Keys walked = Keys.getDefaultInstance();

    // The range and its neighbour are checked for a merge twice per mergeAfter period.
    private long comparedNanos;
    private @Nullable Count own;
    private @Nullable Count below;
    private int quietHalves;

    SplitMergePolicy(Caller caller, Policy policy, int range) {
        this.caller = caller;
        this.policy = policy;
        this.range = range;
        this.comparedNanos = caller.groups().nanoTime();
        this.slowdownDueNanos = comparedNanos;
    }

    /**
     * {@return whether it is time to check the range and its neighbour for a merge} This check is due even if the range
     * is idle.
     */
    boolean isDue() {
        return range != GroupNames.FIRST
                && caller.groups().nanoTime() - comparedNanos >= TimeUnit.NANOSECONDS.convert(policy.mergeAfter()) / 2;
    }

    /** Slows down the writers of an oversized range. Otherwise they could add data faster than a split moves it. */
    CompletableFuture<?> limitGrowth(Summary summary) {
        long limit = Math.max(policy.splitBytes(), SLOW_ABOVE_MIN);
        long nanos = caller.groups().nanoTime();
        if (summary.getBytes() - summary.getOverwrittenBytes() <= limit
                || nanos - slowdownDueNanos < 0
                || !caller.hasFormat2()) {
            return Futures.done();
        }
        return caller.propose(
                        range,
                        Request.newBuilder()
                                .setClaim(Claim.newBuilder()
                                        .setId(SLOWDOWN_CLAIM)
                                        .setRenewal(nanos)
                                        .setSlowAbove(limit)))
                .thenRun(() -> slowdownDueNanos = nanos + SLOWDOWN_RENEW_NANOS);
    }

    CompletableFuture<Void> evaluate(Summary summary) {
        Count now = new Count(range, summary.getCalls(), caller.groups().nanoTime());
        double rate = now.rateSince(lastSample);
        lastSample = now;
        if (Double.isInfinite(rate) || rate < policy.splitCallsPerSecond() || summary.getTransferring()) {
            belowThresholdNanos = now.nanos();
        }
        if (summary.getTransferring()) {
            return Futures.done();
        } else if (now.nanos() - belowThresholdNanos >= TimeUnit.NANOSECONDS.convert(policy.splitAfter())) {
            return split(Measure.CALLS, Math.round(rate) + " requests per second")
                    .thenRun(() -> belowThresholdNanos = now.nanos());
        } else if (isOversized(summary) && (now.nanos() - walkNanos >= 0 || !walked.equals(summary.getKeys()))) {
            return split(Measure.BYTES, summary.getBytes() + " bytes").thenRun(() -> {
                walked = summary.getKeys();
                walkNanos = now.nanos() + MIDDLE_EVERY_NANOS;
            });
        }
        return isDue() ? compare(summary, now).thenRun(() -> comparedNanos = now.nanos()) : Futures.done();
    }

    /**
     * {@return whether the range is too large} The additional old versions that it keeps for a backup are temporary, so
     * they are no reason for a split.
     */
    boolean isOversized(Summary summary) {
        long pinnedBytes = Math.max(0, summary.getOverwrittenBytes() - RangeMachine.OVERWRITTEN_BYTES_MAX);
        return summary.getBytes() - pinnedBytes > policy.splitBytes();
    }

    private CompletableFuture<Void> split(Measure measure, String why) {
        return findMiddle(
                        measure,
                        MiddleSearch.newBuilder()
                                .setKeepBytes(policy.keptBytes())
                                .build())
                .thenCompose(summary -> {
                    if (summary.hasMiddle()) {
                        Request.Builder split = Request.newBuilder().setSplit(border(summary.getMiddle()));
                        return begin(split, "splits at " + Span.show(summary.getMiddle()) + ": it has " + why);
                    }

                    return Futures.done();
                });
    }

    /**
     * Searches for the key at which to split. The search takes several queries, so that other requests can run between
     * them.
     */
    private CompletableFuture<Summary> findMiddle(Measure measure, MiddleSearch search) {
        return caller.read(
                        range,
                        Groups.Reach.LEADER,
                        Request.newBuilder().setDescribe(measure).setSearch(search))
                .thenApply(Response::getSummary)
                .thenCompose(summary ->
                        summary.hasSearch() ? findMiddle(measure, summary.getSearch()) : completedFuture(summary));
    }

    private CompletableFuture<Void> compare(Summary summary, Count now) {
        // Do not merge during a backup. The backup could fail, because the neighbour may no longer have the old
        // versions that the backup reads.
        if (summary.getBytes() >= policy.mergeBytes()
                || summary.getClaimsList().stream().anyMatch(Claim::hasPin)) {
            own = null;
            return Futures.done();
        }
        ByteString start = summary.getKeys().getStart();
        return caller.read(
                        GroupNames.DIRECTORY,
                        Groups.Reach.LEADER,
                        Request.newBuilder().setBelow(start))
                .thenCompose(found -> found.getRoutesCount() == 0
                        ? Futures.done()
                        : compare(summary, now, found.getRoutes(0).getRange()));
    }

    private CompletableFuture<Void> compare(Summary summary, Count now, int neighbour) {
        return describe(neighbour).thenCompose(other -> {
            Count theirs = new Count(neighbour, other.getCalls(), now.nanos());
            boolean isQuiet = now.rateSince(own) + theirs.rateSince(below) <= policy.mergeCallsPerSecond();
            own = now;
            below = theirs;
            quietHalves = isQuiet ? quietHalves + 1 : 0;
            if (quietHalves < 2 || summary.getBytes() + other.getBytes() >= policy.mergeBytes()) {
                return Futures.done();
            }
            Request.Builder merge =
                    Request.newBuilder().setMerge(border(summary.getKeys().getStart()));
            return begin(merge, "merges into range " + neighbour + ": both are small and have low load");
        });
    }

    private CompletableFuture<Summary> describe(int which) {
        return caller.describe(which, Groups.Reach.LEADER, Measure.NOTHING).thenApply(Response::getSummary);
    }

    private Border border(ByteString key) {
        return Border.newBuilder().setKey(key).setRange(range).build();
    }

    private CompletableFuture<Void> begin(Request.Builder command, String what) {
        return caller.propose(GroupNames.DIRECTORY, command).thenAccept(response -> {
            if (response.getStatus() == Status.OK) {
                LOG.info("range {} {}", range, what);
            }
        });
    }
}
