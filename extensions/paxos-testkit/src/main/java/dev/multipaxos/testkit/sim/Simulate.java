package dev.multipaxos.testkit.sim;

import dev.multipaxos.util.Durations;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;
import picocli.CommandLine.TypeConversionException;

/** The command {@code bin/simulate}, which runs many seeds or replays a single seed. */
@Command(
        name = "simulate",
        description = "Simulates whole clusters in one thread, with a random schedule of faults for each seed.",
        sortOptions = false,
        usageHelpWidth = 110,
        exitCodeListHeading = "%nExit codes:%n",
        exitCodeList = {"0:all seeds passed", "1:a seed failed", "2:the command line is invalid"})
@SuppressWarnings("UnusedVariable") // picocli reads the options
public final class Simulate implements Callable<Integer> {

    private static final int CLEAN = 0;
    private static final int FAILED = 1;
    private static final int WRONG = 2;

    private static final int LINES_SHOWN = 50;
    private static final int ROWS_DRAWN = 90;
    private static final int STEPS_KEPT = 1_000;

    @Option(names = "--seeds", paramLabel = "N", description = "Run N seeds (1,000 unless --time is given).")
    private @Nullable Long seeds;

    @Option(names = "--time", paramLabel = "T", description = "Stop after T, such as 60s, 10m or 2h.")
    private @Nullable Duration time;

    @Option(names = "--first", paramLabel = "S", description = "Start at seed S (random by default).")
    private @Nullable Long first;

    @Option(names = "--threads", paramLabel = "N", description = "Run N seeds in parallel (${DEFAULT-VALUE}).")
    private int threads = 1;

    @Option(
            names = "--keep-going",
            description = "Continue after a failure, and end with the failures grouped by check. They are not shrunk.")
    private boolean keepsGoing;

    @Option(
            names = "--seed",
            paramLabel = "S",
            description = "Replay one seed. To reproduce a failure, also pass its --config and --events.")
    private @Nullable Long seed;

    @Option(
            names = "--events",
            paramLabel = "N",
            description = "Number of events per seed before the cluster is healed (${DEFAULT-VALUE})."
                    + " For hosts, the number of simulated milliseconds.")
    private long events = 20_000;

    @Option(
            names = "--config",
            paramLabel = "TEXT",
            description = {
                "Comma-separated settings that restrict a seed's choices: nodes=3..5; groups=1..6 (simulate hosts with this many groups);"
                        + " faults=LOSS+KILL (only these), faults=-PAUSE (all but this) or faults=none;"
                        + " force=LOSS (always enabled); without=LOSS (suppressed even if the seed"
                        + " chooses it); skip=2+5..9 (fault injections to skip); commands=100 (maximum"
                        + " number of client requests)."
            })
    private SimulationConfig config = SimulationConfig.DEFAULT;

    @Option(names = "--trace", description = "With --seed: print every step.")
    private boolean trace;

    @Option(
            names = "--diagram",
            paramLabel = "FILE",
            description = "With --seed: draw the last steps before the failure, or before the cluster is"
                    + " healed, as SVG.")
    private @Nullable Path diagram;

    @Option(names = "--out", paramLabel = "DIR", description = "Directory for failure reports (${DEFAULT-VALUE}).")
    private Path directory = Path.of("simulate-failures");

    @Option(
            names = {"-h", "--help"},
            usageHelp = true,
            description = "Show this help.")
    private boolean help;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    private final Function<Reproduction, Simulation> simulations;
    private final PrintStream out;

    private Simulate(Function<Reproduction, Simulation> simulations, PrintStream out) {
        this.simulations = simulations;
        this.out = out;
    }

    /**
     * Runs the command.
     *
     * @param arguments the command line, as described by {@code --help}
     */
    public static void main(String[] arguments) {
        PrintStream out = new PrintStream(new FileOutputStream(FileDescriptor.out), true, StandardCharsets.UTF_8);
        System.exit(run(arguments, out, System.err, Simulate::whole));
    }

    private static Simulation whole(Reproduction of) {
        return new Simulation(of.seed(), of.config());
    }

    static int run(String[] arguments, PrintStream out, PrintStream err) {
        return run(arguments, out, err, Simulate::whole);
    }

    static int run(
            String[] arguments, PrintStream out, PrintStream err, Function<Reproduction, Simulation> simulations) {
        return new CommandLine(new Simulate(simulations, out))
                .registerConverter(SimulationConfig.class, Simulate::config)
                .registerConverter(Duration.class, Simulate::duration)
                .setParameterExceptionHandler((e, rejected) -> {
                    err.println("simulate: " + e.getMessage());
                    e.getCommandLine().usage(err);
                    return WRONG;
                })
                .setOut(new PrintWriter(out, true, StandardCharsets.UTF_8))
                .setErr(new PrintWriter(err, true, StandardCharsets.UTF_8))
                .execute(arguments);
    }

    // ---- arguments ----

    private static SimulationConfig config(String text) {
        try {
            SimulationConfig config = SimulationConfig.parse(text);
            config.checkForced();
            return config;
        } catch (IllegalArgumentException e) {
            throw new TypeConversionException(e.getMessage());
        }
    }

    private static Duration duration(String text) {
        try {
            return Durations.parse(text);
        } catch (IllegalArgumentException e) {
            throw new TypeConversionException(e.getMessage() + ", not '" + text + "'");
        }
    }

    private void check() {
        mustBePositive("--seeds", seeds);
        mustBePositive("--events", events);
        mustBePositive("--threads", (long) threads);
        if (seed != null && (seeds != null || time != null || first != null || keepsGoing)) {
            throw wrong("--seed replays one seed and cannot be combined with --seeds, --first, --time or --keep-going");
        }
        if (seed == null && (trace || diagram != null)) {
            throw wrong("--trace and --diagram require --seed");
        }
    }

    private void mustBePositive(String option, @Nullable Long value) {
        if (value != null && value < 1) {
            throw wrong(option + " must be at least 1, not " + value);
        }
    }

    private ParameterException wrong(String what) {
        return new ParameterException(spec.commandLine(), what);
    }

    // ---- execution ----

    @Override
    public Integer call() throws InterruptedException, IOException {
        check();
        return seed == null ? explore() : replay(new Reproduction(seed, config, events));
    }

    private int explore() throws InterruptedException, IOException {
        long from = first == null ? new SplittableRandom().nextLong() >>> 16 : first;
        long most = seeds != null ? seeds : time != null ? Long.MAX_VALUE : 1_000;
        long nanos = time == null ? -1 : time.toNanos();
        Exploration exploration = new Exploration(simulations, from, most, nanos, config, events, out);
        List<Violation> found = exploration.run(threads, keepsGoing);
        if (exploration.coverage().count(HealthCheck.FROZEN_PHASES) > 0) {
            out.println("checks of health: " + exploration.coverage().describeHealthChecks());
        }
        if (!found.isEmpty()) {
            return keepsGoing ? listByCheck(found, exploration, from) : fail(found.get(0));
        }
        out.println(exploration.summary() + "; no violation; first seed " + from + "; trace hash "
                + HexFormat.of().toHexDigits(exploration.traceHashes()));
        List<String> missing = exploration.coverage().missing();
        if (!missing.isEmpty()) {
            out.println("never hit: " + String.join(" ", missing));
        }
        return CLEAN;
    }

    /** The totals come last, because {@code bin/nightly} shows the last line. */
    private int listByCheck(List<Violation> found, Exploration exploration, long from) {
        out.println("passed: " + exploration.summary());
        found.stream()
                .collect(Collectors.groupingBy(Violation::check, TreeMap::new, Collectors.toList()))
                .forEach((check, violations) -> {
                    out.println(check + ": " + violations.size() + " failed");
                    violations.forEach(
                            one -> out.println("  " + one.reproduction().command()));
                });
        out.printf(
                Locale.ROOT,
                "%,d of %,d seeds failed, %.1f per thousand; first seed %d%n",
                found.size(),
                exploration.seedsRun(),
                1_000.0 * found.size() / exploration.seedsRun(),
                from);
        return FAILED;
    }

    private int replay(Reproduction again) throws IOException {
        Simulation simulation = simulations.apply(again);
        // This trace omits the uneventful steps after healing.
        Trace beforeHealing = new Trace(simulation.cluster().observer().nodes(), STEPS_KEPT, step -> {});
        simulation.traced(step -> {
            if (trace) {
                out.println(Trace.line(step));
            }
            if (!simulation.cluster().isHealing()) {
                beforeHealing.add(step);
            }
        });
        out.println(again + " selected " + simulation.describe());
        try {
            Result result = simulation.run(events);
            draw(beforeHealing, again.toString(), null);
            out.println(result);
            return CLEAN;
        } catch (Violation e) {
            draw(e.scene().trace(), again.toString(), e);
            if (!trace) {
                List<String> lines = e.trace();
                lines.subList(Math.max(0, lines.size() - LINES_SHOWN), lines.size())
                        .forEach(out::println);
            }
            e.printStackTrace(out);
            return FAILED;
        }
    }

    private void draw(@Nullable Trace steps, String title, @Nullable Violation violation) throws IOException {
        if (diagram != null && steps != null) {
            Files.writeString(diagram, Diagram.draw(steps, title, violation, ROWS_DRAWN));
            out.println("diagram: " + diagram);
        }
    }

    /** Prints the violation, shrinks it and writes a report. */
    private int fail(Violation found) throws IOException {
        out.println(found.getMessage());
        out.println("replay: " + found.reproduction().command());
        Shrinker shrinker = new Shrinker(this::violation, found, line -> out.println("shrinking, " + line));
        Violation smallest = shrinker.shrink();
        out.println("shrunk, in " + shrinker.runs() + " runs: " + smallest.getMessage());
        out.println("replay: " + smallest.reproduction().command());
        Violation traced = violation(smallest.reproduction(), true);
        if (traced == null) {
            throw new IllegalStateException(
                    "the simulator itself failed: the violation is not reproducible: " + smallest);
        }
        out.println("written: " + new FailureReport(found, traced).write(directory));
        return FAILED;
    }

    private @Nullable Violation violation(Reproduction of) {
        return violation(of, false);
    }

    private @Nullable Violation violation(Reproduction of, boolean traced) {
        try {
            Simulation simulation = simulations.apply(of);
            (traced ? simulation.traced() : simulation).run(of.events());
            return null;
        } catch (Violation e) {
            return e;
        }
    }
}
