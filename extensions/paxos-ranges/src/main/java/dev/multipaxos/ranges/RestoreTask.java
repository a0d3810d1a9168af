package dev.multipaxos.ranges;

import com.google.protobuf.ByteString;
import dev.multipaxos.PaxosException;
import dev.multipaxos.operator.BackupKeys;
import dev.multipaxos.ranges.RangesBackup.Progress;
import dev.multipaxos.ranges.RangesBackup.Stage;
import dev.multipaxos.ranges.backup.BackupReader;
import dev.multipaxos.ranges.client.Attempt;
import dev.multipaxos.ranges.client.ClientTransaction;
import dev.multipaxos.ranges.client.Page;
import dev.multipaxos.ranges.proto.BackupProto.Chunk;
import dev.multipaxos.ranges.proto.BackupProto.KeyValue;
import dev.multipaxos.ranges.proto.BackupProto.Section;
import dev.multipaxos.ranges.wire.Span;
import dev.multipaxos.util.OneLineLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/** Writes a backup to an empty cluster with ordinary transactions. Every step is idempotent. Has no mutable state. */
final class RestoreTask {

    /**
     * A key whose value identifies the backup while a restore is unfinished. No table has this key, because every key
     * starts with its table's name, and no table name is empty.
     */
    static final ByteString MARKER = ByteString.copyFromUtf8("\0restore");

    private static final OneLineLog LOG = OneLineLog.of(RestoreTask.class);

    private static final int PARALLEL_WRITES = 8;
    private static final int PARALLEL_SPLITS = 16;

    /**
     * The backup lists the boundaries between its ranges. A boundary that came from an automatic split is restored only
     * if the range below it would hold at least this much data.
     */
    private static final long RANGE_BYTES_MIN = 1 << 20;

    private final Ranges ranges;
    private final Path file;
    private final @Nullable BackupKeys backupKeys;
    private final Consumer<? super Progress> progress;
    private final BackupReader.Contents contents;

    RestoreTask(Ranges ranges, Path file, @Nullable BackupKeys backupKeys, Consumer<? super Progress> progress)
            throws IOException {
        this.ranges = ranges;
        this.file = file;
        this.backupKeys = backupKeys;
        this.progress = progress;
        try (BackupReader reader = new BackupReader(file, backupKeys)) {
            reader.begin(); // Unlike the verification, this fails if the file is encrypted and there are no keys.
        }
        long fileBytes = Files.size(file);
        this.contents = BackupReader.verify(
                file, backupKeys, bytes -> progress.accept(Progress.of(Stage.VERIFYING, bytes, fileBytes, bytes)));
    }

    RangesBackup run() {
        mark();
        try {
            split();
            copy();
            transact(attempt -> {
                attempt.put(MARKER, null, null);
                return true;
            });
        } catch (IOException | PaxosException | RangesException e) {
            PaxosException unfinished = new PaxosException.OutcomeUnknown("the restore of " + file
                    + " did not finish. Do not use the data until a repeated restore succeeds: " + e.getMessage());
            unfinished.addSuppressed(e);
            throw unfinished;
        }
        return RangesBackup.of(contents);
    }

    /** Writes the marker, unless an earlier restore of this backup has left it. */
    private void mark() {
        ByteString own = ByteString.copyFromUtf8(
                "backup " + Long.toHexString(contents.header().getId()) + " from "
                        + RangesBackup.of(contents).timestamp());
        if (transact(this::marker).isEmpty()) {
            checkEmpty();
        }
        ByteString found = transact(attempt -> {
            ByteString marker = marker(attempt).orElse(own);
            if (marker.equals(own)) {
                attempt.put(MARKER, own, null);
            }
            return marker;
        });
        if (!found.equals(own)) {
            throw new PaxosException.NotExecuted("the cluster has an unfinished restore of " + Span.show(found)
                    + ", but " + file + " is another backup. Repeat that restore, or restore into a new cluster");
        }
    }

    private Optional<ByteString> marker(Attempt attempt) {
        return ranges.await(() -> attempt.get(MARKER, null), false);
    }

    private void checkEmpty() {
        for (Span rest = Span.ALL.from(Span.of(MARKER).end()); !rest.isEmpty(); ) {
            Span keys = rest;
            Page page = transact(attempt -> read(attempt, keys, 1));
            if (!page.versions().isEmpty()) {
                throw new PaxosException.NotExecuted("the cluster already has data, such as the key "
                        + Span.show(page.versions().get(0).getKey())
                        + ", and no unfinished restore. Nothing was written. Restore into a new cluster");
            }
            rest = rest.from(page.keys().end());
        }
    }

    /** Creates the ranges while they are empty, so that no data has to move. */
    private void split() {
        List<ByteString> explicit = new ArrayList<>();
        List<ByteString> automatic = new ArrayList<>();
        long bytesBelow = 0;
        for (int i = 1; i < contents.sections().size(); i++) {
            Section section = contents.sections().get(i);
            bytesBelow += contents.sectionBytes().get(i - 1);
            if (section.getPinned() || bytesBelow >= RANGE_BYTES_MIN) {
                (section.getPinned() ? explicit : automatic).add(section.getStart());
                bytesBelow = 0;
            }
        }
        int total = explicit.size() + automatic.size();
        IntConsumer onSplit = done -> progress.accept(Progress.of(Stage.SPLITTING, done, total, 0));
        bisect(explicit, key -> ranges.rangeAdmin.split(key, Ranges.BORDER_DEADLINE), onSplit);
        try {
            bisect(
                    automatic,
                    key -> ranges.rangeAdmin.splitMergeable(key, Ranges.BORDER_DEADLINE),
                    done -> onSplit.accept(explicit.size() + done));
        } catch (PaxosException.OutcomeUnknown e) {
            LOG.warn("the restore of {} could not create all ranges in advance: {}", file, e.getMessage());
        }
    }

    /**
     * Splits at all the given keys. A range runs only one split at a time, so the splits are made in rounds. In each
     * round, a range that contains some of the remaining keys is split near the median of those keys.
     *
     * @param onSplit receives the number of finished splits
     */
    private void bisect(
            List<ByteString> keys, Function<ByteString, CompletableFuture<Void>> split, IntConsumer onSplit) {
        int started = 0;
        Queue<CompletableFuture<Void>> running = new ArrayDeque<>();
        for (int step = Integer.highestOneBit(keys.size()); step > 0; step /= 2) {
            for (int i = step - 1; i < keys.size(); i += 2 * step) {
                awaitAllBut(PARALLEL_SPLITS - 1, running);
                onSplit.accept(started++ - running.size());
                running.add(split.apply(keys.get(i)));
            }
            awaitAllBut(0, running);
        }
    }

    private void copy() throws IOException {
        ExecutorService writers =
                Executors.newFixedThreadPool(PARALLEL_WRITES, work -> new Thread(work, "paxos-ranges-restore"));
        try (BackupReader reader = new BackupReader(file, backupKeys)) {
            if (!reader.begin().equals(contents.header())) {
                throw new IOException("the file was replaced during the restore");
            }
            Queue<CompletableFuture<Void>> running = new ArrayDeque<>();
            for (Chunk chunk = reader.next(); chunk != null; chunk = reader.next()) {
                List<KeyValue> entries = chunk.getEntriesList();
                awaitAllBut(2 * PARALLEL_WRITES, running);
                running.add(CompletableFuture.runAsync(() -> write(entries), writers));
                long bytes = reader.bytes();
                progress.accept(
                        Progress.of(Stage.COPYING, bytes, contents.totals().getBytes(), bytes));
            }
            awaitAllBut(0, running);
        } finally {
            writers.shutdownNow();
        }
    }

    private void awaitAllBut(int count, Queue<CompletableFuture<Void>> running) {
        while (running.size() > count) {
            ranges.await(running::remove, true);
        }
    }

    /**
     * Writes a chunk of the backup's entries, but only if the cluster has no key in the span that the chunk covers. A
     * repeated restore therefore skips finished chunks, and a delayed commit of an interrupted restore cannot overwrite
     * later writes of the application.
     */
    private void write(List<KeyValue> entries) {
        Span keys = Span.of(entries.get(entries.size() - 1).getKey())
                .from(entries.get(0).getKey());
        boolean matches = transact(attempt -> {
            List<KeyValue> found = new ArrayList<>();
            for (Span rest = keys; !rest.isEmpty() && found.size() <= entries.size(); ) {
                Page page = read(attempt, rest, BackupTask.CHUNK_KEYS_MAX);
                found.addAll(BackupTask.entries(page));
                rest = rest.from(page.keys().end());
            }
            if (found.isEmpty()) {
                entries.forEach(entry -> attempt.put(entry.getKey(), entry.getValue(), null));
            }
            return found.isEmpty() || found.equals(entries);
        });
        if (!matches) {
            throw new PaxosException.NotExecuted(
                    "another client has written to " + keys + ". Stop the application, and restore into a new cluster");
        }
    }

    private Page read(Attempt attempt, Span keys, int limit) {
        return ranges.await(() -> attempt.read(keys, limit), false);
    }

    /** Runs an idempotent transaction on encoded keys, and also retries it if its outcome is unknown. */
    private <T> T transact(Function<Attempt, T> work) {
        for (int attempts = 1; ; attempts++) {
            ClientTransaction transaction = ranges.client.transaction();
            try {
                T result;
                do {
                    result = work.apply(transaction.attempt());
                } while (!ranges.await(transaction::commit, true));
                return result;
            } catch (PaxosException e) {
                if (attempts == BackupTask.ATTEMPTS
                        || !BackupTask.isTimeout(e)
                        || Thread.currentThread().isInterrupted()) {
                    throw e;
                }
            } finally {
                transaction.end();
            }
        }
    }
}
