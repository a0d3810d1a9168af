package dev.multipaxos.drills.ledger;

import dev.multipaxos.examples.kv.CommandFailed;
import dev.multipaxos.examples.kv.demo.DataDirectory;
import dev.multipaxos.live.RangesPage;
import dev.multipaxos.ranges.Ranges;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * Runs money transfers on several hosts and checks that the accounts stay correct. During the run, key ranges split
 * and processes are killed.
 */
@Command(
        name = "ledger",
        description = "Moves money between 1,000 accounts in the ranges of five hosts. One account is hot, so"
                + " that its range splits. Kills and restarts hosts and clients, and then verifies the accounts.",
        exitCodeListHeading = "Exit codes:%n",
        exitCodeList = {"0:All checks passed.", "1:A check failed; the data and logs are kept.", "2:Invalid arguments."
        },
        sortOptions = false)
@SuppressWarnings("NullAway.Init") // picocli sets the fields.
public final class Ledger implements Callable<Integer> {

    @Option(
            names = "--seconds",
            paramLabel = "N",
            defaultValue = "30",
            description = "The minimum time that the clients run (default: ${DEFAULT-VALUE}). They continue until"
                    + " a range has split and the killed processes have been restarted.")
    private int seconds;

    @Option(
            names = "--size",
            paramLabel = "SIZE",
            converter = Sizes.class,
            description = "Run three hosts with heaps of 512 MiB and ranges on disk instead. While transfers run, fill"
                    + " them with this much data (such as 4GiB), kill and restart all of them, and take a backup."
                    + " Then restore the backup onto one host and verify all data.")
    private long dataBytes;

    @Option(
            names = "--rate",
            paramLabel = "N",
            description = "The maximum number of transfers per second (default: 1000, or 100 with --size). Without"
                    + " --size, a range splits when its requests exceed a twentieth of this rate.")
    private @Nullable Integer rate;

    @Option(names = "--dir", paramLabel = "DIR", description = "Where the hosts keep their data (default: target).")
    private @Nullable Path dir;

    @Option(
            names = {"-h", "--help"},
            usageHelp = true,
            description = "Show this help and exit.")
    @SuppressWarnings("UnusedVariable") // picocli reads the option.
    private boolean help;

    @Spec
    private CommandSpec spec;

    private Ledger() {}

    @Override
    public Integer call() throws InterruptedException {
        if (seconds < 1) {
            throw new ParameterException(spec.commandLine(), "--seconds " + seconds + " must be at least 1");
        }
        Setup setup = setup();
        PrintWriter out = spec.commandLine().getOut();
        Path directory = makeDirectory();
        if (setup.isOnDisk()) {
            checkDiskSpace(directory);
        }
        Processes processes = new Processes(directory, setup, "host-");
        Processes restored = new Processes(directory, new Setup(1, setup.rate(), dataBytes), "restored-");
        Thread cleaner = new Thread(() -> clean(directory, processes, restored), "ledger-cleaner");
        Runtime.getRuntime().addShutdownHook(cleaner); // Clean up on Ctrl-C.
        List<String> wrong;
        try (processes;
                restored) {
            wrong = run(processes, restored, directory, out);
        } catch (LedgerFailure e) {
            wrong = List.of(String.valueOf(e.getMessage()));
        } finally {
            removeCleaner(cleaner);
        }
        if (wrong.isEmpty()) {
            clean(directory);
            out.println("OK");
            return 0;
        }
        wrong.forEach(what -> out.println("WRONG: " + what));
        out.println("FAILED: the data and logs are in " + directory);
        return 1;
    }

    private Setup setup() {
        if (rate != null && rate < 10) {
            throw new ParameterException(spec.commandLine(), "--rate " + rate + " must be at least 10");
        }
        if (dataBytes == 0) {
            return new Setup(5, rate == null ? 1_000 : rate, 0);
        }
        if (spec.commandLine().getParseResult().hasMatchedOption("--seconds")) {
            throw new ParameterException(
                    spec.commandLine(), "--seconds cannot be combined with --size, which determines the duration");
        }
        return new Setup(3, rate == null ? 100 : rate, dataBytes);
    }

    private void checkDiskSpace(Path directory) {
        long free = directory.toFile().getUsableSpace();
        long required = DiskScenario.requiredDiskBytes(dataBytes);
        if (free < required) {
            clean(directory);
            throw new ParameterException(
                    spec.commandLine(),
                    "--size " + Sizes.format(dataBytes) + " needs " + Sizes.format(required)
                            + " of free disk space, but " + directory.getParent() + " has " + Sizes.format(free)
                            + ": lower --size, or choose another disk with --dir");
        }
    }

    private Path makeDirectory() {
        try {
            return DataDirectory.make(dir, "ledger-");
        } catch (CommandFailed e) {
            throw new ParameterException(spec.commandLine(), e.getMessage(), e);
        }
    }

    private List<String> run(Processes processes, Processes restored, Path directory, PrintWriter out)
            throws InterruptedException {
        processes.startHosts();
        out.printf("Hosts on %s; their data is in %s%n", String.join(", ", processes.addresses()), directory);
        try (Ranges client = Ranges.connect(processes.addresses().toArray(String[]::new));
                RangesPage page = RangesPage.of(client, "0")) {
            out.println("Watch the ranges at " + page.address());
            Books books = new Books(client);
            LedgerMonitor ledgerMonitor = new LedgerMonitor(client, books, processes, out);
            ConditionPoller conditionPoller = new ConditionPoller(() -> {
                processes.check();
                ledgerMonitor.check();
            });
            try (ledgerMonitor) {
                conditionPoller.await("the accounts to be created", () -> {
                    books.open();
                    return true;
                });
                if (processes.setup().isOnDisk()) {
                    ledgerMonitor.start();
                    return new DiskScenario(processes, restored, client, ledgerMonitor, directory, out).run();
                }
                out.println("Each line shows the total balance, read from a view, and then the leader of"
                        + " each range in key order; [ ] marks the hot account's range, and * marks a"
                        + " range that is splitting");
                new LedgerScenario(processes, ledgerMonitor, conditionPoller, out).runFor(seconds);
            }
            ledgerMonitor.check();
            out.println("all " + ledgerMonitor.views() + " views showed the correct total");
            Audit audit = new Audit(client, conditionPoller, out);
            List<String> wrong = new ArrayList<>(audit.run(books, processes.tally()));
            wrong.addAll(audit.checkSplit());
            return wrong;
        }
    }

    /**
     * Removes the shutdown hook. After Ctrl-C, the hook is already running and kills the child processes. This method
     * then blocks until the JVM exits, so that the exit of those processes is not reported as a failure.
     */
    private static void removeCleaner(Thread cleaner) throws InterruptedException {
        try {
            Runtime.getRuntime().removeShutdownHook(cleaner);
        } catch (IllegalStateException exiting) {
            Thread.currentThread().join();
        }
    }

    private void clean(Path directory, Processes... clusters) {
        Stream.of(clusters).forEach(Processes::close);
        try {
            if (Files.exists(directory)) {
                DataDirectory.delete(directory);
            }
        } catch (IOException e) {
            spec.commandLine().getErr().println("ledger: " + directory + " cannot be deleted: " + e);
        }
    }

    /**
     * Creates the command line.
     *
     * @param out the stream for results
     * @param err the stream for errors
     * @return the command line
     */
    static CommandLine commandLine(PrintWriter out, PrintWriter err) {
        return new CommandLine(new Ledger()).setOut(out).setErr(err);
    }

    /**
     * Runs the command line and exits.
     *
     * @param args the command-line arguments
     */
    public static void main(String[] args) {
        PrintWriter out = new PrintWriter(System.out, true, StandardCharsets.UTF_8);
        PrintWriter err = new PrintWriter(System.err, true, StandardCharsets.UTF_8);
        System.exit(commandLine(out, err).execute(args));
    }
}
