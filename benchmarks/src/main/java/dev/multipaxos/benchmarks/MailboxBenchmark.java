package dev.multipaxos.benchmarks;

import dev.multipaxos.runtime.loop.LoopEvent;
import dev.multipaxos.runtime.loop.Mailbox;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Group;
import org.openjdk.jmh.annotations.GroupThreads;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.Warmup;
import org.openjdk.jmh.infra.Blackhole;

/**
 * Measures the cost of passing an event to the event loop's mailbox (its input queue) while the producer and the
 * consumer run concurrently.
 */
@State(Scope.Group)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Warmup(iterations = 3, time = 1)
@Measurement(iterations = 5, time = 1)
@Fork(2)
public class MailboxBenchmark {
    private static final int LETTERS_MAX = 4_096;

    private final Mailbox<Object> mailbox = new Mailbox<>(1L << 20);
    private final LoopEvent<Object> letter = loop -> {};
    private volatile int waiting;

    /** Adds one event, as an application thread does. Waits while the loop is far behind, to model backpressure. */
    @Benchmark
    @Group("handOver")
    @GroupThreads(1)
    public void add() {
        while (waiting > LETTERS_MAX) {
            Thread.onSpinWait();
        }
        mailbox.add(letter);
    }

    /**
     * Drains all queued events, as one iteration of the event loop does.
     *
     * @param letters consumes the events
     */
    @Benchmark
    @Group("handOver")
    @GroupThreads(1)
    public void drain(Blackhole letters) {
        mailbox.clearPoke();
        var taken = mailbox.drain();
        taken.forEach(letters::consume);
        waiting = taken.size();
    }
}
