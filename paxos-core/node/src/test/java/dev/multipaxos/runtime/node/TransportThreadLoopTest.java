package dev.multipaxos.runtime.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.runtime.base.loop.Mailbox;
import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.spi.Transport;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests frames of clients that exceed the mailbox. The test's thread plays the transport's thread. */
@Timeout(60)
class TransportThreadLoopTest implements TransportThreadLoop.Loop, Transport.Host {
    private static final int FRAME_BYTES = 1 << 20;

    private final Mailbox<TransportThreadLoopTest> mailbox = new Mailbox<>(16 * FRAME_BYTES); // holds three frames
    private final BlockingQueue<Runnable> tasks = new LinkedBlockingQueue<>();
    private final List<Integer> handled = new ArrayList<>();
    private final FutureTask<Boolean> job =
            new FutureTask<>(new TransportThreadLoop(this, mailbox, this, TimeSource.SYSTEM)::step);
    private int turns;
    private boolean isStopping;

    @BeforeEach
    void start() throws InterruptedException {
        new Thread(job).start();
        while (turns == 0) {
            tasks.take().run();
        }
    }

    @AfterEach
    void stop() throws Exception {
        isStopping = true;
        mailbox.poke();
        runTasks();
        job.get();
    }

    private void runTasks() {
        for (Runnable task = tasks.poll(); task != null; task = tasks.poll()) {
            task.run();
        }
    }

    /** {@return how many of the frames were queued} */
    private long deliver(int frames) {
        return IntStream.range(0, frames)
                .filter(frame -> mailbox.addRequest(loop -> loop.handled.add(frame), FRAME_BYTES))
                .count();
    }

    @Test
    void one_read_may_deliver_more_frames_than_the_mailbox_holds() {
        assertThat(deliver(10)).isEqualTo(10);
        mailbox.wake();
        runTasks();

        assertThat(handled).containsExactly(0, 1, 2, 3, 4, 5, 6, 7, 8, 9);
        assertThat(mailbox.dropped()).isZero();
    }

    @Test
    void frames_that_fit_cause_no_turn() {
        assertThat(deliver(3)).isEqualTo(3);

        assertThat(turns).isOne();
    }

    @Test
    void another_thread_runs_no_turn() throws Exception {
        FutureTask<Long> other = new FutureTask<>(() -> deliver(10));
        new Thread(other).start();

        assertThat(other.get()).isEqualTo(3);
        assertThat(turns).isOne();
    }

    @Test
    void a_turn_runs_no_further_turn() {
        mailbox.add(loop -> assertThat(deliver(10)).isEqualTo(3));
        runTasks();
        mailbox.wake();
        runTasks();

        assertThat(handled).containsExactly(0, 1, 2);
    }

    // ---- the loop

    @Override
    public void turn() {
        turns++;
        mailbox.clearPoke();
        mailbox.drain().forEach(event -> event.deliverTo(this));
    }

    @Override
    public boolean step() {
        throw new AssertionError("only the transport's thread runs the loop");
    }

    @Override
    public long nextTickNanos() {
        return 0;
    }

    @Override
    public boolean isStopping() {
        return isStopping;
    }

    // ---- the transport's thread

    @Override
    public void execute(Runnable task) {
        tasks.add(task);
    }

    @Override
    public Runnable repeat(Runnable task, long everyNanos) {
        return () -> {};
    }

    @Override
    public boolean isOver() {
        return false;
    }
}
