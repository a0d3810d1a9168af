package dev.multipaxos.ranges;

import com.google.protobuf.ByteString;
import dev.multipaxos.Codec;
import dev.multipaxos.PaxosException;
import dev.multipaxos.driver.OutOfLine;
import dev.multipaxos.operator.BackupKeys;
import dev.multipaxos.operator.backup.ClearText;
import dev.multipaxos.ranges.backup.BackupWriter;
import dev.multipaxos.ranges.client.Caller;
import dev.multipaxos.ranges.client.ClientTransaction;
import dev.multipaxos.ranges.client.RangeAdmin;
import dev.multipaxos.ranges.client.RangeClient;
import dev.multipaxos.ranges.client.SnapshotRead;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.transport.netty.HostClient;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.transport.netty.Tls;
import dev.multipaxos.util.Delays;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A client of a sorted map. {@link RangeServer}s store the map in many groups, called ranges. Each range holds a span
 * of the keys. Transactions over any keys are strictly serializable, regardless of clock accuracy. See {@code
 * docs/guide/ranges.md}.
 *
 * <p><b>Threads.</b> One client serves any number of threads. Each call except {@link #transactAsync} blocks until it
 * has a result, and runs the given function on the calling thread. An interrupt ends the call with one of the failures
 * below, and the interrupt status stays set.
 *
 * <p><b>Failures</b> are {@link RangesException}s and {@link PaxosException}s. Nothing was written unless {@link
 * PaxosException#mayHaveBeenApplied} returns true; if it returns true, the transaction takes effect either completely
 * or not at all. Inside a transaction's function, reads and writes must go through the {@link Transaction}. Otherwise
 * this client throws {@link IllegalStateException}.
 */
public final class Ranges implements AutoCloseable {

    /** The maximum size of an encoded key, in bytes. */
    public static final int KEY_BYTES_MAX = 4 << 10;

    /** The maximum size of an encoded value, in bytes. */
    public static final int VALUE_BYTES_MAX = 256 << 10;

    static final Duration BORDER_DEADLINE = Duration.ofMinutes(5);
    private static final long CLOSE_MILLIS = 500;

    private final HostGroups groups;
    private final ThreadLocal<Boolean> isInTransaction = ThreadLocal.withInitial(() -> false);
    private volatile List<Integer> unreachableHosts = List.of();
    final RangeClient client;
    final RangeAdmin rangeAdmin;
    final HostSurvey hostSurvey;

    private Ranges(HostGroups groups, Caller caller, HostSurvey hostSurvey) {
        this.hostSurvey = hostSurvey;
        this.groups = groups;
        this.client = new RangeClient(caller);
        this.rangeAdmin = new RangeAdmin(caller);
    }

    /**
     * Starts a client with the default settings. The client connects in the background. A call that is made meanwhile
     * waits for the connection.
     *
     * @param servers the addresses of some of the hosts, each as {@code host:port}
     * @return the client
     * @throws PaxosException.InvalidConfiguration if an address is malformed or none is given
     */
    public static Ranges connect(String... servers) {
        return builder().servers(servers).start();
    }

    /** {@return a builder} */
    public static Builder builder() {
        return new Builder();
    }

    /**
     * Returns a handle to a table. No request is sent: a table exists as soon as it has a key.
     *
     * @param name the table name, which is case-sensitive
     * @param keys the key codec; keys are compared and ordered by their encoded, unsigned bytes
     * @param values the value codec
     * @param <K> the key type
     * @param <V> the value type
     * @return the table
     * @throws IllegalArgumentException if the name is empty, is longer than 255 bytes of UTF-8, contains control
     *     characters, or starts or ends with a space
     */
    public <K, V> Table<K, V> table(String name, Codec<K> keys, Codec<V> values) {
        return new Table<>(this, name, keys, values);
    }

    /**
     * Runs a function as a transaction. After each conflict the whole function runs again, so it must have no side
     * effects. An attempt may read inconsistent values. Such an attempt fails, and its result or exception is
     * discarded. If the function throws an exception after consistent reads, the exception propagates to the caller,
     * and nothing is written.
     *
     * <p>The first attempt takes no locks while the function runs, and a retry follows a random backoff. A transaction
     * that only reads needs no log entry. {@code getAll} needs one round trip for up to four keys, and otherwise about
     * two per 256 keys.
     *
     * <p>To avoid starvation, a transaction reserves its keys after four conflicts, or after one conflict if the
     * attempt took over 100 ms. Other transactions that write those keys then wait, in order of arrival, until it ends.
     * Reads and views are never delayed. A long transaction that uses the same keys each time therefore normally
     * commits on its second attempt. However, a transaction is not retried if its first attempt outlasts the
     * {@linkplain Builder#deadline deadline}.
     *
     * @param work the function to run; it may read and write at most 1,000,000 bytes in total, and scan at most 10,000
     *     keys
     * @param <T> the result type
     * @return the result of the attempt that committed
     * @throws RangesException.Conflict if no attempt has committed by the deadline
     * @throws CheckFailedException if a {@link Transaction#require} or {@link Transaction#add} fails
     * @throws IllegalStateException if called within a transaction
     */
    public <T extends @Nullable Object> T transact(Function<? super Transaction, ? extends T> work) {
        Objects.requireNonNull(work, "work");
        checkOutsideTransaction();
        CallbackFuture.checkMayBlock();
        ClientTransaction transaction = client.transaction();
        isInTransaction.set(true);
        try {
            return attempt(transaction, work);
        } finally {
            isInTransaction.set(false);
            transaction.end();
        }
    }

    /**
     * Runs a transaction like {@link #transact}, but without blocking. The function returns a stage, and the
     * transaction commits when that stage completes. The function and all dependent stages may run on the client's
     * threads, so they must be fast and must not block. On those threads, a blocking call of this API, or a {@code
     * join} on one of its futures, throws {@link IllegalStateException}.
     *
     * @param work the function to run; it may run several times
     * @param <T> the result type
     * @return the result of the attempt that committed, or one of the failures of {@link #transact}. Cancelling the
     *     future prevents further commit attempts, but a commit that was already sent may still take effect
     * @throws IllegalStateException if called within {@link #transact}
     */
    public <T extends @Nullable Object> CompletableFuture<T> transactAsync(
            Function<? super AsyncTransaction, ? extends CompletionStage<T>> work) {
        Objects.requireNonNull(work, "work");
        checkOutsideTransaction();
        return new AsyncRetryLoop<>(this, work).start();
    }

    void checkOpen() {
        groups.checkOpen();
    }

    /**
     * Rejects reads and writes that bypass the current transaction. The writes would be repeated with each attempt, and
     * the reads would not be checked for conflicts.
     */
    void checkOutsideTransaction() {
        if (isInTransaction.get()) {
            throw new IllegalStateException(
                    "this call would bypass the enclosing transaction: read and write through the"
                            + " Transaction that is passed to the function, not through a Table or Ranges");
        }
    }

    private <T extends @Nullable Object> T attempt(
            ClientTransaction steps, Function<? super Transaction, ? extends T> work) {
        while (true) {
            T result;
            try {
                result = new Transaction(this, steps.attempt()).run(work);
            } catch (PaxosException e) {
                throw e;
            } catch (Exception | AssertionError | StackOverflowError e) {
                // Other JVM languages may also throw checked exceptions.
                if (readsWereConsistent(steps, e)) {
                    throw e;
                }
                continue;
            }
            if (await(steps::commit, true)) {
                return result;
            }
        }
    }

    private boolean readsWereConsistent(ClientTransaction steps, Throwable thrown) {
        steps.attempt().discardWrites();
        try {
            return await(steps::commit, false);
        } catch (RuntimeException e) {
            e.addSuppressed(thrown);
            throw e;
        }
    }

    /**
     * Reads a consistent snapshot of all ranges. The view does not block writers, and the function runs once. The
     * snapshot includes everything that this client has written or read. With a bounded clock (see {@link
     * IntervalClock}), the snapshot includes everything that any client has written or read.
     *
     * <p>A view costs at most one log entry per range. That entry advances the range's clock past the snapshot, so that
     * later commits cannot change the snapshot. A client without the permission {@code PROPOSE} needs a few more round
     * trips for each idle range, because the server advances the clock on its behalf.
     *
     * <p>Each view and each read-only transaction is consistent with the committed transactions, but two such readers
     * need not agree with each other. If transactions A and B have no key in common, one reader may see only A while
     * another sees only B.
     *
     * @param work the function to run; it may read for up to 60 s
     * @param <T> the result type
     * @return the function's result
     * @throws RangesException.TooOld if the function reads for longer, or 32 MiB of a range are overwritten meanwhile
     */
    public <T extends @Nullable Object> T view(Function<? super View, ? extends T> work) {
        return view(client.view(), work);
    }

    /**
     * Reads a consistent, possibly stale snapshot of all ranges. Each range is read from its nearest replica. The
     * snapshot may lack this client's own writes. With {@link IntervalClock#hybrid}, the snapshot's age is accurate
     * only to within the clock skew between the hosts.
     *
     * @param maxAge the maximum staleness, capped at 30 s
     * @param work the function to run; it may read until the snapshot is 60 s old
     * @param <T> the result type
     * @return the function's result
     * @throws RangesException.TooOld if the function reads for longer, or 32 MiB of a range are overwritten meanwhile
     * @throws IllegalArgumentException if the age is negative
     */
    public <T extends @Nullable Object> T view(Duration maxAge, Function<? super View, ? extends T> work) {
        if (maxAge.isNegative()) {
            throw new IllegalArgumentException("maxAge " + maxAge + " must not be negative");
        }
        return view(maxAge.isZero() ? client.view() : client.view(maxAge), work);
    }

    private <T extends @Nullable Object> T view(SnapshotRead snapshotRead, Function<? super View, ? extends T> work) {
        checkOutsideTransaction();
        View view = new View(this, snapshotRead);
        T result;
        try {
            result = work.apply(view);
        } finally {
            view.end();
        }
        await(snapshotRead::end, false);
        return result;
    }

    /**
     * {@return the status of all ranges, in key order} This method queries each range. If a range does not respond, the
     * method waits until the deadline.
     */
    public List<RangeStatus> status() {
        List<RangeAdmin.Described> ranges = await(rangeAdmin::describe, false);
        unreachableHosts = ranges.stream()
                .map(RangeAdmin.Described::summary)
                .filter(Objects::nonNull)
                .flatMap(summary -> summary.getUnreachableList().stream())
                .distinct()
                .sorted()
                .toList();
        return ranges.stream().map(RangeStatus::of).toList();
    }

    /**
     * {@return the hosts that another host could not reach at the last call of {@link #status}, in ascending order}
     * Such a host has usually stopped. This method sends no request.
     */
    public List<Integer> unreachableHosts() {
        return unreachableHosts;
    }

    /**
     * Splits a range at a key. The range keeps serving requests during the split. The boundary remains until {@link
     * #merge} removes it. This operation is idempotent.
     *
     * @param table the key's table
     * @param key the lowest key of the upper range; the key need not have a value
     * @param <K> the key type
     * @throws PaxosException.OutcomeUnknown if the split takes more than five minutes or the hosts lack capacity; the
     *     split may still happen
     */
    public <K> void split(Table<K, ?> table, K key) {
        ByteString border = table.of(this).key(key);
        await(() -> rangeAdmin.split(border, BORDER_DEADLINE), true);
    }

    /**
     * Merges the range that starts at the given key into the preceding range. Both ranges keep serving requests during
     * the merge. Does nothing if no range starts at the key.
     *
     * @param table the key's table
     * @param key the lowest key of the upper range
     * @param <K> the key type
     * @throws PaxosException.OutcomeUnknown if the merge takes more than five minutes or the hosts lack capacity; the
     *     merge may still happen
     */
    public <K> void merge(Table<K, ?> table, K key) {
        ByteString border = table.of(this).key(key);
        await(() -> rangeAdmin.merge(border, BORDER_DEADLINE), true);
    }

    /**
     * Writes a consistent snapshot of all tables to a file, without blocking writers. The backup contains every write
     * that was acknowledged before this call, regardless of clock accuracy. The data is streamed, and the file appears
     * only when it is complete and durable. See {@code docs/guide/ranges.md}.
     *
     * <p>The backup may be much larger than the heap of the client or of any host. It continues if a leader fails, a
     * range splits or a replica moves. The file is not compressed, only its owner can read it, and it never replaces
     * another file. A killed process may leave a file whose name ends in {@code .partial}, which can be deleted.
     *
     * <p>The file is not encrypted, so this method first asks the hosts for their status, and refuses if one of them
     * encrypts its files. {@link #backup(Path, BackupKeys)} needs no status.
     *
     * @param file the file to create
     * @return the description of the backup
     * @throws UncheckedIOException if the file already exists or cannot be written
     * @throws RangesException.TooOld if a range could not keep its overwritten versions until they were read
     * @throws PaxosException.Unavailable if a range stays unavailable, or a host's version does not support backups
     * @throws PaxosException.NotExecuted if the cluster has an unfinished restore, a host encrypts its files, or no
     *     host sends its status
     */
    public RangesBackup backup(Path file) {
        return backup(file, null);
    }

    /**
     * Works like {@link #backup(Path)}, and encrypts the file with the {@linkplain BackupKeys#current current} key.
     *
     * <p>The key id, the timestamp, the number of ranges, and the number and total size of the keys and values remain
     * readable.
     *
     * @param file the file to create
     * @param keys the keys, or {@link BackupKeys#clearText}; null has the effect of {@link #backup(Path)}
     * @return the description of the backup
     * @throws UncheckedIOException if there is no current key, or the file already exists or cannot be written
     */
    public RangesBackup backup(Path file, @Nullable BackupKeys keys) {
        return backup(file, keys, progress -> {});
    }

    /**
     * Works like {@link #backup(Path, BackupKeys)}, and reports progress.
     *
     * @param file the file to create
     * @param keys the keys, or {@link BackupKeys#clearText}; null has the effect of {@link #backup(Path)}
     * @param progress called on the calling thread, possibly many times per second. If it throws an exception, the
     *     backup fails
     * @return the description of the backup
     */
    public RangesBackup backup(Path file, @Nullable BackupKeys keys, Consumer<? super RangesBackup.Progress> progress) {
        Objects.requireNonNull(progress, "progress");
        checkOutsideTransaction();
        CallbackFuture.checkMayBlock();
        try (BackupTask task = new BackupTask(this)) {
            BackupWriter.checkNew(file);
            task.pin();
            if (keys == null) {
                task.requireNoKeys();
            }
            try (BackupWriter writer = new BackupWriter(file, ClearText.toNull(keys))) {
                return task.copyTo(writer, progress);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Verifies a backup and writes it to this cluster, which must be empty but may have any number of hosts. The
     * boundaries that {@link #split} created are restored too. A restore is not atomic, so applications must not use
     * the cluster until this method has returned. To continue a failed restore, call this method again with the same
     * backup.
     *
     * <p>The second call skips the data that is already there. Until the restore has finished, backups and the restore
     * of any other file are refused. The restored values get new timestamps.
     *
     * @param file a file that {@link #backup} wrote
     * @return the description of the backup
     * @throws UncheckedIOException if the file cannot be read, is damaged or is encrypted; nothing was written
     * @throws PaxosException.NotExecuted if the cluster has data, or an unfinished restore of another backup
     * @throws PaxosException.OutcomeUnknown if the restore failed after it had begun to write
     */
    public RangesBackup restore(Path file) {
        return restore(file, null);
    }

    /**
     * Works like {@link #restore(Path)}, and also accepts an encrypted file. The whole file is authenticated before
     * anything is written.
     *
     * @param file a file that {@link #backup} wrote
     * @param keys the keys, or null if the file is not encrypted
     * @return the description of the backup
     * @throws UncheckedIOException if {@link RangesBackup#verify(Path, BackupKeys)} rejects the file, or the file is
     *     encrypted and {@code keys} is null; nothing was written
     */
    public RangesBackup restore(Path file, @Nullable BackupKeys keys) {
        return restore(file, keys, progress -> {});
    }

    /**
     * Works like {@link #restore(Path, BackupKeys)}, and reports progress.
     *
     * @param file a file that {@link #backup} wrote
     * @param keys the keys, or {@link BackupKeys#clearText}; null has the effect of {@link #backup(Path)}
     * @param progress called on the calling thread, possibly many times per second. If it throws an exception, the
     *     restore fails
     * @return the description of the backup
     */
    public RangesBackup restore(
            Path file, @Nullable BackupKeys keys, Consumer<? super RangesBackup.Progress> progress) {
        Objects.requireNonNull(progress, "progress");
        checkOutsideTransaction();
        CallbackFuture.checkMayBlock();
        try {
            return new RestoreTask(this, file, keys, progress).run();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Starts an asynchronous step and waits for it. Starts nothing if the thread is already interrupted. */
    <T> T await(Supplier<CompletableFuture<T>> step, boolean mayWrite) {
        groups.checkOpen();
        CallbackFuture.checkMayBlock();
        if (Thread.currentThread().isInterrupted()) {
            throw new PaxosException.Unavailable("the thread is interrupted; nothing was written");
        }
        try {
            return OutOfLine.get(step).get();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw mayWrite
                    ? new PaxosException.OutcomeUnknown("the thread was interrupted; the request may still take effect")
                    : new PaxosException.Unavailable("the thread was interrupted; nothing was written");
        } catch (ExecutionException e) {
            if (e.getCause() instanceof Error error) {
                throw error;
            }
            throw e.getCause() instanceof RuntimeException known ? known : new CompletionException(e.getCause());
        }
    }

    /**
     * Fails pending calls and stops the client's threads and connections, within one second. The hosts unlock any keys
     * that are still locked by this client's commits. This method is idempotent.
     */
    @Override
    public void close() {
        Delays.completeOnTimeout(
                        client.finished().handle((finished, failure) -> true),
                        false,
                        CLOSE_MILLIS,
                        TimeUnit.MILLISECONDS)
                .join();
        groups.close();
    }

    /** Configures a client; {@link #servers} is required. Not thread-safe. */
    public static final class Builder {

        private final HostClient.Builder hosts = HostClient.builder();
        private List<String> servers = List.of();
        private Supplier<Transport> transport = NettyTransport::tcp;
        private Duration deadline = HostGroups.DEADLINE;
        private IntervalClock clock = IntervalClock.hybrid();

        private Builder() {}

        /**
         * Sets the hosts to contact first. A subset is enough, because the client discovers the others.
         *
         * @param servers the addresses, each as {@code host:port}
         */
        public Builder servers(String... servers) {
            hosts.servers(servers);
            this.servers = List.of(servers);
            return this;
        }

        /**
         * Sets the timeout for one request, which is also how long a transaction or read keeps retrying. The default is
         * 10 s. If another client crashes during a commit, its locks remain until they expire. A call that waits for
         * those locks might give up too early if the timeout is below 3 s.
         *
         * @param deadline the timeout; positive
         */
        public Builder deadline(Duration deadline) {
            this.deadline = Objects.requireNonNull(deadline, "deadline");
            return this;
        }

        /**
         * Enables TLS. A client with neither TLS nor {@link #insecure} connects only to loopback addresses.
         *
         * @param tls the client's {@linkplain Tls#token token} or certificate
         */
        public Builder tls(Tls tls) {
            hosts.tls(tls);
            transport = () -> NettyTransport.tls(tls);
            return this;
        }

        /** Allows plaintext connections to any address, for hosts that use {@code NettyTransport.insecure()}. */
        public Builder insecure() {
            hosts.insecure();
            transport = NettyTransport::insecure;
            return this;
        }

        /**
         * Sets a clock with a guaranteed error bound, so that the client need not request the time from a host. Use it
         * only if the hosts also have bounded clocks. By default, or if the clock is unbounded, the client uses the
         * hosts' clock, and the round trip to a host widens the error bound. It never uses its own wall clock.
         */
        public Builder clock(IntervalClock clock) {
            this.clock = Objects.requireNonNull(clock, "clock");
            return this;
        }

        /**
         * Starts the client. It connects in the background. A call that is made meanwhile waits for the connection.
         *
         * @return the running client
         * @throws PaxosException.InvalidConfiguration if any settings are invalid; the message lists all of them
         */
        public Ranges start() {
            HostGroups groups = new HostGroups(hosts.deadline(deadline).start());
            return new Ranges(groups, groups.caller(clock, deadline), new HostSurvey(servers, transport, deadline));
        }
    }
}
