package dev.multipaxos.sqlclients;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/** One run of {@link LedgerMain}, and the outcomes that it has reported. */
final class LedgerProcess extends JavaProcess {
    private final Queue<LedgerOutcome> outcomes = new ConcurrentLinkedQueue<>();
    private final Semaphore locks = new Semaphore(0);
    private final Semaphore commits = new Semaphore(0);
    private final Thread reader = new Thread(this::readOutput);

    LedgerProcess(Path log, String url) {
        super(log, List.of(), LedgerMain.class, List.of(url));
        reader.start();
    }

    private void readOutput() {
        process().forEachLine(line -> {
            if (line.equals(LedgerMain.LOCKED)) {
                locks.release();
                return;
            }
            LedgerOutcome outcome = LedgerOutcome.parse(line);
            outcomes.add(outcome);
            commits.release(outcome.isAcknowledged() ? 1 : 0);
        });
    }

    List<LedgerOutcome> outcomes() {
        return List.copyOf(outcomes);
    }

    void awaitMoreCommits(int count) throws InterruptedException {
        awaitMore(commits, count);
    }

    /** Sends a signal just after one of the process's transactions has got the write lock. */
    void stopInTransaction(Signal signal) throws InterruptedException {
        awaitMore(locks, 1);
        stop(signal);
        reader.join();
    }

    private void awaitMore(Semaphore events, int count) throws InterruptedException {
        events.drainPermits();
        assertThat(events.tryAcquire(count, 2, TimeUnit.MINUTES))
                .as("progress of the client; see %s", log)
                .isTrue();
    }
}
