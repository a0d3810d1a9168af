package dev.multipaxos.drills.ledger;

import dev.multipaxos.PaxosException;
import dev.multipaxos.drills.ledger.Tally.Step;
import dev.multipaxos.ranges.Ranges;
import dev.multipaxos.ranges.RangesException;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * One client process of the ledger. The process runs tellers, which are threads that make transfers. Each teller prints
 * the start and the outcome of every transfer, and {@link Tally} counts these lines. When standard input is closed, the
 * tellers finish their current transfers and exit.
 */
public final class LedgerClient {
    private static final int TELLERS_MAX = 24;
    private static final int AMOUNT_MAX = 100;

    // One in this many transfers uses the hot account, which is the most used account. A transaction that spans several
    // key ranges locks its keys, so only one such transaction at a time can use the hot account.
    private static final int HOT_ONE_IN = 20;

    // One in this many transfers reads the balances before it writes them.
    private static final int READING_ONE_IN = 10;

    private static final long READ_INTERVAL_NANOS = 50_000_000;

    private final Books books;
    private final Random random = new Random();
    private volatile boolean isEnding;

    private LedgerClient(Books books) {
        this.books = books;
    }

    /**
     * Runs a client.
     *
     * @param arguments a unique client name, the maximum transfers per second, and the hosts as {@code host:port}
     * @throws IOException if standard input cannot be read
     * @throws InterruptedException never
     */
    public static void main(String[] arguments) throws IOException, InterruptedException {
        Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> {
            failure.printStackTrace();
            System.exit(1); // The ledger process detects the exit.
        });
        try (Ranges ranges = Ranges.connect(Arrays.copyOfRange(arguments, 2, arguments.length))) {
            new LedgerClient(new Books(ranges)).work(arguments[0], Integer.parseInt(arguments[1]));
        }
    }

    private void work(String name, int rate) throws IOException, InterruptedException {
        List<Thread> threads = new ArrayList<>(List.of(repeat(this::readBalances, READ_INTERVAL_NANOS)));
        int tellers = Math.min(TELLERS_MAX, 1 + rate / 10);
        for (int i = 1; i <= tellers; i++) {
            String teller = name + "." + i;
            threads.add(repeat(() -> transfer(teller), TimeUnit.SECONDS.toNanos(tellers) / rate));
        }
        System.in.transferTo(OutputStream.nullOutputStream());
        isEnding = true;
        for (Thread thread : threads) {
            thread.join();
        }
    }

    private Thread repeat(Runnable step, long intervalNanos) {
        Thread thread = new Thread(() -> {
            while (!isEnding) {
                long nextNanos = System.nanoTime() + intervalNanos;
                step.run();
                while (nextNanos - System.nanoTime() > 0) {
                    LockSupport.parkNanos(nextNanos - System.nanoTime());
                }
            }
        });
        thread.start();
        return thread;
    }

    private void transfer(String teller) {
        int one = random.nextInt(HOT_ONE_IN) == 0 ? Books.HOT : random.nextInt(Books.ACCOUNTS);
        int other = (one + random.nextInt(1, Books.ACCOUNTS)) % Books.ACCOUNTS;
        boolean pays = random.nextBoolean();
        print(Step.BEGUN + " " + teller);
        long startNanos = System.nanoTime();
        Step outcome = transfer(teller, pays ? one : other, pays ? other : one);
        print(outcome + " " + teller + " " + TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos));
    }

    private Step transfer(String teller, int from, int to) {
        long amount = random.nextInt(1, AMOUNT_MAX + 1);
        try {
            boolean isCovered = random.nextInt(READING_ONE_IN) == 0
                    ? books.readAndTransfer(teller, from, to, amount)
                    : books.transfer(teller, from, to, amount);
            return isCovered ? Step.ACKNOWLEDGED : Step.DECLINED;
        } catch (PaxosException e) {
            System.err.println(teller + ": " + e);
            return e.mayHaveBeenApplied() ? Step.UNKNOWN : Step.FAILED;
        } catch (RangesException e) {
            System.err.println(teller + ": " + e);
            return Step.FAILED;
        }
    }

    /**
     * Reads balances, so that the range with the most used account ({@link Books#HOT}) stays busy enough to split.
     * Reads need no disk access, so they provide this load even if transfers are slow.
     */
    private void readBalances() {
        try {
            books.balance(Books.HOT);
            books.balance(random.nextInt(Books.ACCOUNTS));
        } catch (PaxosException | RangesException e) {
            System.err.println("cannot read a balance: " + e);
        }
    }

    private static void print(String line) {
        // Print the line in one write, so that killing the process cannot leave a partial line.
        System.out.print(line + "\n");
        System.out.flush();
    }
}
