package dev.multipaxos.rocksdb;

import dev.multipaxos.rocksdb.StagedWrites.Kind;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.WriteBatchWithIndex;

/**
 * Changes the state of a {@link RocksStateMachine}. A read sees every write that was made before it. The writes of a
 * slot are held in native memory, and reach the database atomically when the slot ends.
 */
public final class RocksTransaction extends RocksReader {
    /** The approximate memory that a row needs in a write buffer, besides its key and value. */
    private static final int ROW_OVERHEAD_BYTES = 32;

    /** Staged writes use the heap, so a command that writes more than this goes to the batch directly. */
    private static final int STAGED_BYTES_MAX = 8 << 20;

    private static final byte[] NO_VALUE = {};

    private final ReadOptions options = new ReadOptions();
    private WriteBatchWithIndex batch = new WriteBatchWithIndex(true);
    // Rolling the batch back takes as long as building it. After the first rollback of a slot, the writes of each
    // command are therefore staged here, and reach the batch when the command ends.
    private @Nullable StagedWrites staged;
    private @Nullable Thread writer; // the thread that applies a command; null between commands
    private boolean hasSavePoint; // whether the current command has written to the batch
    // Whether a command is being applied. This is false in onTimer and sessionEnded. This class is not told when those
    // methods begin, so it cannot roll back their writes.
    private boolean isCommand;
    private long version;
    private long bytes;
    private long commandStartBytes; // the value of bytes when the current command began or was rolled back
    private boolean hasDeleted; // in the current slot

    RocksTransaction(Database database) {
        super(database);
    }

    /** Sets the value of a key in the default family. */
    public void put(byte[] key, byte[] value) {
        put(DEFAULT_FAMILY, key, value);
    }

    /**
     * Sets the value of a key.
     *
     * @param family the column family
     */
    public synchronized void put(String family, byte[] key, byte[] value) {
        write(Kind.PUT, family, key, value);
    }

    /** Deletes a key of the default family, if it exists. */
    public void delete(byte[] key) {
        delete(DEFAULT_FAMILY, key);
    }

    /**
     * Deletes a key, if it exists.
     *
     * @param family the column family
     */
    public synchronized void delete(String family, byte[] key) {
        write(Kind.DELETE, family, key, NO_VALUE);
        hasDeleted = true;
    }

    /**
     * Deletes the keys of a range one by one. Later commands wait until this call returns, so split a deletion of
     * millions of keys across many commands.
     *
     * @param family the column family
     * @param range the keys
     */
    public void deleteRange(String family, KeyRange range) {
        scan(family, range).forEach(row -> delete(family, row.key()));
    }

    /**
     * Applies the family's merge operator to a key. Throws an {@link IllegalArgumentException} if there is no operator.
     *
     * @param family the column family
     */
    public synchronized void merge(String family, byte[] key, byte[] operand) {
        write(Kind.MERGE, family, key, operand);
    }

    /** Undoes the writes of the current command, and closes its scans. The command may write again afterwards. */
    public synchronized void rollback() {
        checkWritable();
        if (!isCommand) {
            throw new IllegalStateException("rollback works only in apply, not in onTimer or sessionEnded");
        }
        closeCursors();
        try {
            if (staged != null) {
                staged.clear();
            } else if (hasSavePoint) {
                hasSavePoint = false;
                batch.rollbackToSavePoint();
                staged = new StagedWrites();
            }
            commandStartBytes = bytes;
        } catch (RocksDBException e) {
            throw database.failed(e);
        }
    }

    private void write(Kind kind, String family, byte[] key, byte[] value) {
        checkWritable();
        ColumnFamilyHandle handle = database.family(family, key);
        if (kind == Kind.MERGE && !database.hasMergeOperator(family)) {
            throw new IllegalArgumentException("the column family \"" + family
                    + "\" has no merge operator: set one with RocksStore.withFamilyOptions");
        }
        version++;
        bytes += key.length + value.length + ROW_OVERHEAD_BYTES;
        try {
            if (staged != null && isCommand && bytes - commandStartBytes <= STAGED_BYTES_MAX) {
                staged.add(kind, handle, key, value);
                return;
            }
            if (!hasSavePoint) {
                hasSavePoint = true;
                batch.setSavePoint();
            }
            if (staged != null && isCommand) {
                releaseIterators();
                staged.copyTo(batch);
                stopStaging();
            }
            kind.write(batch, handle, key, value);
        } catch (RocksDBException e) {
            throw database.failed(e);
        }
    }

    private void stopStaging() {
        if (staged != null) {
            staged.close();
            staged = null;
        }
    }

    private void checkWritable() {
        checkOpen();
        if (!Thread.currentThread().equals(writer)) {
            throw new IllegalStateException(
                    "a transaction may write only during apply, onTimer or sessionEnded, and on their thread");
        }
    }

    synchronized void begin() {
        writer = Thread.currentThread();
    }

    synchronized void beginCommand() {
        isCommand = true;
        commandStartBytes = bytes;
        hasSavePoint = false;
    }

    synchronized void end() {
        writer = null;
        isCommand = false;
        closeCursors();
        checkOpen();
        if (staged != null) {
            try {
                staged.copyTo(batch);
                staged.clear();
            } catch (RocksDBException e) {
                throw database.failed(e);
            }
        }
    }

    /**
     * Writes the slot's batch together with its {@link EntryLog} record, and returns the approximate number of bytes
     * written.
     */
    synchronized long commit(long slot, byte[] record) {
        end();
        stopStaging();
        try {
            batch.put(database.libraryFamily(), EntryLog.key(slot), record);
            database.db().write(database.writeOptions(), batch);
        } catch (RocksDBException e) {
            throw database.failed(e);
        }
        database.checkHealthy(); // A comparison may have failed during the write.
        if (hasDeleted) {
            hasDeleted = false;
            database.reclaimer().schedule();
        }
        // Replace the batch instead of clearing it. A cleared batch keeps all the memory that it has ever allocated,
        // and a host may have thousands of batches.
        batch.close();
        batch = new WriteBatchWithIndex(true);
        long written = bytes + record.length + ROW_OVERHEAD_BYTES;
        bytes = 0;
        return written;
    }

    @Override
    byte @Nullable [] read(ColumnFamilyHandle family, byte[] key) throws RocksDBException {
        ComparatorGuard.Read<byte[]> unstaged = () -> batch.getFromBatchAndDB(database.db(), family, options, key);
        return staged == null
                ? unstaged.run()
                : staged.read(family, key, unstaged, bounds -> unstagedIterator(family, bounds));
    }

    @Override
    RocksIterator iterator(ColumnFamilyHandle family, ReadOptions bounds) {
        RocksIterator unstaged = unstagedIterator(family, bounds);
        return staged == null ? unstaged : staged.over(family, unstaged, bounds);
    }

    private RocksIterator unstagedIterator(ColumnFamilyHandle family, ReadOptions bounds) {
        return batch.newIteratorWithBase(family, database.db().newIterator(family, bounds), bounds);
    }

    @Override
    boolean isChangingState() {
        return writer != null;
    }

    @Override
    long version() {
        return version;
    }

    @Override
    void free() {
        stopStaging();
        batch.close();
        options.close();
    }
}
