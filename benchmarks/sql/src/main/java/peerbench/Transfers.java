package peerbench;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletionService;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.stream.LongStream;
import org.HdrHistogram.Histogram;
import peerbench.Bank.Outcome;

/** Runs transfers between a bank's accounts from many concurrent clients, and tracks the expected balances. */
final class Transfers {
    private static final int HOT_ACCOUNT = 0;
    private static final long LARGEST_AMOUNT = 100;
    private static final long LAST_ANSWER_SECONDS = 60;

    private enum Phase {
        WARM_UP,
        MEASURED,
        OVER
    }

    private final Bank bank;
    private final AtomicLongArray due; // The expected balances, computed from the acknowledged transfers.
    private List<ProcessHandle> servers = List.of();
    private volatile Phase phase;

    Transfers(Bank bank, int accounts, long balance) {
        this.bank = bank;
        this.due = new AtomicLongArray(
                LongStream.generate(() -> balance).limit(accounts).toArray());
    }

    /** Opens a bank, and notes the processes that it starts, so that those of other banks are not measured. */
    static Transfers open(Bank bank, int clients) throws Exception {
        List<ProcessHandle> others = ProcessHandle.current().children().toList();
        bank.open(Visit.ACCOUNTS, Visit.BALANCE, clients);
        Transfers transfers = new Transfers(bank, Visit.ACCOUNTS, Visit.BALANCE);
        transfers.servers = ProcessHandle.current()
                .children()
                .filter(child -> !others.contains(child))
                .toList();
        return transfers;
    }

    private Usage usage() {
        return Usage.now(servers.stream());
    }

    /** The responses during the measured period. Latencies are in nanoseconds and include retries. */
    static final class Answers {
        final Histogram paid = new Histogram(3);
        long declined;
        long conflicts;
        double seconds;

        /** The usage and the transfers of the whole run, because sampling would disturb a short measured period. */
        Usage usage;

        long transfers;

        private void add(Outcome outcome, long nanos) {
            if (outcome.paid()) {
                paid.recordValue(nanos);
            } else {
                declined++;
            }
            conflicts += outcome.conflicts();
        }

        private void add(Answers others) {
            paid.add(others.paid);
            declined += others.declined;
            conflicts += others.conflicts;
            transfers += others.transfers;
        }
    }

    /** Runs the clients with {@link Workload#SPREAD}, which picks both accounts at random. */
    Answers run(int clients, double warmUpSeconds, double measuredSeconds) throws Exception {
        return run(Workload.SPREAD, clients, warmUpSeconds, measuredSeconds);
    }

    /** Runs the clients. Each client has its own thread and makes one transfer at a time. */
    Answers run(Workload workload, int clients, double warmUpSeconds, double measuredSeconds) throws Exception {
        Usage before = usage();
        phase = Phase.WARM_UP;
        ExecutorService threads = Executors.newFixedThreadPool(clients);
        CompletionService<Answers> ended = new ExecutorCompletionService<>(threads);
        for (int i = 0; i < clients; i++) {
            int client = i;
            ended.submit(() -> call(workload, client));
        }
        try {
            letRun(ended, warmUpSeconds);
            Answers all = new Answers();
            long began = System.nanoTime();
            phase = Phase.MEASURED;
            letRun(ended, measuredSeconds);
            phase = Phase.OVER;
            all.seconds = (System.nanoTime() - began) / 1e9;
            for (int i = 0; i < clients; i++) {
                Future<Answers> one = ended.poll(LAST_ANSWER_SECONDS, TimeUnit.SECONDS);
                if (one == null) {
                    throw new IOException("a transfer got no response within " + LAST_ANSWER_SECONDS + " s");
                }
                all.add(one.get());
            }
            all.usage = usage().since(before);
            return all;
        } finally {
            phase = Phase.OVER;
            threads.shutdownNow();
        }
    }

    /** Waits for the given time, or throws as soon as a client fails. A client finishes early only by failing. */
    private static void letRun(CompletionService<Answers> ended, double seconds) throws Exception {
        Future<Answers> failed = ended.poll((long) (seconds * 1e9), TimeUnit.NANOSECONDS);
        if (failed != null) {
            failed.get();
        }
    }

    private Answers call(Workload workload, int client) throws Exception {
        Answers answers = new Answers();
        ThreadLocalRandom random = ThreadLocalRandom.current();
        do {
            int from = workload == Workload.HOT ? HOT_ACCOUNT : random.nextInt(due.length());
            int to;
            do {
                to = random.nextInt(due.length());
            } while (to == from || !bank.pairs(from, to));
            if (workload == Workload.HOT && random.nextBoolean()) {
                from = to;
                to = HOT_ACCOUNT;
            }
            long amount = 1 + random.nextLong(LARGEST_AMOUNT);
            long begin = System.nanoTime();
            Outcome outcome = bank.transfer(client, from, to, amount);
            long nanos = System.nanoTime() - begin;
            if (outcome.paid()) {
                due.addAndGet(from, -amount);
                due.addAndGet(to, amount);
                answers.transfers++;
            }
            if (phase == Phase.MEASURED) {
                answers.add(outcome, nanos);
            }
        } while (phase != Phase.OVER);
        return answers;
    }

    /** Compares each balance on each node with the balance expected from the acknowledged transfers. */
    void check() throws Exception {
        int node = 0;
        for (long[] balances : bank.balances()) {
            node++;
            if (balances.length != due.length()) {
                throw new IOException("node " + node + " has " + balances.length + " accounts, not " + due.length());
            }
            for (int account = 0; account < balances.length; account++) {
                if (balances[account] != due.get(account)) {
                    throw new IOException("node " + node + " has " + balances[account] + " in account " + account
                            + ", but the acknowledged transfers should result in " + due.get(account));
                }
            }
        }
    }
}
