package dev.multipaxos.rocksdb;

import dev.multipaxos.DurableStateMachine;
import dev.multipaxos.util.Directories;
import dev.multipaxos.util.OneLineLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;

/**
 * The open database of a running replica. This class tracks the last applied slot and flushes the database. Only the
 * apply thread writes. Other threads read views (read-only snapshots of the database) and run flushes. The database
 * stays open until all views are closed and all flushes have ended.
 */
final class OpenStore {
    private static final OneLineLog LOG = OneLineLog.of(OpenStore.class);
    static final Executor FLUSHES = threads("paxos-rocksdb-flush");

    private final Database database;
    private final RocksMemory memory;
    private final EntryLog entries;
    private final RocksTransaction transaction;
    private final SampledDigest digest;
    private final Set<RocksView> views = ConcurrentHashMap.newKeySet();
    // A reference count. The state machine holds the first reference until it closes or replaces the database.
    private final AtomicInteger users = new AtomicInteger(1);
    private final AtomicLong durableSlot = new AtomicLong();
    private final CompletableFuture<Boolean> closed = new CompletableFuture<>();
    private volatile long slot;
    private volatile boolean isRetired;

    private OpenStore(Database database, RocksMemory memory) {
        this.database = database;
        this.memory = memory;
        this.entries = new EntryLog(database);
        this.slot = entries.load();
        this.durableSlot.set(slot);
        this.transaction = new RocksTransaction(database);
        this.digest = new SampledDigest(transaction);
    }

    static OpenStore open(RocksStore store, Path path, boolean isNew) throws IOException {
        Database database = Database.open(store, path, isNew ? Database.Mode.CREATE : Database.Mode.EXISTING);
        try {
            Path checkpoints = new StoreDirectory(store.directory()).checkpoints();
            if (Files.isDirectory(checkpoints)) { // An earlier release created it for all users.
                StorePermissions.restrictDirectory(checkpoints);
            }
            OpenStore opened = new OpenStore(database, store.memory());
            database.reclaimer().schedule();
            return opened;
        } catch (IOException | RuntimeException | Error e) {
            database.close();
            throw e;
        }
    }

    static Executor threads(String name) {
        ThreadPoolExecutor pool =
                new ThreadPoolExecutor(4, 4, 1, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), work -> {
                    Thread thread = new Thread(work, name);
                    thread.setDaemon(true);
                    return thread;
                });
        pool.allowCoreThreadTimeOut(true);
        return pool;
    }

    long slot() {
        return slot;
    }

    long durableSlot() {
        return durableSlot.get();
    }

    List<DurableStateMachine.Entry> entries() {
        return entries.all();
    }

    RocksReader state() {
        return transaction;
    }

    OptionalLong digest(long seed) {
        return digest.compute(seed);
    }

    RocksTransaction begin(long inSlot) {
        if (inSlot <= slot) {
            throw new IllegalStateException(
                    "only apply, onTimer and sessionEnded may change the state; slot " + inSlot + " is already stored");
        }
        transaction.begin();
        return transaction;
    }

    /** Writes the changes of a slot and the library's entries as one atomic batch. */
    void commit(long executed, List<DurableStateMachine.Entry> changed) {
        long bytes = transaction.commit(executed, entries.record(executed, changed));
        entries.deleteSuperseded();
        slot = executed;
        memory.written(this, bytes);
    }

    CompletableFuture<?> flushLater() {
        return database.files().untilDurable(() -> CompletableFuture.supplyAsync(this::flushIfOpen, FLUSHES));
    }

    private boolean flushIfOpen() {
        if (!acquire()) {
            return true; // A store that has been closed or replaced needs no flush.
        }
        try {
            return flush();
        } finally {
            release();
        }
    }

    private boolean flush() {
        memory.flushing(this);
        long written = slot; // Read before the flush, which may or may not include later slots.
        if (written > durableSlot.get() && database.tryFlush()) {
            durableSlot.accumulateAndGet(written, Math::max);
        }
        return written <= durableSlot.get();
    }

    void checkpoint(Path target) throws IOException {
        if (!flush() || !database.files().hasManifest()) {
            throw new IOException(database.path() + " has lost its manifest");
        }
        database.checkpoint(target);
    }

    Path path() {
        return database.path();
    }

    /** {@return the result of {@link LiveFiles#check}; empty if the database is closed} */
    String checkFiles() {
        if (!acquire()) {
            return "";
        }
        try {
            return database.files().check();
        } finally {
            release();
        }
    }

    /** {@return the result of {@link Database#isCorrupt}; false if the database is closed} */
    boolean isCorrupt() throws IOException {
        if (!acquire()) {
            return false;
        }
        try {
            return database.isCorrupt();
        } finally {
            release();
        }
    }

    RocksView view() {
        if (!acquire()) {
            throw new IllegalStateException("the database in " + database.path() + " is closed");
        }
        RocksView view = new RocksView(database, ended -> {
            views.remove(ended);
            release();
        });
        views.add(view);
        return view;
    }

    @Nullable
    String property(String family, String name) {
        if (!acquire()) {
            return null;
        }
        try {
            return database.db().getProperty(database.family(family), name);
        } catch (RocksDBException unknown) {
            return null;
        } finally {
            release();
        }
    }

    private boolean acquire() {
        return users.getAndUpdate(count -> count == 0 ? 0 : count + 1) > 0;
    }

    private void release() {
        if (users.decrementAndGet() > 0) {
            return;
        }
        try {
            memory.flushing(this);
            transaction.dispose();
            database.close();
            if (isRetired) {
                Directories.delete(database.path());
            }
        } catch (IOException e) {
            LOG.warn("the replaced database {} could not be deleted; the next start tries again", database.path(), e);
        } finally {
            closed.complete(true);
        }
    }

    /** Called when a snapshot has replaced the database. Closes and deletes the database once its views are closed. */
    void retire() {
        isRetired = true;
        release();
    }

    boolean isClosed() {
        return closed.isDone();
    }

    /** Closes the views that the application has left open, and then the database. Waits for a running flush. */
    void close() {
        views.forEach(RocksView::close);
        if (!isRetired) {
            release();
        }
        closed.join();
    }
}
