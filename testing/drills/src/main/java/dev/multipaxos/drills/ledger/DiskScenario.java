package dev.multipaxos.drills.ledger;

import dev.multipaxos.drills.ledger.Tally.Step;
import dev.multipaxos.examples.kv.demo.DataDirectory;
import dev.multipaxos.ranges.RangeStatus;
import dev.multipaxos.ranges.Ranges;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * The scenario that the ledger runs with the option {@code --size}. While transfers run, it fills the hosts with
 * documents, kills and restarts all hosts, verifies the documents, and takes a backup. It then restores the backup onto
 * another cluster and verifies that cluster. Used by one thread.
 */
final class DiskScenario {
    private static final int PROGRESS_TRANSFERS = 10;
    private static final long REPORT_BATCHES = (512 << 20) / Documents.BATCH_BYTES;

    private final Processes source;
    private final Processes target;
    private final Ranges client;
    private final LedgerMonitor monitor;
    private final Path directory;
    private final Path backup;
    private final PrintWriter out;
    private final ResourcePeaks peaks;
    private final PhaseTable phases;
    private final ConditionPoller poller;
    private Processes current;
    private long batches;

    DiskScenario(
            Processes source, Processes target, Ranges client, LedgerMonitor monitor, Path directory, PrintWriter out) {
        this.source = source;
        this.target = target;
        this.client = client;
        this.monitor = monitor;
        this.directory = directory;
        this.backup = directory.resolve("backup");
        this.out = out;
        this.peaks = new ResourcePeaks(directory);
        this.phases = new PhaseTable(source::tally);
        this.current = source;
        this.batches = source.setup().dataBytes() / Documents.BATCH_BYTES;
        this.poller = new ConditionPoller(this::check);
    }

    /** {@return the disk space for three replicas, their journals, the copies that splits make, and the backup} */
    static long requiredDiskBytes(long dataBytes) {
        return 10 * dataBytes + Math.min(20 * dataBytes, 4L << 30) + (1L << 30);
    }

    private void check() {
        current.check();
        monitor.check();
        peaks.sampleIfDue(current);
    }

    /** Runs the scenario and returns the violations. The summary is printed even if the run fails. */
    List<String> run() throws InterruptedException {
        try {
            return runPhases();
        } finally {
            phases.print(out);
            out.println(peaks);
        }
    }

    private List<String> runPhases() throws InterruptedException {
        Books books = new Books(client);
        String tellers = source.startClient();
        awaitTransfers();
        phases.end("start", 0);
        fill();
        killAndRestart();
        verify(client, "restart");

        Map<String, Long> before = source.tally().acknowledged();
        printEvent("taking a backup while transfers run");
        runLongCall("the backup", () -> client.backup(backup));
        phases.end("backup", 0);
        awaitSplits();
        awaitTransfers();
        phases.end("remaining splits", 0);
        source.stop(tellers);
        monitor.close();
        monitor.check();
        out.println("all " + monitor.views() + " views showed the correct total");
        List<String> wrong = new Audit(client, poller, out).run(books, source.tally());
        if (!wrong.isEmpty()) {
            return wrong;
        }
        Map<String, Long> after = poller.get("the counters", () -> Optional.of(books.counters()));
        printSize(client);
        out.println("the backup has " + Sizes.format(ResourcePeaks.size(backup.toFile())));
        deleteSource();
        phases.end("audit", 0);
        return checkRestored(restore(), before, after);
    }

    private void fill() throws InterruptedException {
        printEvent("writing " + size(batches) + " of incompressible documents while transfers run");
        try (BatchWorkers writers = BatchWorkers.start(0, batches, new Documents(client)::write, out)) {
            awaitBatches(writers, batches, "written");
            poller.await(
                    "a split of the documents",
                    () -> monitor.ranges().stream()
                            .anyMatch(range -> range.start().startsWith("documents/")));
            phases.end("fill", writers.longestMillis());
        }
    }

    /**
     * Kills and restarts all hosts. Documents are written until the kill, so that at that moment some acknowledged
     * documents exist only in the journals (write-ahead logs).
     */
    private void killAndRestart() throws InterruptedException {
        try (BatchWorkers writers = BatchWorkers.start(batches, 2 * batches, new Documents(client)::write, out)) {
            peaks.sample(source);
            awaitBatches(writers, batches + 1, "written");
            source.killHosts();
            batches = writers.drain();
            printEvent("kill -9 of all hosts, with " + source.tally().open() + " transfers and "
                    + (batches - writers.finished()) + " batches of documents in flight; the hosts restart");
            source.startHosts();
            poller.await("the start of all hosts", () -> source.hosts().stream().allMatch(source::serves));
            awaitBatches(writers, batches, "written");
            awaitTransfers();
            phases.end("kill -9 and restart", writers.longestMillis());
        }
    }

    private void verify(Ranges ranges, String event) throws InterruptedException {
        try (BatchWorkers readers = BatchWorkers.start(0, batches, new Documents(ranges)::verify, out)) {
            awaitBatches(readers, batches, "verified");
            printEvent("all " + size(batches) + " of documents are intact after the " + event);
            phases.end("verify after " + event, readers.longestMillis());
        }
    }

    private void deleteSource() {
        client.close();
        source.close();
        for (String host : source.hosts()) {
            try {
                DataDirectory.delete(directory.resolve(host));
            } catch (IOException e) {
                throw new LedgerFailure("cannot delete " + directory.resolve(host) + ": " + e);
            }
        }
    }

    private Books.Closing restore() throws InterruptedException {
        printEvent("the hosts and their data are deleted; restoring the backup onto one new host");
        current = target;
        target.startHosts();
        poller.await("the start of the new host", () -> target.hosts().stream().allMatch(target::serves));
        try (Ranges restored = Ranges.connect(target.addresses().toArray(String[]::new))) {
            Books books = new Books(restored);
            poller.get("a response from the new host", () -> Optional.of(books.counters()));
            runLongCall("the restore", () -> restored.restore(backup));
            phases.end("restore", 0);
            verify(restored, "restore");
            Books.Closing closing = poller.get("the restored total", () -> Optional.of(books.closing()));
            out.println("the restored total: " + closing.total());
            printSize(restored);
            return closing;
        }
    }

    /**
     * {@return the violations in the restored accounts and counters} The maps {@code before} and {@code after} hold the
     * transfer count of each teller (client thread), taken before and after the backup.
     */
    static List<String> checkRestored(Books.Closing restored, Map<String, Long> before, Map<String, Long> after) {
        List<String> wrong = new ArrayList<>();
        if (!restored.total().addsUp()) {
            wrong.add("the restored total is " + restored.total());
        }
        after.forEach((teller, most) -> {
            long least = before.getOrDefault(teller, 0L);
            long counted = restored.counters().getOrDefault(teller, 0L);
            if (counted < least || counted > most) {
                wrong.add("teller " + teller + " has " + counted + " restored transfers, but had " + least
                        + " before the backup and " + most + " after it");
            }
        });
        return wrong;
    }

    /** Runs a call whose duration depends on the size of the data, and keeps checking the processes meanwhile. */
    private void runLongCall(String what, Callable<?> call) throws InterruptedException {
        FutureTask<?> task = new FutureTask<>(call);
        new Thread(task, "ledger-long-call").start();
        try {
            for (int seconds = 1; ; seconds++) {
                try {
                    task.get(1, TimeUnit.SECONDS);
                    return;
                } catch (TimeoutException e) {
                    check();
                    if (seconds % 15 == 0) {
                        printEvent(what + " has been running for " + seconds + " s");
                    }
                }
            }
        } catch (ExecutionException e) {
            throw new LedgerFailure(what + " failed: " + e.getCause());
        } finally {
            task.cancel(true);
        }
    }

    /** Waits for one batch at a time, so that the timeout applies to a stall and not to the whole phase. */
    private void awaitBatches(BatchWorkers workers, long count, String verb) throws InterruptedException {
        for (long next = workers.finished() + 1; next <= count; next++) {
            long awaited = next;
            poller.await("more documents to be " + verb, () -> workers.finished() >= awaited);
            if (next % REPORT_BATCHES == 0) {
                printEvent(size(next) + " " + verb);
            }
        }
    }

    /** Waits for one range split at a time, so that the timeout applies to each split. Many splits may be queued. */
    private void awaitSplits() throws InterruptedException {
        while (isSplitting()) {
            int count = monitor.ranges().size();
            poller.await("a split to end", () -> monitor.ranges().size() > count || !isSplitting());
        }
    }

    private boolean isSplitting() {
        return monitor.ranges().stream().anyMatch(RangeStatus::transferring);
    }

    private void awaitTransfers() throws InterruptedException {
        long transfers = source.tally().count(Step.ACKNOWLEDGED) + PROGRESS_TRANSFERS;
        poller.await("more transfers", () -> source.tally().count(Step.ACKNOWLEDGED) >= transfers);
    }

    private void printSize(Ranges ranges) throws InterruptedException {
        peaks.sample(current);
        int count = poller.get(
                "the status of the ranges", () -> Optional.of(ranges.status().size()));
        Path host = directory.resolve(current.host(1));
        out.println(current.host(1) + " keeps " + count + " ranges in "
                + Sizes.format(ResourcePeaks.size(host.resolve("ranges").toFile())) + " of RocksDB files and "
                + Sizes.format(ResourcePeaks.size(host.resolve("journal").toFile())) + " of journal");
    }

    private static String size(long batches) {
        return Sizes.format(batches * Documents.BATCH_BYTES);
    }

    private void printEvent(String what) {
        out.println("       " + what);
    }
}
