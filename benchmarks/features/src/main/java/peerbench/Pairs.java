package peerbench;

import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Stream;

/** Times a feature and its reference in turn, and records each pair. */
record Pairs(Options options, Results results, Path folder) {
    private static final int SLICES = 30;
    private static final long SLICE_NANOS = 50_000_000;
    private static final long PERIOD_NANOS = 1_000_000_000;
    private static final int PERIODS_MAX = 60;

    interface Work {
        void run() throws Exception;
    }

    /** Does some work, and returns how many seconds count. */
    interface Timed {
        double seconds() throws Exception;
    }

    static Timed timed(Work work) {
        return () -> {
            long startNanos = System.nanoTime();
            work.run();
            return (System.nanoTime() - startNanos) / 1e9;
        };
    }

    /** Deletes the output of the previous round first, and lets the disk finish its work. */
    static Timed afterDeleting(Path output, Timed work) {
        return () -> {
            Cluster.delete(output);
            new ProcessBuilder("sync").start().waitFor();
            return work.seconds();
        };
    }

    int mib() {
        return options.count("mib", 1 << 20);
    }

    /** Measures work that takes long enough to run once per round. */
    void once(String feature, Timed own, Timed reference) throws Exception {
        record(feature, options.count("rounds", 100), own, reference);
    }

    /** Repeats short work until no JVM of the benchmark compiles any more, and then measures it in slices. */
    void warm(String feature, Work own, Work reference) throws Exception {
        for (int periods = 0; ; periods++) {
            Options.require(periods < PERIODS_MAX, feature + " is not warm after " + 2 * PERIODS_MAX + " s");
            double before = compilerSeconds();
            secondsEach(own, PERIOD_NANOS);
            secondsEach(reference, PERIOD_NANOS);
            if (100 * (compilerSeconds() - before) < Warmth.JIT_PERCENT_MAX * 2 * PERIOD_NANOS / 1e9) {
                break;
            }
        }
        record(feature, SLICES, () -> secondsEach(own, SLICE_NANOS), () -> secondsEach(reference, SLICE_NANOS));
    }

    private static double compilerSeconds() {
        return Warmth.compilerSeconds(Stream.concat(
                        Stream.of(ProcessHandle.current()),
                        ProcessHandle.current().children())
                .mapToLong(ProcessHandle::pid));
    }

    private static double secondsEach(Work work, long leastNanos) throws Exception {
        long startNanos = System.nanoTime();
        long runs = 0;
        do {
            work.run();
            runs++;
        } while (System.nanoTime() - startNanos < leastNanos);
        return (System.nanoTime() - startNanos) / 1e9 / runs;
    }

    private void record(String feature, int rounds, Timed own, Timed reference) throws Exception {
        for (int round = 1; round <= rounds; round++) {
            Map<String, String> row = new LinkedHashMap<>();
            row.put("feature", feature);
            row.put("round", Integer.toString(round));
            Results.put(row, "ownus", own.seconds() * 1e6);
            Results.put(row, "referenceus", reference.seconds() * 1e6);
            results.record(row, Path.of(options.text("results")));
        }
    }
}
