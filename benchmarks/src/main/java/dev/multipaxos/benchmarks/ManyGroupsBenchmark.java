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
 * Measures the cost per slot when one thread drives many busy groups of three members. Consecutive slots go to
 * different groups.
 */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Warmup(iterations = 3, time = 2)
@Measurement(iterations = 5, time = 2)
@Fork(value = 2, jvmArgs = "-Xmx2g")
public class ManyGroupsBenchmark {
    private static final int MEMBERS = 3;

    /** The number of groups. */
    @Param({"1", "100", "1000", "10000"})
    public int groups;

    private final Value value = new Value.Batch(0, Bytes.wrap(new byte[128]));
    private CoreGroup[] all = new CoreGroup[0];
    private int next;

    /**
     * Bootstraps the groups. Each group has a small pipeline window and keeps few slots in memory, as is necessary when
     * many groups run together.
     */
    @Setup
    public void found() {
        Parameters small = new Parameters(64, 128, 5, 25, 1, 256 << 10, 32L << 20, 64L << 10);
        all = new CoreGroup[groups];
        for (int i = 0; i < groups; i++) {
            all[i] = new CoreGroup(MEMBERS, small);
        }
    }

    /**
     * Proposes one slot in the next group and runs until every member has executed it.
     *
     * @return the last slot executed in that group
     */
    @Benchmark
    public long oneAfterTheOther() {
        next = next + 1 == groups ? 0 : next + 1;
        return all[next].propose(value, 1);
    }
}
