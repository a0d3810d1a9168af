package dev.multipaxos.examples.bank;

import dev.multipaxos.PaxosException;
import dev.multipaxos.sql.SqlBatch;
import dev.multipaxos.sql.SqlClient;
import dev.multipaxos.sql.SqlException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;

/** Clients that move money between accounts until they are stopped. */
final class Tellers implements AutoCloseable {
    private static final int ACCOUNTS = 1_000;
    private static final int AMOUNT_MAX = 100;

    /** The number of successful transfers. */
    final AtomicLong paid = new AtomicLong();
    /** The number of transfers that were rejected for insufficient funds. */
    final AtomicLong refused = new AtomicLong();
    /** The number of transfers that failed, for example because there was no leader. */
    final AtomicLong failed = new AtomicLong();

    private final SqlClient client;
    private final List<Thread> threads = new ArrayList<>();
    private volatile boolean stopped;

    Tellers(int count, List<String> servers) {
        client = SqlClient.connect(servers.toArray(String[]::new));
        for (int i = 0; i < count; i++) {
            Thread thread = new Thread(this::work, "teller-" + i);
            threads.add(thread);
            thread.start();
        }
    }

    private void work() {
        while (!stopped) {
            int from = ThreadLocalRandom.current().nextInt(ACCOUNTS);
            int to = (from + 1 + ThreadLocalRandom.current().nextInt(ACCOUNTS - 1)) % ACCOUNTS;
            int amount = 1 + ThreadLocalRandom.current().nextInt(AMOUNT_MAX);
            try {
                client.execute(new SqlBatch()
                        .update(
                                "UPDATE account SET balance = balance - ? WHERE id = ? AND balance >= ?",
                                amount,
                                from,
                                amount)
                        .expectRows(1)
                        .update("UPDATE account SET balance = balance + ? WHERE id = ?", amount, to)
                        .expectRows(1));
                paid.incrementAndGet();
            } catch (SqlException.UnexpectedRows e) {
                refused.incrementAndGet();
            } catch (SqlException | PaxosException e) {
                failed.incrementAndGet();
            }
        }
    }

    /** Stops the tellers and waits until each has finished its current transfer. */
    void stop() {
        stopped = true;
        for (Thread thread : threads) {
            try {
                thread.join();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }

    @Override
    public void close() {
        stop();
        client.close();
    }
}
