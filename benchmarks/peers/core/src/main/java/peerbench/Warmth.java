package peerbench;

import static peerbench.MarkdownTable.format;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.LongStream;

/** The rule of all benchmarks: a measurement is warm if the JIT compilers used less than 5 % of its CPU time. */
final class Warmth {
    /** The key of the compilers' share in a row of results. */
    static final String JIT_PERCENT = "jitpercent";

    static final int JIT_PERCENT_MAX = 5;

    /** The setting that limits the wait for a warm measurement, in seconds. With 0, the first measurement counts. */
    static final String LIMIT = "warmlimit";

    static final int LIMIT_SECONDS = 600;

    private record Reading(long pid, String name, long nanos) {}

    /** The last reading of each compiler thread. A JVM stops idle ones, and their time must stay in the total. */
    private static final Map<Path, Reading> COMPILERS = new ConcurrentHashMap<>();

    private Warmth() {}

    /** Repeats a measurement until it is warm, and returns the row of that repetition. A null row ends the wait. */
    static Map<String, String> await(double limitSeconds, Callable<Map<String, String>> measurement) throws Exception {
        long began = System.nanoTime();
        while (true) {
            Map<String, String> row = measurement.call();
            double percent = row == null ? 0 : Double.parseDouble(row.get(JIT_PERCENT));
            if (percent < JIT_PERCENT_MAX || limitSeconds == 0) {
                return row;
            } else if (System.nanoTime() - began > limitSeconds * 1e9) {
                throw new IOException(format(
                        "not warm after %.0f s: the JIT compilers still use %.0f %% of the CPU time. Raise --%s, or set"
                                + " it to 0 to measure without waiting",
                        limitSeconds, percent, LIMIT));
            }
        }
    }

    /** Returns the CPU time that the JIT compilers of some processes have used so far. */
    static double compilerSeconds(LongStream pids) {
        return compilerSeconds(pids, "C");
    }

    /** Like {@link #compilerSeconds(LongStream)}, for the threads whose names have a prefix, such as {@code C2}. */
    static double compilerSeconds(LongStream pids, String prefix) {
        return pids.map(pid -> compilerNanos(pid, prefix)).sum() / 1e9;
    }

    private static long compilerNanos(long pid, String prefix) {
        for (Kernel.Task thread : Kernel.threads(pid)) {
            long nanos = thread.isJitCompiler() ? thread.readCpuNanos() : -1;
            if (nanos >= 0) {
                COMPILERS.put(thread.directory(), new Reading(pid, thread.name(), nanos));
            }
        }
        return COMPILERS.values().stream()
                .filter(reading -> reading.pid() == pid && reading.name().startsWith(prefix))
                .mapToLong(Reading::nanos)
                .sum();
    }
}
