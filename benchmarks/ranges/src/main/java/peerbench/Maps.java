package peerbench;

import static peerbench.Results.put;

import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import org.apache.ignite.transactions.TransactionConcurrency;

/** Defines the transactional maps that can be measured, and the benchmark steps for each map. */
public final class Maps implements Comparison {
    /** The heap options of every JVM node. */
    static final String[] HEAP = {"-Xms512m", "-Xmx2g"};

    /** The warm-up time of a step (one measurement) if the cluster has already been warmed up. */
    private static final double SETTLE_SECONDS = 2;

    private Maps() {}

    public static void main(String[] words) throws Exception {
        BankRunner.run(new Maps(), words);
    }

    @Override
    public String names() {
        return "paxos-ranges, paxos-ranges:ranges=2, paxos-ranges:disk=true, etcd, ignite, galera";
    }

    @Override
    public Bank bank(String system, Map<String, String> options, Path folder) {
        return switch (system) {
            case "paxos-ranges" -> {
                boolean isOnDisk = options.containsKey("disk") && Comparison.flag(options, "disk");
                yield new RangesBank(folder, ranges(options.remove("ranges")), isOnDisk);
            }
            case "etcd" -> new EtcdBank(folder);
            case "ignite" -> new IgniteBank(folder);
            case "galera" -> new GaleraBank(folder, Comparison.flag(options, "spread"));
            default -> null;
        };
    }

    private static int ranges(String option) {
        if (option != null && !option.matches("[12]")) {
            throw new IllegalArgumentException("ranges is 1 or 2, not " + option);
        }
        return option == null ? 1 : Integer.parseInt(option);
    }

    @Override
    public void measure(Visit visit) throws Exception {
        if (visit.bank instanceof RangesBank bank) {
            steps(visit, "");
            bank.isOneCommand = true;
            steps(visit, "+add");
            bank.isOneCommand = false;
            bank.checkRanges();
            if (!visit.plan.onlyTransfers()) {
                puts(visit, bank);
                views(visit, bank);
                if (bank.ranges == 1) {
                    visit.record(new Split(bank.client()).measure(visit));
                }
            }
        } else if (visit.bank instanceof IgniteBank bank) {
            // Either concurrency mode can be faster, depending on the machine and the number of clients, so both modes
            // are measured.
            bank.concurrency = TransactionConcurrency.OPTIMISTIC;
            steps(visit, "+optimistic");
            bank.concurrency = TransactionConcurrency.PESSIMISTIC;
            steps(visit, "+pessimistic");
        } else {
            steps(visit, "");
        }
    }

    static double settleSeconds(Visit visit) {
        return Math.min(visit.plan.warmUpSeconds(), SETTLE_SECONDS);
    }

    private static void steps(Visit visit, String suffix) throws Exception {
        for (BankPlan.Step step : visit.plan.steps()) {
            visit.warmUp(step);
            visit.record(visit.step(suffix, step, visit.plan.settleSeconds(), visit.plan.seconds()));
        }
    }

    /** Measures one client that writes single keys. Each write is a single command, not a transaction. */
    private static void puts(Visit visit, RangesBank bank) throws Exception {
        visit.record(Warmth.await(
                visit.plan.warmLimitSeconds(),
                () -> visit.row("+put", 1, puts(visit.transfers, bank, visit.plan.seconds() / 2))));
    }

    private static Transfers.Answers puts(Transfers transfers, RangesBank bank, double seconds) {
        Transfers.Answers answers = new Transfers.Answers();
        Usage before = transfers.usage();
        long end = System.nanoTime() + (long) (seconds * 1e9);
        do {
            long key = ThreadLocalRandom.current().nextLong(Visit.ACCOUNTS);
            long begin = System.nanoTime();
            bank.put(key);
            answers.paid.recordValue(System.nanoTime() - begin);
        } while (System.nanoTime() - end < 0);
        answers.usage = transfers.usage().since(before);
        return answers;
    }

    /**
     * Measures transfers with and without an {@link Auditor} that concurrently reads views (consistent snapshots of the
     * map). The first and fourth runs have no auditor, and the second and third runs have one. With this order, a
     * gradual drift in the transfer rate favours neither case.
     */
    private static void views(Visit visit, RangesBank bank) throws Exception {
        BankPlan.Step step = new BankPlan.Step(visit.plan.mostClients(), Workload.SPREAD);
        double seconds = visit.plan.seconds() / 2;
        double rampSeconds = settleSeconds(visit) / 4;
        try (Auditor auditor = new Auditor(bank)) {
            visit.warmUp(step);
        }
        for (boolean hasViews : List.of(false, true, true, false)) {
            if (!hasViews) {
                visit.record(visit.step("+noviews", step, rampSeconds, seconds));
                continue;
            }
            Auditor auditor = new Auditor(bank);
            Map<String, String> row;
            try (auditor) {
                row = visit.step("+views", step, rampSeconds, seconds);
            }
            put(row, "viewsps", auditor.viewsPerSecond());
            put(row, "viewp50us", auditor.nanos.getValueAtPercentile(50) / 1e3);
            visit.record(row);
        }
    }

    @Override
    public void print(List<Map<String, String>> rows, PrintStream out) {
        MapsTable.print(rows, out);
    }
}
