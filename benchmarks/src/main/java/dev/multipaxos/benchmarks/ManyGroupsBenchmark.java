package dev.multipaxos.benchmarks;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Parameters;
import dev.multipaxos.core.Value;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.Warmup;

/**
 * What a slot costs when one thread drives many groups of three members, each busy: the next slot is always in another
 * group.
 */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Warmup(iterations = 3, time = 2)
@Measurement(iterations = 5, time = 2)
@Fork(value = 2, jvmArgs = "-Xmx2g")
public class ManyGroupsBenchmark {
    private static final int MEMBERS = 3;

    /** How many groups there are. */
    @Param({"1", "100", "1000", "10000"})
    public int groups;

    private final Value value = new Value.Batch(0, Bytes.wrap(new byte[128]));
    private CoreGroup[] all = new CoreGroup[0];
    private int next;

    /** Founds them, with windows as small as those of many groups must be. */
    @Setup
    public void found() {
        Parameters small = new Parameters(64, 128, 5, 25, 1, 256 << 10, 32L << 20, 64L << 10);
        all = new CoreGroup[groups];
        for (int i = 0; i < groups; i++) {
            all[i] = new CoreGroup(MEMBERS, small);
        }
    }

    /**
     * One slot, from the proposal to its execution everywhere.
     *
     * @return the last slot executed in its group
     */
    @Benchmark
    public long oneAfterTheOther() {
        next = next + 1 == groups ? 0 : next + 1;
        return all[next].propose(value, 1);
    }
}
