package dev.multipaxos.rocksdb;

import dev.multipaxos.StoreFailedException;
import dev.multipaxos.util.ApplicationFailure;
import dev.multipaxos.util.Delays;
import dev.multipaxos.util.OneLineLog;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.ToIntBiFunction;
import org.jspecify.annotations.Nullable;
import org.rocksdb.AbstractComparator;
import org.rocksdb.AbstractNativeReference;
import org.rocksdb.ComparatorOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/**
 * Calls the Java comparators of one database, and keeps their exceptions away from RocksDB. RocksDB would take an
 * exception to mean "equal", and drop one of the two rows in its next flush or compaction. {@code
 * docs/decisions/0077-rocksdb-options-are-tried-and-guarded.md} explains the design. Thread-safe after {@link #opened}.
 */
final class ComparatorGuard implements AutoCloseable {
    private static final OneLineLog LOG = OneLineLog.of(ComparatorGuard.class);

    /**
     * How long a failed comparison waits for the background work to be cancelled. Cancelling needs RocksDB's mutex,
     * which the waiting thread holds if it is selecting files instead of writing rows.
     */
    private static final long CANCEL_TIMEOUT_SECONDS = 3;

    private static final int KEY_BUFFER_BYTES = 1_024;
    private static final ThreadLocal<ByteBuffer> KEY_BUFFERS = // room for two keys
            ThreadLocal.withInitial(() -> ByteBuffer.allocateDirect(2 * KEY_BUFFER_BYTES));

    /** Is set while a thread runs a query, and receives the failure of that query. */
    private static final ThreadLocal<@Nullable AtomicReference<@Nullable Failure>> QUERY = new ThreadLocal<>();

    interface Read<T> {
        @Nullable
        T run() throws RocksDBException;
    }

    private record Failure(String family, Throwable cause) {
        String text() {
            return what() + cause;
        }

        /** The comparator's message may quote a key. */
        String textWithoutData() {
            return what() + ApplicationFailure.describe(cause);
        }

        private String what() {
            return "the comparator of the column family \"" + family + "\" threw ";
        }
    }

    private record Order(AbstractComparator comparator, boolean usesDirectBuffers) {
        int compare(ByteBuffer one, ByteBuffer other) {
            // By default, RocksDB calls a comparator under a lock, so applications may share state between calls.
            synchronized (comparator) {
                // RocksDB resets its own buffers after the call, which fails if the comparator has rewound them.
                return comparator.compare(one.duplicate(), other.duplicate());
            }
        }

        ByteBuffer buffer(byte[] key, int index) {
            if (!usesDirectBuffers) {
                return ByteBuffer.wrap(key.clone());
            }
            ByteBuffer direct = key.length <= KEY_BUFFER_BYTES
                    ? KEY_BUFFERS.get().slice(index * KEY_BUFFER_BYTES, key.length)
                    : ByteBuffer.allocateDirect(key.length);
            return direct.put(key).flip();
        }
    }

    private final RocksStore store;
    private final Map<String, Order> orders = new HashMap<>(); // by family
    private final List<AbstractNativeReference> owned = new ArrayList<>();
    private final AtomicReference<@Nullable Failure> failure = new AtomicReference<>();
    private final Thread opener = Thread.currentThread();
    private final CompletableFuture<RocksDB> database = new CompletableFuture<>();
    private final CompletableFuture<Boolean> cancelled = new CompletableFuture<>();
    private boolean isStopped; // guarded by this

    ComparatorGuard(RocksStore store) {
        this.store = store;
    }

    /** {@return the comparator that RocksDB gets in place of the application's} */
    AbstractComparator wrap(String family, AbstractComparator comparator) {
        Order order = new Order(comparator, comparator.usingDirectBuffers());
        orders.put(family, order);
        return create(
                comparator.name(), order.usesDirectBuffers(), (one, other) -> compareOrFail(family, order, one, other));
    }

    private int compareOrFail(String family, Order order, ByteBuffer one, ByteBuffer other) {
        try {
            return order.compare(one, other);
        } catch (Throwable thrown) {
            failed(new Failure(family, thrown));
        }
        // The result is discarded, but RocksDB needs a consistent order to get to the end of its operation.
        try {
            return order.compare(one, other);
        } catch (Throwable again) {
            return one.compareTo(other);
        }
    }

    /** {@return a comparator that has a given name, and accepts all keys} */
    AbstractComparator standIn(String name) {
        return create(name, true, ByteBuffer::compareTo);
    }

    /**
     * Creates a comparator that does not shorten the keys in RocksDB's indexes, because a shortened key is an invented
     * one. The class must be anonymous: the constructor of its superclass already calls {@code name}.
     */
    private AbstractComparator create(String name, boolean isDirect, ToIntBiFunction<ByteBuffer, ByteBuffer> order) {
        ComparatorOptions options = new ComparatorOptions().setUseDirectBuffer(isDirect);
        AbstractComparator comparator = new AbstractComparator(options) {
            @Override
            public String name() {
                return name;
            }

            @Override
            public int compare(ByteBuffer one, ByteBuffer other) {
                return order.applyAsInt(one, other);
            }
        };
        owned.add(comparator);
        owned.add(options); // The native comparator keeps a pointer to its options.
        return comparator;
    }

    boolean isActive() {
        return !orders.isEmpty();
    }

    void opened(RocksDB db) {
        database.complete(db);
    }

    /**
     * Refuses a key that the family's comparator cannot compare with itself. The outcome does not depend on the stored
     * rows or their files, so it is the same on all members, and a command may catch the exception.
     */
    void checkKey(String family, byte @Nullable [] key) {
        Order order = orders.get(family);
        if (order == null || key == null) {
            return;
        }
        ByteBuffer buffer = order.buffer(key, 0);
        try {
            int unused = order.compare(buffer, buffer);
        } catch (RuntimeException thrown) {
            throw refusal(new Failure(family, thrown));
        }
    }

    /** Compares two accepted keys with the family's Java comparator, or bytewise if it has none. */
    int compare(String family, byte[] one, byte[] other) {
        Order order = orders.get(family);
        return order == null
                ? Arrays.compareUnsigned(one, other)
                : compareOrFail(family, order, order.buffer(one, 0), order.buffer(other, 1));
    }

    private static IllegalArgumentException refusal(Failure found) {
        return new IllegalArgumentException(
                "a key was refused, because " + found.text() + ". Use only keys and bounds that it accepts",
                found.cause());
    }

    /**
     * Runs a read that cannot influence the state. If a comparison fails, only this read fails. Otherwise a client
     * could stop one member after another by retrying its query.
     */
    <T> @Nullable T query(Read<T> read) throws RocksDBException {
        if (!isActive()) {
            return read.run();
        }
        AtomicReference<@Nullable Failure> ofQuery = new AtomicReference<>();
        QUERY.set(ofQuery);
        try {
            T result = read.run();
            refuseIfSet(ofQuery.get());
            return result;
        } catch (RocksDBException e) {
            refuseIfSet(ofQuery.get());
            throw e;
        } finally {
            QUERY.set(null);
        }
    }

    private static void refuseIfSet(@Nullable Failure found) {
        if (found != null) {
            throw refusal(found);
        }
    }

    /**
     * Handles a comparison that failed inside RocksDB. Unless it belongs to a query, the comparison does not return
     * until RocksDB has been told to shut down. RocksDB then discards the output of all flushes and compactions.
     */
    private void failed(Failure found) {
        AtomicReference<@Nullable Failure> ofQuery = QUERY.get();
        if (ofQuery != null) {
            ofQuery.compareAndSet(null, found);
            return;
        }
        if (failure.compareAndSet(null, found)) {
            Thread canceller = new Thread(this::cancelOnceOpen, "paxos-rocksdb-cancel");
            canceller.setDaemon(true);
            canceller.start();
            LOG.error("{} stops, because {}", store, found.text(), found.cause());
        }
        if (database.isDone() || !Thread.currentThread().equals(opener)) {
            cancelled.join();
        }
    }

    private void cancelOnceOpen() {
        CompletableFuture<?> unused =
                Delays.completeOnTimeout(cancelled, false, CANCEL_TIMEOUT_SECONDS, TimeUnit.SECONDS);
        unused = database.thenRun(this::stopBackgroundWork);
    }

    /** Makes RocksDB abandon its flushes and compactions for good. Call this before the database is closed. */
    synchronized void stopBackgroundWork() {
        if (isActive() && !isStopped) {
            isStopped = true;
            database.join().cancelAllBackgroundWork(false);
            cancelled.complete(true);
        }
    }

    /** Throws if a comparison has failed outside a query. */
    void checkHealthy() {
        Failure found = failure.get();
        if (found != null) {
            throw new StoreFailedException(
                    store + " has stopped, because " + found.textWithoutData()
                            + ". Nothing was flushed after that, and the journal has all unflushed commands."
                            + " Correct the comparator, and restart this member. Do not delete files of the store",
                    found.cause());
        }
    }

    @Override
    public void close() {
        owned.forEach(AbstractNativeReference::close);
    }
}
