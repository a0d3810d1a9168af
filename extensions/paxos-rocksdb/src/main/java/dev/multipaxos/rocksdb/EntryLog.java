package dev.multipaxos.rocksdb;

import dev.multipaxos.DurableStateMachine.Entry;
import dev.multipaxos.StoreFailedException;
import dev.multipaxos.bytes.Bytes;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;

/**
 * Stores the library's own data in the database: the last applied slot, and the key-value entries that hold the client
 * sessions. Each command adds one entry and removes another. If each entry had its own RocksDB key, a command that
 * writes one key would cause three writes. To avoid that cost, this class writes one record per slot. Most records hold
 * only the entries that their slot changed. From time to time, a complete record holds all entries.
 * {@code docs/internals/wire.md} has the format. Owned by the apply thread.
 */
final class EntryLog {
    private static final byte CHANGES = 1;
    private static final byte ALL = 2;
    private static final int CHANGES_BYTES_MIN = 256 << 10;

    private final Database database;
    private final Map<Bytes, Bytes> entries = new HashMap<>();
    private long allBytes; // the size of the last complete record
    private long changesBytes; // the size of the records after it
    private long firstSlot; // no record has a lower slot
    private long completeSlot; // the slot of the last complete record

    EntryLog(Database database) {
        this.database = database;
    }

    static byte[] key(long slot) {
        return ByteBuffer.allocate(Long.BYTES).putLong(slot).array();
    }

    /** Reads the records, and returns the last slot; 0 if there is none. */
    long load() {
        long slot = 0;
        try (RocksIterator records = database.db().newIterator(database.libraryFamily())) {
            for (records.seekToFirst(); records.isValid(); records.next()) {
                slot = ByteBuffer.wrap(records.key()).getLong();
                decode(ByteBuffer.wrap(records.value()));
            }
            records.status();
        } catch (RocksDBException e) {
            throw database.failed(e);
        }
        return slot;
    }

    private void decode(ByteBuffer record) {
        byte kind = record.get();
        if (kind == ALL) {
            entries.clear();
        } else if (kind != CHANGES) {
            throw new StoreFailedException(
                    database.path() + " was written by a later version of paxos-rocksdb (record kind " + kind
                            + "). Start that version, or a later one",
                    null);
        }
        changesBytes += record.limit();
        while (record.hasRemaining()) {
            Bytes key = take(record, record.get());
            int length = record.getInt();
            update(new Entry(key, length < 0 ? null : take(record, length)));
        }
    }

    private static Bytes take(ByteBuffer from, int length) {
        byte[] bytes = new byte[length];
        from.get(bytes);
        return Bytes.wrap(bytes);
    }

    private void update(Entry entry) {
        if (entry.value() == null) {
            entries.remove(entry.key());
        } else {
            entries.put(entry.key(), entry.value());
        }
    }

    List<Entry> all() {
        return entries.entrySet().stream()
                .map(entry -> new Entry(entry.getKey(), entry.getValue()))
                .toList();
    }

    /** Applies the changes of a slot, and returns the slot's record. */
    byte[] record(long slot, List<Entry> changed) {
        changed.forEach(this::update);
        if (changesBytes < Math.max(CHANGES_BYTES_MIN, 4 * allBytes)) {
            byte[] record = encode(CHANGES, changed);
            changesBytes += Long.BYTES + record.length;
            return record;
        }
        byte[] record = encode(ALL, all());
        allBytes = record.length;
        changesBytes = 0;
        completeSlot = slot;
        return record;
    }

    /**
     * Deletes the records that precede the last complete record. Call this after that record has been written. A crash
     * between the write and the deletion is harmless.
     */
    void deleteSuperseded() {
        if (firstSlot < completeSlot) {
            delete(database, firstSlot, completeSlot);
            firstSlot = completeSlot;
        }
    }

    private static void delete(Database database, long from, long before) {
        try {
            database.db().deleteRange(database.libraryFamily(), database.writeOptions(), key(from), key(before));
        } catch (RocksDBException e) {
            throw database.failed(e);
        }
    }

    /**
     * Durably replaces all records with one complete record, or with none if the slot is 0. The database must not be in
     * use yet.
     */
    static void replace(Database database, long slot, List<Entry> all) {
        delete(database, 0, Long.MAX_VALUE);
        try {
            if (slot > 0) {
                database.db().put(database.libraryFamily(), database.writeOptions(), key(slot), encode(ALL, all));
            }
        } catch (RocksDBException e) {
            throw database.failed(e);
        }
        database.flush();
    }

    private static byte[] encode(byte kind, List<Entry> entries) {
        int size = 1;
        for (Entry entry : entries) {
            size += 1
                    + entry.key().length()
                    + Integer.BYTES
                    + (entry.value() == null ? 0 : entry.value().length());
        }
        ByteBuffer record = ByteBuffer.allocate(size).put(kind);
        for (Entry entry : entries) {
            Bytes key = entry.key();
            Bytes value = entry.value();
            record.put((byte) key.length()).put(key.array(), key.offset(), key.length());
            if (value == null) {
                record.putInt(-1);
            } else {
                record.putInt(value.length()).put(value.array(), value.offset(), value.length());
            }
        }
        return record.array();
    }
}
