package dev.multipaxos.testkit.ranges;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.multipaxos.ranges.client.Borders;
import dev.multipaxos.ranges.client.Caller;
import dev.multipaxos.ranges.client.Groups;
import dev.multipaxos.ranges.proto.RangesProto.Answer;
import dev.multipaxos.ranges.proto.RangesProto.Border;
import dev.multipaxos.ranges.proto.RangesProto.Nothing;
import dev.multipaxos.ranges.proto.RangesProto.Request;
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

/** The clients of one simulated history, an operator who splits and merges, and what must be true in the end. */
public final class Scene {

    final World world;
    final Judge judge;
    final long boundMicros;

    /** Clients pause for up to so long between operations. */
    final long paceNanos;

    final Duration deadline;

    /** Stale views and caches may be so old. */
    final Duration age;

    /** Long values make a transfer take several pieces. */
    final int paddingBytes;

    private final List<Customer> customers = new ArrayList<>();
    private final List<CompletableFuture<Void>> runs = new ArrayList<>();
    private final List<CompletableFuture<Answer>> wishes = new ArrayList<>(); // for other borders
    private int elements;

    /**
     * Sets a scene without clients.
     *
     * @param boundMicros of all clocks; 0 if they have none
     */
    public Scene(World world, Judge judge, long boundMicros, long paceNanos, Duration deadline) {
        this.world = world;
        this.judge = judge;
        this.boundMicros = boundMicros;
        this.paceNanos = paceNanos;
        this.deadline = deadline;
        this.age = Duration.ofNanos(paceNanos << world.random().nextInt(4));
        this.paddingBytes = world.random().nextInt(200) == 0 ? 140_000 : 0;
    }

    int nextElement() {
        return ++elements;
    }

    /**
     * Starts a client. Some come late, and have heard no clock of a range by then.
     *
     * @param goesOn is asked before each operation
     * @return its process
     */
    public Mortal addClient(BooleanSupplier goesOn) {
        Customer customer = new Customer(this, customers.size() + 1);
        customers.add(customer);
        long lateNanos = world.random().nextInt(3) == 0 ? world.random().nextLong(16 * paceNanos) : 0;
        runs.add(customer.process.sleep(lateNanos).thenCompose(slept -> customer.run(goesOn)));
        return customer.process;
    }

    /** {@return what asks the directory to split at a key of the history, or to merge there} */
    public static Request border(int key, boolean splits) {
        Border border = Border.newBuilder().setKey(Values.key(key)).build();
        return (splits
                        ? Request.newBuilder().setSplit(border)
                        : Request.newBuilder().setMerge(border))
                .build();
    }

    /** Asks for a split at a random key, or for a merge if a range begins there, and does not wait. */
    public void changeBorder() {
        int key = world.random().nextInt(1, Values.KEYS);
        wishes.add(world.propose(GroupNames.DIRECTORY, border(key, true))
                .thenCompose(split -> split.getStatus() == Status.DONE
                        ? world.propose(GroupNames.DIRECTORY, border(key, false))
                        : completedFuture(split)));
    }

    public boolean haveClientsEnded() {
        judge.throwIfViolated();
        for (int client = 0; client < runs.size(); client++) {
            if (!runs.get(client).isDone() && !customers.get(client).process.isDead()) {
                return false;
            }
        }
        return wishes.stream().allMatch(CompletableFuture::isDone);
    }

    /** Waits until the hosts alone have finished all that was left, reads everything, and judges the history. */
    public void checkEnd(Duration within) {
        customers.forEach(customer -> customer.end(Transaction.Status.UNKNOWN));
        Caller caller = new Caller(new Mortal(world), null, deadline);
        long untilNanos = world.nanoTime() + within.toNanos();
        for (String open = open(caller); !open.isEmpty(); open = open(caller)) {
            if (world.nanoTime() > untilNanos) {
                throw new AssertionError("not at rest after " + within + ": " + open);
            }
            await(caller.groups().sleep(within.toNanos() / 20));
        }
        if (!await(new Customer(this, customers.size() + 1).readAll())) {
            judge.fail("the last transaction, which is alone, does not commit", null);
        }
        judge.check(age.toNanos());
    }

    /** {@return what is not at rest yet; empty if each key has one owner, and nothing is held, noted or on its way} */
    private String open(Caller caller) {
        Request.Builder transfers = Request.newBuilder().setTransfers(Nothing.getDefaultInstance());
        if (await(caller.read(GroupNames.DIRECTORY, Groups.Reach.LINEARIZABLE, transfers))
                        .getTransfersCount()
                > 0) {
            return "a transfer is under way";
        }
        Set<Integer> routed = new TreeSet<>();
        for (Borders.Described range : await(new Borders(caller).describe())) {
            Summary summary = range.summary();
            routed.add(range.route().getRange());
            if (summary == null
                    || !summary.getKeys().equals(range.route().getKeys())
                    || summary.getTransferring()
                    || summary.getHoldersCount() + summary.getDecisionsCount() > 0) {
                return "range " + range.route().getRange() + " holds, notes or lacks something";
            }
        }
        return routed.equals(world.ranges())
                ? ""
                : "of the groups " + world.ranges() + " only " + routed + " have keys";
    }

    private <T> T await(CompletableFuture<T> call) {
        world.await("a call ends after the faults", deadline.multipliedBy(4), call::isDone);
        judge.throwIfViolated();
        return call.join();
    }
}
