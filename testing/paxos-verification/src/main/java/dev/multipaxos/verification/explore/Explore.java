package dev.multipaxos.verification.explore;

import java.io.PrintWriter;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Help.Visibility;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** The command {@code bin/explore}. */
@Command(
        name = "explore",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        showDefaultValues = true,
        description = "Checks every state that a small cluster can reach under message loss, duplication, delay"
                + " and reordering, and under any sequence of campaigns and crashes.",
        exitCodeListHeading = "%nExit codes:%n",
        exitCodeList = {
            "0:all states were explored without a violation",
            "1:an invariant was violated; the shortest trace is printed",
            "2:the command line is invalid",
            "3:a limit was reached before all states were explored"
        })
@SuppressWarnings({"UnusedVariable", "FieldMayBeFinal", "NullAway.Init"}) // picocli sets the options
public final class Explore implements Callable<Integer> {

    @Spec
    private CommandSpec spec;

    @Option(names = "--acceptors", paramLabel = "N", description = "number of members, all of them voters")
    private int acceptors = 3;

    @Option(names = "--proposers", paramLabel = "N", description = "number of members that may campaign")
    private int proposers = 2;

    @Option(names = "--ballots", paramLabel = "N", description = "maximum number of campaigns across all nodes")
    private int ballots = 3;

    @Option(names = "--slots", paramLabel = "N", description = "number of slots in which values are proposed")
    private int slots = 2;

    @Option(names = "--alpha", paramLabel = "N", description = "maximum number of slots in flight")
    private int alpha = 2;

    @Option(names = "--crashes", paramLabel = "N", description = "maximum number of crashes across all nodes")
    private int crashes = 1;

    @Option(
            names = "--members",
            split = ",",
            paramLabel = "ID",
            showDefaultValue = Visibility.NEVER,
            description = "initial voters for a membership change; all acceptors by default")
    private List<Integer> members = List.of();

    @Option(
            names = "--change-to",
            split = ",",
            paramLabel = "ID",
            showDefaultValue = Visibility.NEVER,
            description = "voters after a membership change, which a leader may propose at any time")
    private List<Integer> changeTo = List.of();

    @Option(names = "--slow-disk", description = "records become durable some time after they are appended")
    private boolean slowDisk;

    @Option(names = "--full", description = "compare states in full, without any reduction")
    private boolean full;

    @Option(
            names = "--states",
            paramLabel = "N",
            showDefaultValue = Visibility.NEVER,
            description = "stop after N states")
    private long statesMax = Long.MAX_VALUE;

    @Option(
            names = "--seconds",
            paramLabel = "N",
            showDefaultValue = Visibility.NEVER,
            description = "stop after N seconds")
    private long secondsMax = Long.MAX_VALUE;

    /**
     * Runs the command.
     *
     * @param arguments the command-line arguments; see {@code --help}
     */
    public static void main(String[] arguments) {
        System.exit(commandLine().execute(arguments));
    }

    static CommandLine commandLine() {
        return new CommandLine(new Explore()).setParameterExceptionHandler((wrong, arguments) -> {
            wrong.getCommandLine().getErr().println("explore: " + wrong.getMessage());
            return ExitCode.USAGE;
        });
    }

    /** Use {@link #main} instead. */
    private Explore() {}

    @Override
    public Integer call() {
        PrintWriter out = spec.commandLine().getOut();
        Bounds bounds = bounds();
        out.println(bounds);
        out.flush();
        long nanosMax = secondsMax > Long.MAX_VALUE / 1_000_000_000L ? Long.MAX_VALUE : secondsMax * 1_000_000_000L;
        Result result = new Explorer(bounds, ModelFault.NONE).run(statesMax, nanosMax, progress -> {
            out.println(progress);
            out.flush();
        });
        result.trace().forEach(out::println);
        if (result.violation() != null) {
            out.println(result.violation());
        }
        out.println(result);
        out.flush();
        return result.violation() != null ? 1 : result.finished() ? 0 : 3;
    }

    private Bounds.@Nullable Change change() {
        if (changeTo.isEmpty()) {
            return null;
        }
        List<Integer> all = IntStream.rangeClosed(1, acceptors).boxed().toList();
        return new Bounds.Change(members.isEmpty() ? all : members, changeTo);
    }

    private Bounds bounds() {
        try {
            return new Bounds(acceptors, proposers, ballots, slots, alpha, crashes, slowDisk, !full, change());
        } catch (IllegalArgumentException e) {
            throw new ParameterException(spec.commandLine(), e.getMessage(), e);
        }
    }
}
