package dev.multipaxos.benchmarks;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.calls.Batcher;
import dev.multipaxos.runtime.clock.LogClock;
import dev.multipaxos.runtime.loop.RequestBudget;
import dev.multipaxos.wire.Command;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.Warmup;

/**
 * Measures the path from commands to a chosen batch. The batcher combines 64 commands of 128 bytes into one value. A
 * single-member group chooses and executes that value. The group's journal reports every write as durable immediately.
 */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Warmup(iterations = 3, time = 1)
@Measurement(iterations = 5, time = 1)
@Fork(2)
public class BatcherBenchmark {
    private static final int COMMANDS = 64;
    private static final int COMMAND_BYTES = 128;
    private static final int BATCH_BYTES = 64 << 10;

    private final RequestBudget requestBudget = new RequestBudget(COMMANDS, Long.MAX_VALUE);
    private final LogClock clock = new LogClock(
            System::currentTimeMillis, () -> System.nanoTime() / 1_000_000, () -> 0, () -> Long.MAX_VALUE, () -> {});
    private final Batcher batcher = new Batcher(BATCH_BYTES, requestBudget, clock, null, null);
    private final CoreGroup group = new CoreGroup(1);
    private final Bytes payload = Bytes.wrap(new byte[COMMAND_BYTES]);
    private long sequence;

    /**
     * Proposes one batch. The score is per command.
     *
     * @return the last slot that was executed
     */
    @Benchmark
    @OperationsPerInvocation(COMMANDS)
    public long batchOf64() {
        for (int i = 0; i < COMMANDS; i++) {
            sequence++;
            batcher.add(new Command(Command.Kind.APPLY, 1, sequence, sequence, payload), null);
        }
        batcher.propose(group.leader(), System.nanoTime());
        return group.settle();
    }
}
