package dev.multipaxos.transport.netty;

import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelPromise;
import io.netty.channel.DefaultChannelPromise;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.AbstractEventExecutor;
import io.netty.util.concurrent.DefaultPromise;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Promise;
import io.netty.util.concurrent.ScheduledFuture;
import java.time.Duration;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.concurrent.Delayed;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/** An event loop that runs on the test's thread, with a clock that advances only while the test runs the loop. */
// The exception of a failed task propagates to the test. The class is public only for tests in other packages.
@SuppressWarnings({"FutureReturnValueIgnored", "exports", "missing-explicit-ctor"})
public final class ManualLoop extends AbstractEventExecutor implements EventLoop {

    /** The clock overflows after a minute, as {@link System#nanoTime} may. */
    private static final long ORIGIN_NANOS = Long.MAX_VALUE - TimeUnit.MINUTES.toNanos(1);

    private final PriorityQueue<Task> tasks = new PriorityQueue<>(
            Comparator.<Task>comparingLong(task -> task.dueNanos).thenComparingLong(task -> task.order));
    private final Promise<Void> terminated = new DefaultPromise<>(this);
    private long elapsedNanos;
    private long scheduled;

    public long nanoTime() {
        return ORIGIN_NANOS + elapsedNanos;
    }

    public Duration elapsed() {
        return Duration.ofNanos(elapsedNanos);
    }

    /** {@return the number of tasks and timers that are scheduled and not cancelled} */
    public long pendingTasks() {
        return tasks.stream().filter(task -> !task.isCancelled()).count();
    }

    /** Advances the clock without running any task, like a pause of the process. */
    public void pauseFor(Duration time) {
        elapsedNanos += time.toNanos();
    }

    public void runFor(Duration time) {
        run(() -> false, time);
    }

    /**
     * Runs the loop until the condition holds and returns the elapsed time. Fails if the condition does not hold within
     * the limit.
     */
    public Duration runUntil(BooleanSupplier condition, Duration limit) {
        Duration start = elapsed();
        if (!run(condition, limit)) {
            throw new AssertionError("the condition did not hold within " + limit + " after " + start);
        }
        return elapsed().minus(start);
    }

    private boolean run(BooleanSupplier condition, Duration limit) {
        long endNanos = elapsedNanos + limit.toNanos();
        while (!condition.getAsBoolean()) {
            if (tasks.isEmpty() || tasks.element().dueNanos > endNanos) {
                elapsedNanos = endNanos;
                return false;
            }
            Task task = tasks.remove();
            elapsedNanos = Math.max(elapsedNanos, task.dueNanos);
            task.run();
        }
        return true;
    }

    @Override
    public void execute(Runnable work) {
        schedule(work, 0, TimeUnit.NANOSECONDS);
    }

    @Override
    public ScheduledFuture<?> schedule(Runnable work, long delay, TimeUnit unit) {
        return scheduleWithFixedDelay(work, delay, 0, unit);
    }

    @Override
    public ScheduledFuture<?> scheduleAtFixedRate(Runnable work, long delay, long period, TimeUnit unit) {
        return scheduleWithFixedDelay(work, delay, period, unit);
    }

    @Override
    public ScheduledFuture<?> scheduleWithFixedDelay(Runnable work, long delay, long period, TimeUnit unit) {
        if (delay < 0) {
            throw new AssertionError("a task was scheduled with the negative delay " + delay + " " + unit);
        }
        Task task = new Task(work, unit.toNanos(period));
        task.enqueue(unit.toNanos(delay));
        return task;
    }

    @Override
    public ChannelFuture register(Channel channel) {
        return register(new DefaultChannelPromise(channel, this));
    }

    @Override
    public ChannelFuture register(ChannelPromise promise) {
        promise.channel().unsafe().register(this, promise);
        return promise;
    }

    @Override
    @Deprecated
    public ChannelFuture register(Channel channel, ChannelPromise promise) {
        channel.unsafe().register(this, promise);
        return promise;
    }

    @Override
    public EventLoop next() {
        return this;
    }

    @Override
    public EventLoopGroup parent() {
        return this;
    }

    @Override
    public boolean inEventLoop(Thread thread) {
        return true;
    }

    @Override
    public Future<?> shutdownGracefully(long quietPeriod, long timeout, TimeUnit unit) {
        tasks.clear();
        terminated.trySuccess(null);
        return terminated;
    }

    @Override
    @Deprecated
    @SuppressWarnings("InlineMeSuggester") // Netty requires this method.
    public void shutdown() {
        shutdownGracefully();
    }

    @Override
    public Future<?> terminationFuture() {
        return terminated;
    }

    @Override
    public boolean isShuttingDown() {
        return isTerminated();
    }

    @Override
    public boolean isShutdown() {
        return isTerminated();
    }

    @Override
    public boolean isTerminated() {
        return terminated.isDone();
    }

    @Override
    public boolean awaitTermination(long timeout, TimeUnit unit) {
        return isTerminated();
    }

    private final class Task extends DefaultPromise<Void> implements ScheduledFuture<Void> {
        private final Runnable work;
        private final long periodNanos;
        private long dueNanos;
        private long order;

        Task(Runnable work, long periodNanos) {
            super(ManualLoop.this);
            this.work = work;
            this.periodNanos = periodNanos;
        }

        void enqueue(long delayNanos) {
            dueNanos = Math.addExact(elapsedNanos, delayNanos);
            order = scheduled++;
            tasks.add(this);
        }

        void run() {
            if (isCancelled()) {
                return;
            } else if (periodNanos == 0) {
                trySuccess(null);
            } else {
                enqueue(periodNanos);
            }
            work.run();
        }

        @Override
        public long getDelay(TimeUnit unit) {
            return unit.convert(dueNanos - elapsedNanos, TimeUnit.NANOSECONDS);
        }

        @Override
        public int compareTo(Delayed other) {
            return Long.compare(getDelay(TimeUnit.NANOSECONDS), other.getDelay(TimeUnit.NANOSECONDS));
        }
    }
}
