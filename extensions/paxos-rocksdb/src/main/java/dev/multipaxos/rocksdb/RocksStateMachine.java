package dev.multipaxos.rocksdb;

import dev.multipaxos.CheckpointStateMachine;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StoreFailedException;
import dev.multipaxos.ViewStateMachine;
import dev.multipaxos.util.Directories;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;

/**
 * A state machine whose state is a RocksDB database. A subclass applies commands to a transaction and runs queries on a
 * view. This class opens, flushes, transfers, compares and closes the database. RocksDB's write-ahead log is off: after
 * a crash, the node replays the unflushed commands from its own journal.
 *
 * <p>If the disk is full or the database is corrupt, this member stops with a {@link StoreFailedException}, even if the
 * subclass catches that exception.
 *
 * <p><b>Corruption and divergence.</b> Corruption is found when a command, a query, a compaction or a checkpoint reads
 * the file. If a checkpoint finds it, the member keeps running and reports {@code STORAGE_DAMAGED}. To detect
 * divergence, the members periodically compare a {@linkplain #digest sample} of their rows.
 *
 * <p><b>Deleted rows.</b> The space of deleted rows comes back without further writes, and also after a restart. A
 * column family is compacted in the background once its deleted rows may make up a fifth of its size, and at least 1
 * MiB. A view keeps the rows that it can see, and a checkpoint keeps its files, so that space is freed when they are
 * released. The compaction needs free space for the remaining rows, up to 2 GiB, and a warning is logged if the disk
 * lacks it. A family with {@code setDisableAutoCompactions(true)} is not compacted.
 *
 * <p><b>Lost files.</b> A running member checks that the files of its store exist: every few seconds, and whenever it
 * is asked whether it is safe to stop. While a file is lost, a request for a checkpoint fails or waits, and does not
 * stop the member. The repair depends on the file:
 *
 * <ul>
 *   <li>A compaction writes table files ({@code *.sst}) again, at the latest in {@link #close}. It needs free space,
 *       all blob files, and the default {@code setMaxOpenFiles(-1)}.
 *   <li>If {@code LOCK} is lost, the member locks a new file.
 *   <li>If {@code CURRENT} or a host's {@code owner-*} is lost, the log tells the operator how to write the file again.
 *   <li>There is no repair for blob files, for {@code MANIFEST-*}, or for the whole directory. Without the manifest or
 *       the directory, the journal is not trimmed until the files are back.
 * </ul>
 *
 * <p>Files that return from another volume are copies, so the log then asks for a restart. The member still stops if
 * RocksDB itself fails: when it loses a file that a flush or compaction is just writing, must open a lost file, or must
 * write to a directory that is gone.
 *
 * <p>If earlier files were put back beside later ones, a start uses the manifest with the most writes. It refuses a
 * store whose highest {@code db-N} is not the newest, and names the directory to move out. Overwritten files cannot be
 * recovered.
 *
 * @param <C> the type of commands and client queries
 * @param <R> the type of their results
 */
public abstract class RocksStateMachine<C, R extends @Nullable Object>
        implements CheckpointStateMachine<C, R>, ViewStateMachine<C, R, RocksView> {
    private final RocksStore store;
    private final StoreDirectory directory;
    private final List<OpenStore> replaced = new ArrayList<>(); // databases that older views may still be reading
    private volatile @Nullable OpenStore current; // null while the store is closed
    private volatile boolean isSwitching; // whether a later database than the open one is expected

    /**
     * Creates a state machine without touching the disk.
     *
     * @param store the location and settings of the database
     */
    protected RocksStateMachine(RocksStore store) {
        this.store = Objects.requireNonNull(store, "store");
        this.directory = new StoreDirectory(store.directory());
    }

    /**
     * Applies a command, under the rules of {@link #apply(Context, Object)}.
     *
     * @param at the command's position in the log
     * @param transaction reads and changes the state; valid only during this call
     * @return the result for the caller
     */
    protected abstract R apply(Context at, C command, RocksTransaction transaction);

    @Override
    public R query(Context at, C query, RocksView view) {
        throw new UnsupportedOperationException(getClass().getName()
                + " does not support client queries: it does not implement query(Context, C, RocksView)");
    }

    /**
     * Called after the database was opened, and after a snapshot has replaced it. Rebuild any fields that are derived
     * from the state here.
     *
     * @param state the new state
     */
    protected void loaded(RocksReader state) {}

    /**
     * Returns the transaction for {@link #onTimer} and {@link #sessionEnded}.
     *
     * @param at the context that the method received
     * @return the transaction, which is valid only during that method and cannot be rolled back
     * @throws IllegalStateException if the context is that of a query
     */
    protected final RocksTransaction transaction(Context at) {
        return current().begin(at.slot());
    }

    /** {@return the current state, for code on the apply thread such as {@link #nextTimer} and watches} */
    public final RocksReader state() {
        return current().state();
    }

    /**
     * Returns a RocksDB property, for monitoring. Any thread may call this method. Properties differ between members,
     * so {@code apply} must not depend on them.
     *
     * @param family the column family
     * @param name the property, such as {@code rocksdb.total-sst-files-size}
     * @return the value; null if the store is closed or RocksDB has no such property
     */
    public final @Nullable String property(String family, String name) {
        OpenStore open = current;
        return open == null ? null : open.property(family, name);
    }

    /**
     * Hashes a sample of each column family. The sample depends on the slot number, so different calls cover different
     * keys. The result is empty for up to six calls in a row while many deleted rows await their compaction.
     *
     * <p>The sample has 256 rows per family. With a custom comparator, it covers only the start and the end of the
     * family. Other rows are compared only through the results of the commands that read them.
     */
    @Override
    public OptionalLong digest(Context at) {
        return current().digest(at.slot());
    }

    // ---- called by the library

    @Override
    public final R apply(Context at, C command) {
        RocksTransaction transaction = transaction(at);
        transaction.beginCommand();
        try {
            return apply(at, command, transaction);
        } finally {
            // If the subclass has caught and ignored a database failure, the result may be wrong. In that case, end()
            // throws.
            transaction.end();
        }
    }

    @Override
    public final RocksView view() {
        return current().view();
    }

    @Override
    public final long open(Consumer<Entry> entries) throws IOException {
        if (current != null) {
            throw new IllegalStateException("the state machine of " + store + " is already open: close its node first");
        }
        DatabaseImport.runIfDue(store, directory);
        Path path = directory.current();
        OpenStore opened = OpenStore.open(store, path, directory.isNew(path));
        current = opened;
        // Delete the databases that snapshots have replaced, but only after opening the current one. Opening it takes
        // RocksDB's lock, which proves that no other process uses the store.
        directory.checkNewest(store, path, opened.slot());
        directory.deleteAllBut(path);
        opened.entries().forEach(entries);
        loaded(opened.state());
        return opened.slot() > 0 ? opened.slot() : directory.isInitial(path) ? LOST : EXISTING_DATA;
    }

    @Override
    public final void executed(long slot, List<Entry> changed) {
        current().commit(slot, changed);
    }

    @Override
    public final long durableSlot() {
        return current().durableSlot();
    }

    @Override
    public final CompletableFuture<?> requestFlush() {
        return current().flushLater();
    }

    @Override
    public final Path storeDirectory() {
        return store.directory();
    }

    /** Also starts to write lost table files again. A subclass that overrides this method must call it. */
    @Override
    public String checkStoreFiles() {
        OpenStore open = current;
        if (open == null) {
            return "";
        }
        String lost = open.checkFiles();
        String problem = lost.isEmpty() ? directory.checkCurrent(open.path()) : lost;
        return !isSwitching && open.equals(current) ? problem : "";
    }

    @Override
    public final Path checkpointDirectory() {
        return directory.checkpoints();
    }

    @Override
    public final void checkpoint(Path target) throws IOException {
        current().checkpoint(target);
    }

    @Override
    public final void verifyCheckpoint(Path checkpoint) throws IOException {
        verifyCheckpoint(checkpoint, Directories.list(checkpoint));
    }

    @Override
    public final void verifyCheckpoint(Path checkpoint, List<Path> changed) throws IOException {
        try (Database copy = Database.open(store, checkpoint, Database.Mode.READ_ONLY)) {
            copy.verify(changed);
        } catch (StoreFailedException e) {
            // A lack of resources or a lost file can fail the verification too, so the store must confirm corruption.
            OpenStore open = current;
            if (e.getCause() instanceof RocksDBException cause
                    && (!StoreErrors.isCorruption(cause) || (open != null && !open.isCorrupt()))) {
                throw new IOException(checkpoint + " cannot be verified: " + cause.getMessage(), cause);
            }
            throw e;
        }
    }

    @Override
    public final List<Path> immutableFiles() throws IOException {
        Path database = directory.existing();
        return database == null
                ? List.of()
                : Directories.list(database).stream()
                        .filter(StoreDirectory::isImmutable)
                        .toList();
    }

    @Override
    public final void installCheckpoint(long slot, List<Entry> entries, Path checkpoint) throws IOException {
        OpenStore old = current();
        try (Database staged = Database.open(store, checkpoint, Database.Mode.EXISTING)) {
            EntryLog.replace(staged, slot, entries);
        }
        isSwitching = true;
        try {
            current = OpenStore.open(store, directory.promote(checkpoint, old.path()), false);
        } finally {
            isSwitching = false;
        }
        replaced.add(old);
        old.retire();
        replaced.removeIf(OpenStore::isClosed);
        loaded(state());
    }

    @Override
    public final Snapshot snapshot() {
        return CheckpointStateMachine.super.snapshot();
    }

    @Override
    public final void install(long slot, List<Entry> entries, InputStream in) throws IOException {
        CheckpointStateMachine.super.install(slot, entries, in);
    }

    /** Flushes and closes the database. A subclass that overrides this method must call it. */
    @Override
    public void close() {
        OpenStore open = current;
        current = null;
        replaced.forEach(OpenStore::close);
        replaced.clear();
        if (open != null) {
            open.close();
        }
    }

    private OpenStore current() {
        OpenStore open = current;
        if (open == null) {
            throw new IllegalStateException(store + " is not open: its node or group is not running");
        }
        return open;
    }
}
