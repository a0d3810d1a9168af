package dev.multipaxos.ranges.upkeep;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.failedFuture;

import dev.multipaxos.PaxosException;
import dev.multipaxos.ranges.client.Caller;
import dev.multipaxos.ranges.client.Futures;
import dev.multipaxos.ranges.client.Groups;
import dev.multipaxos.ranges.proto.RangesProto.Measure;
import dev.multipaxos.ranges.proto.RangesProto.Nothing;
import dev.multipaxos.ranges.proto.RangesProto.Request;
import dev.multipaxos.ranges.proto.RangesProto.Transfer;
import dev.multipaxos.ranges.wire.GroupNames;
import dev.multipaxos.ranges.wire.Span;
import dev.multipaxos.util.Completions;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * Maintains the ranges that a host leads. This class keeps no essential state: each step is recorded in a replicated
 * log, so a range's next leader can resume the work. Only one thread at a time calls {@link #tick}.
 */
public final class Maintenance {

    /** The interval at which {@link #tick} must be called. */
    public static final Duration TICK = Duration.ofMillis(500);

    private static final int PROBLEMS_MAX = 5;

    private final Caller caller;
    private final Hosting hosting;
    private final Policy policy;
    private final RetriedTask bootstrapTask = new RetriedTask("creating the range directory");
    private final RetriedTask transferring = new RetriedTask("a split or merge");
    private final RetriedTask clockReport = new RetriedTask("reporting the ranges' clocks to the directory");
    private volatile Map<Integer, RangeMaintainer> keepers = Map.of();

    private volatile boolean isBootstrapped;
    private volatile long lastTransfer;

    public Maintenance(Caller caller, Hosting hosting, Policy policy) {
        this.caller = caller;
        this.hosting = hosting;
        this.policy = policy;
    }

    public void tick() {
        if (!isBootstrapped) {
            bootstrapTask.run(() -> bootstrap().thenRun(() -> isBootstrapped = true));
        }
        Map<Integer, RangeMaintainer> present = new TreeMap<>();
        for (Hosting.Led led : hosting.led()) {
            RangeMaintainer rangeMaintainer = keepers.get(led.range());
            rangeMaintainer = rangeMaintainer != null
                    ? rangeMaintainer
                    : new RangeMaintainer(caller, hosting, policy, led.range());
            present.put(led.range(), rangeMaintainer);
            rangeMaintainer.tick(led);
        }
        keepers = present;
        if (isBootstrapped && !present.isEmpty()) {
            transferring.run(() -> transfer(present));
            clockReport.run(caller::reportClock);
        }
    }

    /** {@return a sentence for each of the first few tasks that keep failing} Any thread may call this. */
    public List<String> problems() {
        Collection<RangeMaintainer> led = keepers.values();
        // A host that leads no range does not repeat the other two tasks, so their failures would never be cleared.
        Stream<RetriedTask> own =
                led.isEmpty() ? Stream.of(bootstrapTask) : Stream.of(bootstrapTask, transferring, clockReport);
        return Stream.concat(own.flatMap(RetriedTask::problem), led.stream().flatMap(RangeMaintainer::problems))
                .limit(PROBLEMS_MAX)
                .toList();
    }

    /**
     * Bootstraps the directory and the first range. If either group has been removed, it is not recreated, because the
     * new, empty group would claim keys that other ranges own.
     */
    private CompletableFuture<Void> bootstrap() {
        Request request = Request.newBuilder().setKnows(GroupNames.FIRST).build();
        return caller.groups()
                .read(GroupNames.DIRECTORY, Groups.Reach.LEADER, request)
                .thenAccept(there -> {})
                .exceptionallyCompose(failure -> Completions.unwrap(failure) instanceof PaxosException.NotHere
                        ? createInitialGroups()
                        : failedFuture(failure));
    }

    private CompletableFuture<Void> createInitialGroups() {
        return caller.describe(GroupNames.FIRST, Groups.Reach.LINEARIZABLE, Measure.NOTHING)
                .thenCompose(first -> {
                    if (first.hasSummary()
                            && !Span.of(first.getSummary().getKeys()).equals(Span.ALL)) {
                        throw new PaxosException.NotExecuted(
                                "ranges exist, but the range directory was removed. It cannot be recreated:"
                                        + " start again with empty hosts");
                    }
                    return hosting.create(GroupNames.FIRST);
                })
                .thenCompose(created -> hosting.create(GroupNames.DIRECTORY))
                .thenAccept(created -> {});
    }

    /**
     * Carries out one transfer of keys out of a range that this host leads. Transfers are picked round-robin, so that a
     * stuck transfer does not block the others.
     */
    private CompletableFuture<Void> transfer(Map<Integer, RangeMaintainer> led) {
        Request.Builder request = Request.newBuilder().setTransfers(Nothing.getDefaultInstance());
        return caller.read(GroupNames.DIRECTORY, Groups.Reach.LEADER, request).thenCompose(response -> {
            long last = lastTransfer;
            Optional<Transfer> next = response.getTransfersList().stream()
                    .filter(transfer -> led.containsKey(transfer.getFrom()))
                    .min(Comparator.comparing(transfer -> transfer.getId() <= last));
            if (next.isEmpty()) {
                return Futures.done();
            }
            lastTransfer = next.get().getId();
            RangeMaintainer source = requireNonNull(led.get(next.get().getFrom()));
            return new TransferDriver(caller, hosting, next.get())
                    .run()
                    .whenComplete((done, failure) -> source.onTransferEnded(failure));
        });
    }
}
