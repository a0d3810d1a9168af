package dev.multipaxos.benchmarks;

import java.io.IOException;
import org.openjdk.jmh.profile.GCProfiler;
import org.openjdk.jmh.runner.Runner;
import org.openjdk.jmh.runner.RunnerException;
import org.openjdk.jmh.runner.options.CommandLineOptionException;
import org.openjdk.jmh.runner.options.CommandLineOptions;
import org.openjdk.jmh.runner.options.OptionsBuilder;

/** Runs the benchmarks with JMH's command-line options. The GC profiler is always enabled, to measure allocation. */
public final class Benchmarks {

    private Benchmarks() {}

    /**
     * Runs the selected benchmarks.
     *
     * @param args JMH's arguments, for example {@code -f 1 CoreBenchmark}
     * @throws CommandLineOptionException if the arguments are invalid
     * @throws IOException if the help cannot be printed
     * @throws RunnerException if a benchmark fails
     */
    public static void main(String[] args) throws CommandLineOptionException, IOException, RunnerException {
        CommandLineOptions options = new CommandLineOptions(args);
        if (options.shouldHelp()) {
            options.showHelp();
            return;
        }
        new Runner(new OptionsBuilder()
                        .parent(options)
                        .addProfiler(GCProfiler.class)
                        .build())
                .run();
    }
}
