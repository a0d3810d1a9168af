package dev.multipaxos.ranges;

import dev.multipaxos.Consistency;
import dev.multipaxos.PaxosException;
import dev.multipaxos.ranges.client.BatchingGroups;
import dev.multipaxos.ranges.client.Caller;
import dev.multipaxos.ranges.client.Groups;
import dev.multipaxos.ranges.machine.RangeMachine;
import dev.multipaxos.ranges.proto.RangesProto.Interval;
import dev.multipaxos.ranges.proto.RangesProto.Request;
import dev.multipaxos.ranges.proto.RangesProto.Response;
import dev.multipaxos.ranges.wire.GroupNames;
import dev.multipaxos.ranges.wire.Messages;
import dev.multipaxos.transport.netty.HostClient;
import dev.multipaxos.util.OneLineLog;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** Implements {@link Groups} with real hosts. Time and random numbers come from this process. Thread-safe. */
final class HostGroups implements Groups, AutoCloseable {

    static final Duration DEADLINE = Duration.ofSeconds(10);

    private static final OneLineLog LOG = OneLineLog.of(HostGroups.class);

    private final HostClient hosts;
    private final ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(1, work -> {
        Thread thread = new Thread(work, "paxos-ranges-timer");
        thread.setDaemon(true);
        return thread;
    });
    private final Set<CompletableFuture<Void>> sleeping = ConcurrentHashMap.newKeySet();

    /** Seeded securely, so that processes that start at the same instant generate different transaction ids. */
    private final SplittableRandom random = new SplittableRandom(new SecureRandom().nextLong());

    HostGroups(HostClient hosts) {
        this.hosts = hosts;
    }

    /**
     * Creates a {@link Caller} that uses the given clock. A clock without an error bound is ignored, because it is no
     * better than the hosts' clock. A clock with an error bound is read periodically, so that its error bound stays
     * small.
     */
    Caller caller(IntervalClock clock, Duration deadline) {
        if (clock.isBounded()) {
            repeat(clock::now, Duration.ofSeconds(1));
        }
        return new Caller(
                new BatchingGroups(this, BatchingGroups.DIRECT_MAX),
                clock.isBounded() ? () -> reading(clock) : null,
                deadline);
    }

    static Interval reading(IntervalClock clock) {
        IntervalClock.Interval now = clock.now();
        return Interval.newBuilder()
                .setEarliest(RangeMachine.micros(now.earliest()))
                .setLatest(RangeMachine.micros(now.latest().plusNanos(999)))
                .setBounded(clock.isBounded())
                .build();
    }

    private HostClient.Group<Request, Response> group(int group) {
        return hosts.group(GroupNames.of(group), Messages.REQUESTS, Messages.RESPONSES);
    }

    @Override
    public CompletableFuture<Response> propose(int group, Request command) {
        return group(group).propose(command);
    }

    @Override
    public CompletableFuture<Response> read(int group, Reach reach, Request query) {
        return switch (reach) {
            case LINEARIZABLE -> group(group).read(Consistency.LINEARIZABLE, query);
            case LEADER -> group(group).read(Consistency.LOCAL, query);
            case NEAREST -> group(group).readNearest(query);
        };
    }

    @Override
    @SuppressWarnings("CollectionUndefinedEquality") // Futures are deliberately compared by identity.
    public CompletableFuture<Void> sleep(long nanos) {
        CompletableFuture<Void> slept = new CompletableFuture<>();
        sleeping.add(slept);
        try {
            var unused = timer.schedule(() -> slept.complete(null), nanos, TimeUnit.NANOSECONDS);
        } catch (RejectedExecutionException e) {
            slept.completeExceptionally(closed());
        }
        return slept.whenComplete((nothing, failure) -> sleeping.remove(slept));
    }

    /** Runs a task periodically until this object is closed. */
    void repeat(Runnable task, Duration pause) {
        Runnable guarded = () -> {
            try {
                task.run();
            } catch (RangesException.WrongClock e) {
                LOG.debug("the clock is unusable; calls that need the time will report this: {}", e.getMessage());
            } catch (RuntimeException | OutOfMemoryError e) {
                LOG.warn("a periodic task of the ranges failed and will be retried", e);
            }
        };
        var unused = timer.scheduleWithFixedDelay(guarded, 0, pause.toNanos(), TimeUnit.NANOSECONDS);
    }

    @Override
    public long nanoTime() {
        return System.nanoTime();
    }

    @Override
    public synchronized long random() {
        return random.nextLong();
    }

    void checkOpen() {
        if (timer.isShutdown()) {
            throw closed();
        }
    }

    private static PaxosException closed() {
        return new PaxosException.NodeStopped("this Ranges client is closed", null, false);
    }

    @Override
    public void close() {
        timer.shutdownNow();
        hosts.close();
        sleeping.forEach(slept -> slept.completeExceptionally(closed()));
    }
}
