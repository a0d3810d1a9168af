package dev.multipaxos.ranges.upkeep;

import dev.multipaxos.PaxosException;
import dev.multipaxos.ranges.client.Caller;
import dev.multipaxos.ranges.client.Futures;
import dev.multipaxos.ranges.client.Groups;
import dev.multipaxos.ranges.client.TransactionResolver;
import dev.multipaxos.ranges.proto.RangesProto.Decision;
import dev.multipaxos.ranges.proto.RangesProto.Holder;
import dev.multipaxos.ranges.proto.RangesProto.Measure;
import dev.multipaxos.ranges.proto.RangesProto.Nothing;
import dev.multipaxos.ranges.proto.RangesProto.Request;
import dev.multipaxos.ranges.proto.RangesProto.Response;
import dev.multipaxos.ranges.proto.RangesProto.Status;
import dev.multipaxos.ranges.proto.RangesProto.Summary;
import dev.multipaxos.ranges.wire.GroupNames;
import dev.multipaxos.ranges.wire.Span;
import dev.multipaxos.util.Completions;
import dev.multipaxos.util.OneLineLog;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Maintains one range while this host leads it: finishes abandoned transactions, triggers the collection of old
 * versions, and removes the range when it is no longer needed. An idle range with no pending work is skipped. Only one
 * maintenance check runs at a time, and only that check accesses the fields that are not volatile.
 */
final class RangeMaintainer {

    private static final OneLineLog LOG = OneLineLog.of(RangeMaintainer.class);

    /** The interval at which an idle range's clock is advanced while the range has old versions. */
    private static final long CLOCK_ADVANCE_NANOS = 5_000_000_000L;

    private static final long BACKLOG_BYTES = 1 << 20;

    private final Caller caller;
    private final TransactionResolver transactionResolver;
    private final Hosting hosting;
    private final int range;
    private final ClaimExpiry claimExpiry;
    private final SplitMergePolicy splitMergePolicy;

    // The cleanup of abandoned transactions is a separate task, because it waits for other ranges and must not delay
    // the maintenance checks.
    private final RetriedTask checkTask;
    private final RetriedTask cleanupTask;

    // A split that the hosts refuse is cancelled, so no task keeps failing. The refusal is a problem while the range is
    // too large, and the range is checked until then even if it is idle.
    private volatile @Nullable String transferRefusal;
    private volatile boolean isOversized;

    private long chosenUpTo = -1;
    private boolean isSettled;
    private Set<Long> openBefore = Set.of(); // transactions that had locks or a commit record at the last check
    private long overwrittenBytes;
    private long clock;
    private long clockMovedNanos;

    RangeMaintainer(Caller caller, Hosting hosting, Policy policy, int range) {
        this.caller = caller;
        this.transactionResolver = new TransactionResolver(caller);
        this.hosting = hosting;
        this.range = range;
        this.claimExpiry = new ClaimExpiry(caller, range);
        this.splitMergePolicy = new SplitMergePolicy(caller, policy, range);
        this.checkTask = new RetriedTask("maintenance of range " + range);
        this.cleanupTask = new RetriedTask("cleanup of abandoned transactions in range " + range);
    }

    void tick(Hosting.Led led) {
        checkTask.run(() -> {
            boolean isDue = splitMergePolicy.isDue() || transferRefusal != null;
            if (isSettled && !led.isAwake() && led.chosenUpTo() == chosenUpTo && !isDue) {
                return Futures.done();
            }
            isSettled = false;
            chosenUpTo = led.chosenUpTo();
            return describe().thenCompose(response -> response.hasSummary() ? check(response) : Futures.done());
        });
    }

    /** Records the outcome of a transfer of keys out of this range. Any thread may call this. */
    void onTransferEnded(@Nullable Throwable failure) {
        transferRefusal = failure != null && Completions.unwrap(failure) instanceof PaxosException.NotExecuted refusal
                ? "range " + range + " cannot split: " + refusal.getMessage()
                : null;
    }

    /** {@return a sentence for each part of the maintenance that keeps failing} Any thread may call this. */
    Stream<String> problems() {
        return Stream.concat(
                Stream.of(checkTask, cleanupTask).flatMap(RetriedTask::problem),
                Stream.ofNullable(isOversized ? transferRefusal : null));
    }

    /**
     * Reads the range's summary. The read is linearizable, because a stale summary might omit recent pending work. If
     * the range then went idle, it would not be checked again, and that work would stay undone.
     */
    private CompletableFuture<Response> describe() {
        return caller.describe(range, Groups.Reach.LINEARIZABLE, Measure.NOTHING);
    }

    private CompletableFuture<Void> check(Response response) {
        Summary summary = response.getSummary();
        isOversized = splitMergePolicy.isOversized(summary);
        if (!isOversized) {
            transferRefusal = null;
        }
        Set<Long> before = openBefore;
        cleanupTask.run(() -> resolveStale(summary, before));
        openBefore = Stream.concat(
                        summary.getHoldersList().stream().map(Holder::getTransaction),
                        summary.getDecisionsList().stream().map(Decision::getTransaction))
                .collect(Collectors.toSet());
        if (Span.of(summary.getKeys()).isEmpty()) {
            return removeIfDone();
        }
        return claimExpiry
                .check(summary.getClaimsList())
                .thenCompose(released -> age(summary, response.getClock()))
                .thenCompose(aged -> splitMergePolicy.limitGrowth(summary))
                .thenCompose(limited -> splitMergePolicy.evaluate(summary))
                .thenRun(() -> isSettled =
                        openBefore.isEmpty() && !summary.getHasOldVersions() && summary.getClaimsCount() == 0);
    }

    /**
     * Finishes the transactions that were already pending at the previous check. Their clients have probably failed.
     */
    private CompletableFuture<Void> resolveStale(Summary summary, Set<Long> before) {
        return CompletableFuture.allOf(Stream.concat(
                        summary.getHoldersList().stream()
                                .filter(holder -> before.contains(holder.getTransaction()))
                                .map(holder -> transactionResolver.resolve(range, holder, true)),
                        summary.getDecisionsList().stream()
                                .filter(commit -> before.contains(commit.getTransaction()))
                                .map(commit -> transactionResolver.complete(range, commit)))
                .toArray(CompletableFuture<?>[]::new));
    }

    /**
     * Proposes a command to an idle range that has old versions. Old versions are garbage-collected only while a
     * command is applied, so that all members keep the same versions.
     */
    private CompletableFuture<?> age(Summary summary, long clockNow) {
        long nanos = caller.groups().nanoTime();
        if (clockNow != clock) {
            clock = clockNow;
            clockMovedNanos = nanos;
        }
        // One command collects only a limited amount. If the overwritten versions have shrunk by a lot, the collection
        // probably stopped at that limit, and more versions are ready to be collected.
        boolean hasBacklog = overwrittenBytes - summary.getOverwrittenBytes() >= BACKLOG_BYTES;
        overwrittenBytes = summary.getOverwrittenBytes();
        return summary.getHasOldVersions() && (hasBacklog || nanos - clockMovedNanos >= CLOCK_ADVANCE_NANOS)
                ? caller.proposeTimed(range, Request.newBuilder().setHear(Nothing.getDefaultInstance()))
                : Futures.done();
    }

    /**
     * Removes the range once it is no longer listed in the directory and has no unfinished commit. An unlisted range
     * never receives keys again, so it coordinates no new commits. The commits that it already coordinates must finish
     * first: if a client asks a removed range for the outcome of a transaction, the client treats the transaction as
     * aborted.
     */
    private CompletableFuture<Void> removeIfDone() {
        return caller.read(
                        GroupNames.DIRECTORY,
                        Groups.Reach.LINEARIZABLE,
                        Request.newBuilder().setKnows(range))
                .thenCompose(known -> known.getStatus() == Status.OK
                        ? Futures.done()
                        : describe()
                                .thenCompose(last -> last.getSummary().getDecisionsCount() > 0
                                        ? Futures.done()
                                        : hosting.remove(range)
                                                .thenRun(() -> LOG.info("removed empty range {}", range))));
    }
}
