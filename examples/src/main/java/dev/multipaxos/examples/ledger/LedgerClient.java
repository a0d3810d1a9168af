package dev.multipaxos.examples.ledger;

import dev.multipaxos.PaxosException;
import dev.multipaxos.examples.ledger.Tally.Step;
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
    private static final int TELLERS = 2;
    private static final int AMOUNT_MAX = 100;

    // The pauses limit the load, regardless of the machine's speed. Ranges split under load, so the pauses also limit
    // the number of ranges.
    private static final long TRANSFER_PAUSE_MILLIS = 150;
    private static final long READ_PAUSE_MILLIS = 80;

    private final Books books;
    private final Random random = new Random();
    private volatile boolean isEnding;

    private LedgerClient(Books books) {
        this.books = books;
    }

    /**
     * Runs a client.
     *
     * @param arguments a unique client name, followed by the hosts as {@code host:port}
     * @throws IOException if standard input cannot be read
     * @throws InterruptedException never
     */
    public static void main(String[] arguments) throws IOException, InterruptedException {
        Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> {
            failure.printStackTrace();
            System.exit(1); // The ledger process detects the exit.
        });
        try (Ranges ranges = Ranges.connect(Arrays.copyOfRange(arguments, 1, arguments.length))) {
            new LedgerClient(new Books(ranges)).work(arguments[0]);
        }
    }

    private void work(String name) throws IOException, InterruptedException {
        List<Thread> threads = new ArrayList<>(List.of(repeat(this::readBalances, READ_PAUSE_MILLIS)));
        for (int i = 1; i <= TELLERS; i++) {
            String teller = name + "." + i;
            threads.add(repeat(() -> transfer(teller), TRANSFER_PAUSE_MILLIS));
        }
        System.in.transferTo(OutputStream.nullOutputStream());
        isEnding = true;
        for (Thread thread : threads) {
            thread.join();
        }
    }

    private Thread repeat(Runnable step, long pauseMillis) {
        Thread thread = new Thread(() -> {
            while (!isEnding) {
                step.run();
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(pauseMillis));
            }
        });
        thread.start();
        return thread;
    }

    private void transfer(String teller) {
        int one = random.nextBoolean() ? Books.HOT : random.nextInt(Books.ACCOUNTS);
        int other = (one + random.nextInt(1, Books.ACCOUNTS)) % Books.ACCOUNTS;
        boolean pays = random.nextBoolean();
        printStep(Step.BEGUN, teller);
        try {
            books.transfer(teller, pays ? one : other, pays ? other : one, random.nextInt(1, AMOUNT_MAX + 1));
            printStep(Step.ACKNOWLEDGED, teller);
        } catch (PaxosException e) {
            System.err.println(teller + ": " + e);
            printStep(e.mayHaveBeenApplied() ? Step.UNKNOWN : Step.FAILED, teller);
        } catch (RangesException e) {
            System.err.println(teller + ": " + e);
            printStep(Step.FAILED, teller);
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

    private static void printStep(Step step, String teller) {
        // Print the line in one write, so that killing the process cannot leave a partial line.
        System.out.print(step + " " + teller + "\n");
        System.out.flush();
    }
}
