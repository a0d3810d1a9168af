package dev.multipaxos.ranges;

import static java.util.concurrent.CompletableFuture.failedFuture;

import dev.multipaxos.PaxosException;
import dev.multipaxos.operator.backup.ClearTextCheck;
import dev.multipaxos.ranges.RangesBackup.Progress;
import dev.multipaxos.ranges.RangesBackup.Stage;
import dev.multipaxos.ranges.backup.BackupWriter;
import dev.multipaxos.ranges.client.BackupPins;
import dev.multipaxos.ranges.client.Page;
import dev.multipaxos.ranges.proto.BackupProto.Chunk;
import dev.multipaxos.ranges.proto.BackupProto.KeyValue;
import dev.multipaxos.ranges.proto.BackupProto.Section;
import dev.multipaxos.ranges.proto.RangesProto.Route;
import dev.multipaxos.ranges.wire.Span;
import dev.multipaxos.util.Completions;
import dev.multipaxos.util.Delays;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/** Copies all keys at one timestamp to a backup file. Owned by the thread that called {@link Ranges#backup}. */
final class BackupTask implements AutoCloseable {

    /**
     * How many ranges are read at once. Each read yields a chunk of keys. The chunks of these ranges alternate in the
     * file, so a restore also writes to several ranges at once.
     */
    private static final int PARALLEL_RANGES = 4;

    /**
     * The maximum number of keys in a chunk. A restore writes each chunk in one transaction. This limit and the size
     * limit of a read keep the chunk within the limits of a transaction.
     */
    static final int CHUNK_KEYS_MAX = 4_000;

    // The reads grow with the speed of the link, so that each response arrives well within the client's deadline.
    private static final int FIRST_CHUNK_KEYS = 8;
    private static final long QUICK_READ_NANOS = 1_000_000_000L;
    private static final long SLOW_READ_NANOS = 4_000_000_000L;

    /** How often a backup or restore attempts a step that times out. */
    static final int ATTEMPTS = 3;

    /** How long a backup waits for the release of its pins. The pin of an unavailable range expires instead. */
    private static final long RELEASE_SECONDS_MAX = 4;

    private record PendingRead(int section, Span keys, int limit, long sentNanos, CompletableFuture<Page> page) {}

    private final Ranges ranges;
    private final BackupPins pins;
    private List<Route> routes = List.of();

    BackupTask(Ranges ranges) {
        this.ranges = ranges;
        this.pins = new BackupPins(ranges.client);
    }

    /**
     * Chooses the backup's timestamp. Until this task is closed, the ranges keep the value that each key had at that
     * timestamp.
     */
    void pin() {
        routes = ranges.await(pins::acquire, false);
        if (ranges.await(() -> read(Span.of(RestoreTask.MARKER), 1, ATTEMPTS), false)
                .value()
                .isPresent()) {
            throw new PaxosException.NotExecuted("the cluster has an unfinished restore, so its data is incomplete."
                    + " Wait for the restore, or repeat it if it has failed");
        }
    }

    /** Refuses a backup in clear text, unless the hosts report that they have no keys. */
    void requireNoKeys() throws IOException {
        try {
            ClearTextCheck.requireNoKeys(ranges.hostSurvey.run());
        } catch (PaxosException.Unavailable e) {
            // The hosts have just accepted the pins, so a missing permission is more likely than an outage.
            throw new PaxosException.NotExecuted(String.valueOf(e.getMessage()));
        }
    }

    RangesBackup copyTo(BackupWriter writer, Consumer<? super Progress> progress) throws IOException {
        long timestamp = pins.view().timestamp();
        writer.begin(
                pins.id(), timestamp, routes.stream().map(BackupTask::section).toList());
        Iterator<Integer> waiting = sectionsByUrgency();
        Queue<PendingRead> reads = new ArrayDeque<>();
        int copiedRanges = 0;
        int limit = FIRST_CHUNK_KEYS;
        while (waiting.hasNext() || !reads.isEmpty()) {
            while (waiting.hasNext() && reads.size() < PARALLEL_RANGES) {
                int section = waiting.next();
                Span keys = Span.of(routes.get(section).getKeys());
                reads.add(send(section, keys, limit));
            }
            PendingRead oldest = reads.remove();
            Page page = ranges.await(oldest::page, false);
            limit = nextLimit(oldest.limit(), page.versions().size(), System.nanoTime() - oldest.sentNanos());
            Span rest = oldest.keys().from(page.keys().end());
            if (rest.isEmpty()) {
                pins.onRead(routes.get(oldest.section()));
                copiedRanges++;
            } else {
                reads.add(send(oldest.section(), rest, limit));
            }
            writer.add(Chunk.newBuilder()
                    .setSection(oldest.section())
                    .addAllEntries(entries(page))
                    .build());
            progress.accept(Progress.of(Stage.COPYING, copiedRanges, routes.size(), writer.bytes()));
        }
        return RangesBackup.of(timestamp, writer.finish(), routes.size());
    }

    /**
     * Orders the ranges for reading. A range must keep the old values of overwritten keys until the backup has read
     * that range, so the ranges with the most overwritten bytes come first.
     */
    private Iterator<Integer> sectionsByUrgency() {
        long[] overwritten = routes.stream()
                .mapToLong(route -> pins.overwrittenBytes(route.getRange()))
                .toArray();
        return IntStream.range(0, routes.size())
                .boxed()
                .sorted(Comparator.comparingLong(section -> -overwritten[section]))
                .iterator();
    }

    /** {@return the number of keys to request next, after a read that has returned {@code keys} of {@code limit}} */
    static int nextLimit(int limit, int keys, long nanos) {
        if (nanos > SLOW_READ_NANOS) {
            return Math.max(1, Math.min(limit, keys) / 2);
        }
        return nanos < QUICK_READ_NANOS ? Math.min(CHUNK_KEYS_MAX, Math.max(limit, 2 * keys)) : limit;
    }

    private PendingRead send(int section, Span keys, int limit) {
        return new PendingRead(section, keys, limit, System.nanoTime(), read(keys, limit, ATTEMPTS));
    }

    private CompletableFuture<Page> read(Span keys, int limit, int attempts) {
        return pins.view().read(keys, limit).exceptionallyCompose(failure -> {
            Throwable cause = Completions.unwrap(failure);
            if (cause instanceof RangesException.TooOld) {
                return failedFuture(new RangesException.TooOld("the backup failed because the old versions of " + keys
                        + " were discarded. More data was overwritten than the range can keep, the range was merged,"
                        + " or this client could not reach it for 60 s. Repeat the backup, if possible under less"
                        + " write load"));
            }
            return attempts > 1 && isTimeout(cause) ? read(keys, limit, attempts - 1) : failedFuture(cause);
        });
    }

    static boolean isTimeout(Throwable failure) {
        return failure instanceof PaxosException.Unavailable || failure instanceof PaxosException.OutcomeUnknown;
    }

    private static Section section(Route route) {
        return Section.newBuilder()
                .setStart(route.getKeys().getStart())
                .setPinned(route.getPinned())
                .build();
    }

    static List<KeyValue> entries(Page page) {
        return page.versions().stream()
                .map(version -> KeyValue.newBuilder()
                        .setKey(version.getKey())
                        .setValue(version.getValue())
                        .build())
                .toList();
    }

    /** Releases the pins. The wait lets a program close its client right after the backup, even on a slow link. */
    @Override
    public void close() {
        Delays.completeOnTimeout(
                        pins.release().handle((released, failure) -> true),
                        false,
                        RELEASE_SECONDS_MAX,
                        TimeUnit.SECONDS)
                .join();
    }
}
