package dev.multipaxos.drills.soak;

import dev.multipaxos.Members;
import dev.multipaxos.MembershipChange;
import dev.multipaxos.PaxosException;
import dev.multipaxos.examples.kv.CommandFailed;
import dev.multipaxos.examples.kv.Kv;
import dev.multipaxos.examples.kv.KvAnswer;
import dev.multipaxos.examples.kv.KvCodec;
import dev.multipaxos.examples.kv.KvCommand;
import dev.multipaxos.examples.kv.SoakPlaceholder;
import dev.multipaxos.examples.kv.demo.Appends;
import dev.multipaxos.examples.kv.demo.DataDirectory;
import dev.multipaxos.examples.kv.demo.Ledger;
import dev.multipaxos.examples.kv.demo.Load;
import dev.multipaxos.examples.kv.demo.Meter;
import dev.multipaxos.examples.kv.demo.Survey;
import dev.multipaxos.examples.kv.demo.Verification;
import dev.multipaxos.transport.netty.PaxosClient;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * Repeatedly changes the membership under load while servers are killed, frozen and partitioned. The results that the
 * clients observed are checked for correctness.
 */
@Command(name = "soak", description = SoakPlaceholder.DESCRIPTION, sortOptions = false)
@SuppressWarnings("NullAway.Init") // picocli sets the fields.
public final class Soak implements Callable<Integer> {
    private static final int FOUNDERS = 3;
    private static final int SERVERS = 6;
    private static final int PHASES = 4;
    private static final int WRITES_MAX = 10_000_000;
    private static final int LOAD_CLIENTS = 2;
    private static final int LOAD_OUTSTANDING = 8;
    private static final Duration WRITE_DEADLINE = Duration.ofSeconds(20);
    private static final Duration CHANGE_DEADLINE = Duration.ofSeconds(60);
    private static final long TIMEOUT_NANOS = TimeUnit.MINUTES.toNanos(5);
    private static final long STEP_MILLIS = 20;

    @Option(
            names = "--seconds",
            defaultValue = "300",
            description = "The minimum duration (default: ${DEFAULT-VALUE}).")
    private int seconds;

    @Option(
            names = "--seed",
            paramLabel = "N",
            description = "Determines the faults and their targets, but not their exact timing (default: a new"
                    + " seed for each run).")
    private @Nullable Long seed;

    @Option(names = "--dir", paramLabel = "DIR", description = "Where the servers keep their data (default: target).")
    private @Nullable Path dir;

    @Spec
    private CommandSpec spec;

    private final long begunNanos = System.nanoTime();
    private final Set<Integer> members = new TreeSet<>();
    /** The servers that have been started but are not members yet. */
    private final Set<Integer> joining = new TreeSet<>();
    /**
     * The servers that are being removed. Such a server may learn of its removal and exit before this process learns
     * that the removal is complete.
     */
    private final Set<Integer> leaving = new TreeSet<>();

    private PrintWriter out;
    private Random random;
    private SoakCluster cluster;
    private Survey survey;
    private SoakFaults soakFaults;
    private Registers registers;
    private PaxosClient<KvCommand, KvAnswer> operator;

    /** {@return the command line of {@code kv}, with this class as its command {@code soak}} */
    static CommandLine commandLine(PrintWriter out, PrintWriter err) {
        CommandLine kv = Kv.commandLine(out, err);
        kv.getCommandSpec().removeSubcommand("soak");
        return kv.addSubcommand(new CommandLine(new Soak()).setOut(out).setErr(err));
    }

    /**
     * Runs the command line and exits.
     *
     * @param args {@code soak} and its options
     */
    public static void main(String[] args) {
        PrintWriter out = new PrintWriter(System.out, true, StandardCharsets.UTF_8);
        PrintWriter err = new PrintWriter(System.err, true, StandardCharsets.UTF_8);
        System.exit(commandLine(out, err).execute(args));
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (seconds < 1 || seconds > 86_400) {
            throw new CommandFailed(Kv.USAGE, "--seconds " + seconds + " must be 1 to 86400");
        }
        out = spec.commandLine().getOut();
        long drawn = seed != null ? seed : System.nanoTime();
        random = new Random(drawn);
        Path directory = DataDirectory.make(dir, "kv-soak-");
        out.println("Seed " + drawn + "; the data of the servers is in " + directory);
        SoakCluster servers = new SoakCluster(directory, FOUNDERS, SERVERS);
        cluster = servers;
        Thread cleaner = new Thread(servers::close, "kv-soak-cleaner"); // Also runs on Ctrl-C.
        Runtime.getRuntime().addShutdownHook(cleaner);
        List<String> problems;
        try (servers) {
            problems = run();
        }
        if (problems.isEmpty()) {
            DataDirectory.delete(directory);
            return Kv.OK;
        }
        problems.forEach(problem -> out.println("  - " + problem));
        out.println("FAILED; the data and the logs of the servers are kept in " + directory);
        return Kv.FAILED;
    }

    private List<String> run() throws InterruptedException {
        cluster.startInitialMembers();
        for (int id = 1; id <= FOUNDERS; id++) {
            members.add(id);
        }
        List<String> addresses = List.copyOf(cluster.addresses().values());
        Appends workload = new Appends(WRITES_MAX);
        Ledger ledger = new Ledger(workload.size());
        try (Survey asking = new Survey(cluster.addresses(), cluster::isRunning);
                PaxosClient<KvCommand, KvAnswer> asked = PaxosClient.builder(KvCodec.commands(), KvCodec.answers())
                        .servers(addresses.toArray(String[]::new))
                        .start()) {
            survey = asking;
            operator = asked;
            await("the servers elected a leader", () -> survey.leader().isPresent());
            soakFaults = new SoakFaults(cluster, survey, random);
            try (Registers reading = new Registers(addresses, random);
                    Load load = new Load(
                            addresses, workload, ledger, new Meter(), LOAD_CLIENTS, LOAD_OUTSTANDING, WRITE_DEADLINE)) {
                registers = reading;
                changeAllTheTime();
                soakFaults.endAll();
                load.stop();
                registers.finish();
                await("the last writes completed", load::isDone);
                workload = new Appends(load.begun());
            }
            return report(workload, ledger);
        }
    }

    // ---- the scenario ----

    private void changeAllTheTime() throws InterruptedException {
        printEvent("The members are " + joinIds(members));
        runUntilPhase(1);
        add(4, 5);
        runUntilPhase(2);
        removeTwo();
        runUntilPhase(3);
        add(6);
        runUntilPhase(PHASES);
    }

    /**
     * Injects faults until the given number of phases has elapsed. The duration of the run is divided into {@link
     * #PHASES} equal phases.
     */
    private void runUntilPhase(int phases) throws InterruptedException {
        long end = begunNanos + TimeUnit.SECONDS.toNanos(seconds) * phases / PHASES;
        while (System.nanoTime() - end < 0) {
            step();
        }
    }

    /** Advances the faults and the register checks by one step, and verifies that no member has exited unexpectedly. */
    private void step() throws InterruptedException {
        soakFaults.step(members);
        registers.step();
        for (int id : joining) {
            // Restart the joining server if it has exited, which can happen when no server in its --join list responds.
            cluster.server(id).start();
        }
        for (int id : members) {
            if (!cluster.isRunning(id) && !soakFaults.hasKilled(id) && !leaving.contains(id)) {
                throw new CommandFailed(Kv.FAILED, "server " + id + " exited unexpectedly; see its log");
            }
        }
        Thread.sleep(STEP_MILLIS);
    }

    private void stepUntil(String what, BooleanSupplier condition) throws InterruptedException {
        long begun = System.nanoTime();
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - begun > TIMEOUT_NANOS) {
                throw new CommandFailed(
                        Kv.FAILED, "timed out after five minutes, before " + what + "; see the servers' logs");
            }
            step();
        }
    }

    private void add(Integer... added) throws InterruptedException {
        for (int id : added) {
            cluster.join(id, members);
            joining.add(id);
        }
        change(Set.of(), Set.of(added));
        joining.clear();
    }

    /**
     * Removes two members. The first member is partitioned from the others, so it does not learn of its removal until
     * the partition ends. The second member is the leader, if a leader is known.
     */
    private void removeTwo() throws InterruptedException {
        List<Integer> all = new ArrayList<>(members);
        Collections.shuffle(all, random);
        int away = all.get(0);
        int other =
                survey.leader().stream().filter(id -> id != away).findFirst().orElse(all.get(1));
        soakFaults.cutOff(away);
        printEvent("Server " + away + " is cut off until it has been removed");
        leaving.addAll(List.of(away, other));
        change(leaving, Set.of());
        for (int id : List.of(away, other)) {
            soakFaults.clearFault(id);
            for (int life = 1; life <= 2; life++) {
                cluster.server(id).start(); // Restart it, as a service manager would.
                stepUntil("server " + id + " learned that it was removed", () -> !cluster.isRunning(id));
            }
            if (!cluster.server(id).output().contains("was removed")) {
                throw new CommandFailed(
                        Kv.FAILED, "server " + id + " stopped without reporting its removal; see its log");
            }
            printEvent("Server " + id + ", which was removed, stopped by itself, and stopped again when it was"
                    + " restarted");
        }
    }

    /**
     * Requests a membership change, and retries the request after each failure or timeout until the change is complete.
     */
    private void change(Set<Integer> removed, Set<Integer> added) throws InterruptedException {
        long begun = System.nanoTime();
        Set<Integer> wanted = new TreeSet<>(members);
        wanted.removeAll(removed);
        wanted.addAll(added);
        Members asked = operator.members().withDeadline(CHANGE_DEADLINE);
        while (!members.equals(wanted)) {
            MembershipChange change = asked.change(removed, added);
            stepUntil(
                    "the members became " + joinIds(wanted),
                    () -> change.future().isDone());
            try {
                Set<Integer> now = change.future().join();
                members.clear();
                members.addAll(now);
            } catch (CompletionException e) {
                if (!(e.getCause() instanceof PaxosException told)) {
                    throw e;
                }
                printEvent("Retrying the change: " + told.getMessage());
                asked = told.mayHaveBeenApplied() ? asked.withId(change.id()) : asked.withId(0);
            }
        }
        printEvent(String.format(
                Locale.ROOT,
                "The members are %s; that took %.1f s",
                joinIds(members),
                (System.nanoTime() - begun) / 1e9));
    }

    // ---- the results ----

    private List<String> report(Appends workload, Ledger ledger) throws InterruptedException {
        List<String> problems = new ArrayList<>(registers.problems());
        await("all members reached the same revision", () -> {
            List<KvAnswer.ServerStatus> statuses = survey.statuses();
            return statuses.size() == members.size()
                    && statuses.stream()
                                    .mapToLong(KvAnswer.ServerStatus::revision)
                                    .distinct()
                                    .count()
                            == 1;
        });
        Set<Long> hashes = new TreeSet<>();
        for (int id : members) {
            Survey.Content content = content(id);
            hashes.add(content.status().contentHash());
            content.items().keySet().removeIf(key -> key.startsWith(Registers.PREFIX));
            Verification.of(workload, ledger, content.items())
                    .problems()
                    .forEach(problem -> problems.add("server " + id + ": " + problem));
            cluster.server(id)
                    .output()
                    .lines()
                    .filter(line -> line.contains(" ERROR "))
                    .forEach(line -> problems.add("server " + id + " logged: " + line));
        }
        if (hashes.size() > 1) {
            problems.add("the members hold different contents");
        }
        out.printf(
                Locale.ROOT,
                "%nFaults: %s%nWrites: %,d acknowledged, %,d of unknown outcome%nRegisters: %s%n",
                soakFaults,
                ledger.acknowledged(),
                ledger.unknown(),
                registers);
        if (problems.isEmpty()) {
            out.printf(
                    Locale.ROOT,
                    "Passed after %d s: no acknowledged write was lost, no write was applied twice, and the"
                            + " history is linearizable%n",
                    TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - begunNanos));
        }
        return problems;
    }

    private Survey.Content content(int id) throws InterruptedException {
        List<Survey.Content> found = new ArrayList<>();
        await("server " + id + " returned its content", () -> {
            survey.content(id).ifPresent(found::add);
            return !found.isEmpty();
        });
        return found.get(0);
    }

    private static void await(String what, BooleanSupplier condition) throws InterruptedException {
        long begun = System.nanoTime();
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - begun > TIMEOUT_NANOS) {
                throw new CommandFailed(
                        Kv.FAILED, "timed out after five minutes, before " + what + "; see the servers' logs");
            }
            Thread.sleep(STEP_MILLIS);
        }
    }

    private void printEvent(String text) {
        out.printf(Locale.ROOT, "%4d s  %s%n", TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - begunNanos), text);
    }

    private static String joinIds(Set<Integer> servers) {
        return servers.stream().map(String::valueOf).collect(Collectors.joining(", "));
    }
}
