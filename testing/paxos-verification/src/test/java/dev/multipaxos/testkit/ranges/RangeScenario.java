package dev.multipaxos.testkit.ranges;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.multipaxos.ranges.client.Caller;
import dev.multipaxos.ranges.client.Groups;
import dev.multipaxos.ranges.client.RangeAdmin;
import dev.multipaxos.ranges.proto.RangesProto.Border;
import dev.multipaxos.ranges.proto.RangesProto.Nothing;
import dev.multipaxos.ranges.proto.RangesProto.Request;
import dev.multipaxos.ranges.proto.RangesProto.Response;
import dev.multipaxos.ranges.proto.RangesProto.Status;
import dev.multipaxos.ranges.proto.RangesProto.Summary;
import dev.multipaxos.ranges.wire.GroupNames;
import dev.multipaxos.testkit.history.Transaction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/**
 * Runs the clients of one simulated history, acts as an operator that splits and merges ranges, and performs the final
 * checks.
 */
public final class RangeScenario {

    final World world;
    final RangeHistoryChecker rangeHistoryChecker;
    final long boundMicros;

    /** The maximum pause of a client between two operations. */
    final long paceNanos;

    final Duration deadline;

    /** The maximum age of cached values and of stale views (snapshot reads of all ranges). */
    final Duration age;

    /**
     * The number of padding bytes in each value. With large values, a transfer of keys to another range must be sent in
     * several pieces.
     */
    final int paddingBytes;

    final boolean hasCounters;

    private final List<RangeTestClient> customers = new ArrayList<>();
    private final List<CompletableFuture<Void>> runs = new ArrayList<>();
    private final List<CompletableFuture<Response>> boundaryChanges = new ArrayList<>(); // split and merge requests
    private int elements;

    /**
     * Creates a scenario without clients.
     *
     * @param boundMicros the error bound of all clocks, or 0 if the clocks have no error bound
     */
    public RangeScenario(
            World world, RangeHistoryChecker rangeHistoryChecker, long boundMicros, long paceNanos, Duration deadline) {
        this.world = world;
        this.rangeHistoryChecker = rangeHistoryChecker;
        this.boundMicros = boundMicros;
        this.paceNanos = paceNanos;
        this.deadline = deadline;
        this.age = Duration.ofNanos(paceNanos << world.random().nextInt(4));
        this.paddingBytes = world.random().nextInt(100) == 0 ? 140_000 : 0;
        this.hasCounters = world.random().nextInt(3) == 0;
    }

    int nextElement() {
        return ++elements;
    }

    /**
     * Starts a client. Some clients start late, so that the history includes a new client that has not yet received any
     * timestamp.
     *
     * @param shouldContinue a condition that is checked before each operation; the client stops when the condition is
     *     false
     * @return the process of the client
     */
    public KillableProcess addClient(BooleanSupplier shouldContinue) {
        RangeTestClient rangeTestClient = new RangeTestClient(this, customers.size() + 1);
        customers.add(rangeTestClient);
        long lateNanos = world.random().nextInt(3) == 0 ? world.random().nextLong(16 * paceNanos) : 0;
        runs.add(rangeTestClient.process.sleep(lateNanos).thenCompose(slept -> rangeTestClient.run(shouldContinue)));
        return rangeTestClient.process;
    }

    /**
     * {@return a request to split or merge ranges at one of the test keys; it is addressed to the directory (the group
     * that maps keys to ranges)}
     */
    public static Request border(int key, boolean splits) {
        Border border = Border.newBuilder().setKey(Values.key(key)).build();
        return (splits
                        ? Request.newBuilder().setSplit(border)
                        : Request.newBuilder().setMerge(border))
                .build();
    }

    /**
     * Requests a split at a random key. If a range already begins at that key, requests a merge instead. The method
     * does not wait for the result.
     */
    public void changeBorder() {
        int key = world.random().nextInt(1, Values.KEYS);
        boundaryChanges.add(world.propose(GroupNames.DIRECTORY, border(key, true))
                .thenCompose(split -> split.getStatus() == Status.DONE
                        ? world.propose(GroupNames.DIRECTORY, border(key, false))
                        : completedFuture(split)));
    }

    public boolean haveClientsEnded() {
        rangeHistoryChecker.throwIfViolated();
        for (int client = 0; client < runs.size(); client++) {
            if (!runs.get(client).isDone() && !customers.get(client).process.isDead()) {
                return false;
            }
        }
        return boundaryChanges.stream().allMatch(CompletableFuture::isDone);
    }

    /**
     * Waits until the hosts have finished all remaining work, with no help from clients. Then reads all keys and checks
     * the history.
     */
    public void checkEnd(Duration within) {
        customers.forEach(rangeTestClient -> rangeTestClient.end(Transaction.Status.UNKNOWN));
        Caller caller = new Caller(new KillableProcess(world), null, deadline);
        long untilNanos = world.nanoTime() + within.toNanos();
        for (String open = open(caller); !open.isEmpty(); open = open(caller)) {
            if (world.nanoTime() > untilNanos) {
                throw new AssertionError("not quiescent after " + within + ": " + open);
            }
            await(caller.groups().sleep(within.toNanos() / 20));
        }
        if (!await(new RangeTestClient(this, customers.size() + 1).readAll())) {
            rangeHistoryChecker.fail("the final transaction did not commit, although it had no competitor", null);
        }
        // Give the leader of each range time to report the range's clock to the directory (the group that maps keys to
        // ranges). The new client below uses the highest reported value for its snapshot read.
        CompletableFuture<Void> reported = caller.groups().sleep(4 * world.maintenanceNanos());
        world.await("the hosts have reported the clocks", within, reported::isDone);
        await(new RangeTestClient(this, customers.size() + 2).useAllRanges().exceptionally(failure -> {
            rangeHistoryChecker.fail("liveness: a new client fails after the faults: " + failure, failure);
            return null;
        }));
        rangeHistoryChecker.check(age.toNanos());
    }

    /**
     * {@return a description of unfinished work; empty if each key belongs to exactly one range and no transaction or
     * transfer is still in progress}
     */
    private String open(Caller caller) {
        Request.Builder transfers = Request.newBuilder().setTransfers(Nothing.getDefaultInstance());
        if (await(caller.read(GroupNames.DIRECTORY, Groups.Reach.LINEARIZABLE, transfers))
                        .getTransfersCount()
                > 0) {
            return "a transfer is in progress";
        }
        Set<Integer> routed = new TreeSet<>();
        for (RangeAdmin.Described range : await(new RangeAdmin(caller).describe())) {
            Summary summary = range.summary();
            routed.add(range.route().getRange());
            if (summary == null
                    || !summary.getKeys().equals(range.route().getKeys())
                    || summary.getTransferring()
                    || summary.getHoldersCount() + summary.getDecisionsCount() + summary.getClaimsCount() > 0) {
                return "range " + range.route().getRange()
                        + " has the wrong keys, a transfer, a claim or an unresolved transaction";
            }
        }
        return routed.equals(world.ranges())
                ? ""
                : "of the groups " + world.ranges() + " only " + routed + " have keys";
    }

    private <T> T await(CompletableFuture<T> call) {
        world.await("a call ends after the faults", deadline.multipliedBy(4), call::isDone);
        rangeHistoryChecker.throwIfViolated();
        return call.join();
    }
}
