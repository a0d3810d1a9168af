package dev.multipaxos.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.NodeListener;
import dev.multipaxos.runtime.base.loop.Job;
import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.runtime.base.monitoring.ListenerDispatcher;
import dev.multipaxos.runtime.base.monitoring.Meters;
import dev.multipaxos.runtime.calls.Callbacks;
import dev.multipaxos.runtime.node.NodeThreads;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests a node on a machine that cannot start another thread. The JVM then throws an {@link OutOfMemoryError}. */
@Timeout(value = 20, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class NoThreadLeftTest {

    private static final ThreadFactory NONE = work -> new Thread(work) {
        @Override
        public synchronized void start() {
            throw new OutOfMemoryError("unable to create native thread");
        }
    };

    private static final Job JOB = () -> false;

    @Test
    void callbacks_still_run_if_no_thread_can_be_started() throws InterruptedException {
        Callbacks callbacks = new Callbacks(JOB, JOB);
        callbacks.begin(NONE);
        CountDownLatch told = new CountDownLatch(2);
        callbacks.execute(told::countDown);
        callbacks.execute(told::countDown);
        assertThat(told.await(10, TimeUnit.SECONDS)).isTrue();
    }

    @Test
    void listener_events_do_not_fail_if_the_listener_thread_cannot_be_started() throws InterruptedException {
        CountDownLatch stopped = new CountDownLatch(1);
        ListenerDispatcher listenerDispatcher = new ListenerDispatcher(
                1,
                new NodeListener() {
                    @Override
                    public void stopped(Throwable cause) {
                        stopped.countDown();
                    }
                },
                new Meters(1, TimeSource.SYSTEM));
        listenerDispatcher.begin(NONE);
        listenerDispatcher.leaderChanged(2);
        listenerDispatcher.stopped(new IllegalStateException());
        assertThat(stopped.await(10, TimeUnit.SECONDS)).isTrue();
    }

    @Test
    @Tag("long")
    void shutdown_does_not_wait_forever_for_a_thread_that_never_started() throws InterruptedException {
        NodeThreads threads = new NodeThreads(1, null);
        threads.forCallbacks("callbacks").newThread(() -> {});
        Thread closing = new Thread(() -> threads.awaitEnd(Long.MAX_VALUE));
        closing.setDaemon(true);
        closing.start();
        closing.join(10_000);
        assertThat(closing.isAlive()).isFalse();
    }
}
