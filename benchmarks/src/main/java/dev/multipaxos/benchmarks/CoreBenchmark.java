package dev.multipaxos.benchmarks;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Value;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.Warmup;

/**
 * Measures the cost of the protocol alone, as the time and the allocated bytes ({@code gc.alloc.rate.norm}) per slot.
 * Both figures are summed over all members of the group. No disk, network, codec or threads are involved.
 */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Warmup(iterations = 3, time = 2)
@Measurement(iterations = 5, time = 2)
@Fork(2)
public class CoreBenchmark {

    private static final int PIPELINED = 64;

    /** The number of members in the group. */
    @Param({"1", "3"})
    public int members;

    private final Value value = new Value.Batch(0, Bytes.wrap(new byte[128]));
    private CoreGroup group = new CoreGroup(1);

    /** Bootstraps a new group. */
    @Setup(Level.Iteration)
    public void found() {
        group = new CoreGroup(members);
    }

    /**
     * Proposes one slot and runs until every member has executed it.
     *
     * @return the last slot executed
     */
    @Benchmark
    public long oneAtATime() {
        return group.propose(value, 1);
    }

    /**
     * Proposes 64 slots in one turn (one iteration of the event loop).
     *
     * @return the last slot executed
     */
    @Benchmark
    @OperationsPerInvocation(PIPELINED)
    public long pipelined() {
        return group.propose(value, PIPELINED);
    }
}
