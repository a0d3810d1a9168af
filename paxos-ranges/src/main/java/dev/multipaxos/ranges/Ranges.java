package dev.multipaxos.ranges;

import com.google.protobuf.ByteString;
import dev.multipaxos.Codec;
import dev.multipaxos.PaxosException;
import dev.multipaxos.ranges.client.Borders;
import dev.multipaxos.ranges.client.Caller;
import dev.multipaxos.ranges.client.RangeClient;
import dev.multipaxos.ranges.client.Sight;
import dev.multipaxos.ranges.client.Work;
import dev.multipaxos.transport.netty.HostClient;
import dev.multipaxos.transport.netty.Tls;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A client of a sorted map that {@link RangeServer}s keep in many groups. Transactions over any of its keys are
 * strictly serializable, whatever the clocks say. {@code docs/guide/ranges.md} has the rest.
 *
 * <p><b>Threads.</b> One client serves any number of threads. Each call waits for its result, and runs the function
 * that it is given on the calling thread. An interrupt ends the call with one of the failures below, and stays set.
 *
 * <p><b>Failures</b> are {@link RangesException}s and {@link PaxosException}s. Nothing was written unless
 * {@link PaxosException#mayHaveBeenApplied} says so; then the transaction takes effect as a whole or not at all.
 * Within a transaction, any other read or write of the same client throws {@link IllegalStateException}.
 */
public final class Ranges implements AutoCloseable {

    /** The longest key, in bytes as its codec makes them. */
    public static final int KEY_BYTES_MAX = 4 << 10;

    /** The longest value, in bytes as its codec makes them. */
    public static final int VALUE_BYTES_MAX = 256 << 10;

    private static final Duration BORDER_DEADLINE = Duration.ofMinutes(5);
    private static final long CLOSE_MILLIS = 500;

    private final HostGroups groups;
    private final Borders borders;
    private final ThreadLocal<Boolean> isInTransaction = ThreadLocal.withInitial(() -> false);
    final RangeClient client;

    private Ranges(HostGroups groups, Caller caller) {
        this.groups = groups;
        this.client = new RangeClient(caller);
        this.borders = new Borders(caller);
    }

    /**
     * Starts a client with the default settings. It connects by itself; calls wait for that.
     *
     * @param servers some of the hosts, {@code host:port} each
     * @return the client
     * @throws PaxosException.InvalidConfiguration if an address cannot be read, or there is none
     */
    public static Ranges connect(String... servers) {
        return builder().servers(servers).start();
    }

    /** {@return a builder} */
    public static Builder builder() {
        return new Builder();
    }

    /**
     * Names a table. That sends nothing: a table is there as soon as it has a key.
     *
     * @param name its name; letter case counts
     * @param keys how keys become bytes. Keys are equal and ordered as their unsigned bytes are
     * @param values how values become bytes
     * @param <K> keys
     * @param <V> values
     * @return the table
     * @throws IllegalArgumentException if the name is empty, has more than 255 bytes of UTF-8, or has control
     *     characters or spaces at its ends
     */
    public <K, V> Table<K, V> table(String name, Codec<K> keys, Codec<V> values) {
        return new Table<>(this, name, keys, values);
    }

    /**
     * Runs a function as a transaction, and again from its beginning whenever another transaction was in the way. So it
     * must have no other effects. An attempt that is bound to fail may see values that do not fit together: what the
     * function returns or throws then is dropped. What it throws otherwise is thrown here, and nothing is written.
     *
     * @param work reads and writes; at most 1,000,000 bytes in all, and at most 10,000 keys by scans
     * @param <T> its result
     * @return what the attempt that has committed has returned
     * @throws RangesException.Conflict if no attempt has committed by the deadline
     * @throws IllegalStateException if it is called within a transaction
     */
    public <T extends @Nullable Object> T transact(Function<? super Transaction, ? extends T> work) {
        Objects.requireNonNull(work, "work");
        checkOutsideTransaction();
        isInTransaction.set(true);
        try {
            return attempt(client.transaction(), work);
        } finally {
            isInTransaction.remove();
        }
    }

    /** What bypasses a transaction would be written again with each attempt, or read without being certified. */
    void checkOutsideTransaction() {
        if (isInTransaction.get()) {
            throw new IllegalStateException("this call would be no part of the transaction that it is made in: read"
                    + " and write with the Transaction that the function is given, and not with a Table or Ranges");
        }
    }

    private <T extends @Nullable Object> T attempt(Work steps, Function<? super Transaction, ? extends T> work) {
        while (true) {
            T result;
            try {
                result = new Transaction(this, steps).run(work);
            } catch (PaxosException e) {
                throw e;
            } catch (Exception | AssertionError | StackOverflowError e) { // Other languages throw checked ones, too.
                if (fitsTogether(steps, e)) {
                    throw e;
                }
                continue;
            }
            if (await(steps::commit, true)) {
                return result;
            }
        }
    }

    private boolean fitsTogether(Work steps, Throwable thrown) {
        steps.discardWrites();
        try {
            return await(steps::commit, false);
        } catch (RuntimeException e) {
            e.addSuppressed(thrown);
            throw e;
        }
    }

    /**
     * Reads one snapshot of all ranges. It hinders no writer, and the function runs once. It holds all that this client
     * has written or seen; with a clock that has a bound, all that any client has.
     *
     * @param work reads, for up to 60 s
     * @param <T> its result
     * @return what it has returned
     * @throws RangesException.TooOld if it reads for longer, or while 32 MiB of a range are overwritten
     */
    public <T extends @Nullable Object> T view(Function<? super View, ? extends T> work) {
        return view(client.view(), work);
    }

    /**
     * Reads one snapshot of all ranges that may be old, from the nearest copy of each. It may lack this client's own
     * writes. With {@link IntervalClock#hybrid} the age is off by as much as the hosts' clocks differ.
     *
     * @param maxAge how old it may be; more than 30 s count as 30 s
     * @param work reads, until the snapshot is 60 s old
     * @param <T> its result
     * @return what it has returned
     * @throws RangesException.TooOld if it reads for longer, or while 32 MiB of a range are overwritten
     * @throws IllegalArgumentException if the age is negative
     */
    public <T extends @Nullable Object> T view(Duration maxAge, Function<? super View, ? extends T> work) {
        if (maxAge.isNegative()) {
            throw new IllegalArgumentException("maxAge " + maxAge + " must not be negative");
        }
        return view(maxAge.isZero() ? client.view() : client.view(maxAge), work);
    }

    private <T extends @Nullable Object> T view(Sight sight, Function<? super View, ? extends T> work) {
        checkOutsideTransaction();
        View view = new View(this, sight);
        T result;
        try {
            result = work.apply(view);
        } finally {
            view.end();
        }
        await(sight::end, false);
        return result;
    }

    /** {@return all ranges in the order of their keys} It asks each, and waits until the deadline for a silent one. */
    public List<RangeStatus> status() {
        return await(borders::describe, false).stream().map(RangeStatus::of).toList();
    }

    /**
     * Has a range begin at a key, under load. The border stays until {@link #merge} takes it away. It is harmless to
     * repeat.
     *
     * @param table the key's table
     * @param key the lowest key of the upper range; it need not have a value
     * @param <K> keys
     * @throws PaxosException.OutcomeUnknown if it takes more than five minutes or the hosts have no room, and may still
     *     happen
     */
    public <K> void split(Table<K, ?> table, K key) {
        ByteString border = table.of(this).key(key);
        await(() -> borders.split(border, BORDER_DEADLINE), true);
    }

    /**
     * Merges the range that begins at a key into the one below, under load. If none begins there, nothing happens.
     *
     * @param table the key's table
     * @param key the lowest key of the upper range
     * @param <K> keys
     * @throws PaxosException.OutcomeUnknown if it takes more than five minutes or the hosts have no room, and may still
     *     happen
     */
    public <K> void merge(Table<K, ?> table, K key) {
        ByteString border = table.of(this).key(key);
        await(() -> borders.merge(border, BORDER_DEADLINE), true);
    }

    /** Begins a step and waits for it. A thread that is interrupted already begins nothing. */
    <T> T await(Supplier<CompletableFuture<T>> step, boolean mayWrite) {
        groups.checkOpen();
        if (Thread.currentThread().isInterrupted()) {
            throw new PaxosException.Unavailable("the thread is interrupted; nothing was written");
        }
        try {
            return step.get().get();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw mayWrite
                    ? new PaxosException.OutcomeUnknown("the thread was interrupted; what it asked for may take effect")
                    : new PaxosException.Unavailable("the thread was interrupted; nothing was written");
        } catch (ExecutionException e) {
            if (e.getCause() instanceof Error error) {
                throw error;
            }
            throw e.getCause() instanceof RuntimeException known ? known : new CompletionException(e.getCause());
        }
    }

    /**
     * Fails the calls that are open, and ends the client's threads and connections, within a second. What its commits
     * still hold then, the hosts let go of. Does nothing when called again.
     */
    @Override
    public void close() {
        client.finished()
                .exceptionally(failure -> null)
                .completeOnTimeout(null, CLOSE_MILLIS, TimeUnit.MILLISECONDS)
                .join();
        groups.close();
    }

    /** Describes a client; {@link #servers} must be given. It is for one thread at a time. */
    public static final class Builder {

        private final HostClient.Builder hosts = HostClient.builder();
        private Duration deadline = HostGroups.DEADLINE;
        private IntervalClock clock = IntervalClock.hybrid();

        private Builder() {}

        /**
         * Says whom to ask first. Some of the hosts are enough; the client learns of the others.
         *
         * @param servers {@code host:port} each
         * @return this
         */
        public Builder servers(String... servers) {
            hosts.servers(servers);
            return this;
        }

        /**
         * Changes how long the client waits for one answer, and for how long a transaction or a read begins new
         * attempts; 10 s unless called. Below 3 s a call may fail over keys that a dead client holds.
         *
         * @param deadline the deadline, positive
         * @return this
         */
        public Builder deadline(Duration deadline) {
            this.deadline = Objects.requireNonNull(deadline, "deadline");
            return this;
        }

        /**
         * Has the client use TLS; without unless called.
         *
         * @param tls who the client is, and whom it believes
         * @return this
         */
        public Builder tls(Tls tls) {
            hosts.tls(tls);
            return this;
        }

        /**
         * Gives the client a clock with a bound, which spares it asking a host for the time. Do so only if the hosts
         * have one, too. Unless called, or with a clock without a bound, the client uses that of the hosts.
         *
         * @param clock the clock
         * @return this
         */
        public Builder clock(IntervalClock clock) {
            this.clock = Objects.requireNonNull(clock, "clock");
            return this;
        }

        /**
         * Starts the client. It connects by itself; calls wait for that.
         *
         * @return the running client
         * @throws PaxosException.InvalidConfiguration if anything that was given makes no sense, naming all of it
         */
        public Ranges start() {
            HostGroups groups = new HostGroups(hosts.deadline(deadline).start());
            return new Ranges(groups, groups.caller(clock, deadline));
        }
    }
}
