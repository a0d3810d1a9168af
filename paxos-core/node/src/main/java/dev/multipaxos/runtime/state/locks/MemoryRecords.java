package dev.multipaxos.runtime.state.locks;

import dev.multipaxos.DurableStateMachine.Entry;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.WireException;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The keys and values of a group's lock table, in memory. A record is saved as the length of its key (2 bytes), the key
 * and the value. In a state machine's own store, each record is an entry whose key is {@code l} and the first 16 bytes
 * of the SHA-256 of the record's key. Guarded by the {@link GroupLocks} that owns it.
 */
final class MemoryRecords implements LockRecords.Store {
    private static final byte ENTRY_KIND = 'l';
    private static final int ENTRY_KEY_BYTES = 17;

    /** A queue with more claims than this is indexed. Shorter ones stay encoded, which takes less memory. */
    private static final int ENCODED_CLAIMS_MAX = 8;

    private sealed interface Value {
        /** {@return the size of the stored form when the value was put} */
        int bytes();

        byte[] stored();
    }

    @SuppressWarnings("ArrayRecordComponent") // Values are never compared.
    private record Encoded(byte[] stored) implements Value {
        @Override
        public int bytes() {
            return stored.length;
        }
    }

    private record Indexed(IndexedQueue queue, int bytes) implements Value {
        @Override
        public byte[] stored() {
            return queue.encode();
        }
    }

    private final NavigableMap<byte[], Value> records = new TreeMap<>(Arrays::compareUnsigned);
    private final @Nullable NavigableSet<byte[]> changed; // null if the state machine has no store
    private long bytes;

    MemoryRecords(boolean isDurable) {
        changed = isDurable ? new TreeSet<>(Arrays::compareUnsigned) : null;
    }

    @Override
    public byte @Nullable [] get(byte[] key) {
        Value value = records.get(key);
        return value == null ? null : value.stored();
    }

    @Override
    public LockQueue getQueue(byte[] key, String name) {
        return records.get(key) instanceof Indexed indexed ? indexed.queue() : new EncodedQueue(name, get(key));
    }

    @Override
    public void put(byte[] key, byte[] value) {
        putValue(key, new Encoded(value));
    }

    @Override
    public void putQueue(byte[] key, LockQueue queue) {
        if (queue.size() <= ENCODED_CLAIMS_MAX) {
            put(key, queue.encode());
        } else {
            IndexedQueue indexed = queue instanceof IndexedQueue already ? already : new IndexedQueue(queue);
            putValue(key, new Indexed(indexed, indexed.bytes()));
        }
    }

    private void putValue(byte[] key, Value value) {
        delete(key);
        records.put(key, value);
        bytes += key.length + value.bytes();
    }

    @Override
    public void delete(byte[] key) {
        Value old = records.remove(key);
        bytes -= old == null ? 0 : key.length + old.bytes();
        if (changed != null) {
            changed.add(key);
        }
    }

    /** {@return the size of all keys and values} */
    long bytes() {
        return bytes;
    }

    /** {@return all records in their saved form} */
    List<Bytes> capture() {
        List<Bytes> all = new ArrayList<>(records.size());
        records.forEach((key, value) -> all.add(encode(key, value.stored())));
        return all;
    }

    /** Adds a record in its saved form. */
    void load(Bytes record) throws WireException {
        byte[] saved = record.toArray();
        int keyEnd = Character.BYTES
                + (saved.length < Character.BYTES ? 0 : ByteBuffer.wrap(saved).getChar());
        if (keyEnd > saved.length) {
            throw new WireException("a record of the locks is truncated", null);
        }
        put(Arrays.copyOfRange(saved, Character.BYTES, keyEnd), Arrays.copyOfRange(saved, keyEnd, saved.length));
    }

    static boolean isRecord(Entry entry) {
        return entry.key().length() == ENTRY_KEY_BYTES
                && entry.key().toByteBuffer().get() == ENTRY_KIND;
    }

    /** {@return the given entries, and those of the records that have changed since the last call} */
    List<Entry> withChanges(List<Entry> others) {
        if (changed == null || changed.isEmpty()) {
            return others;
        }
        List<Entry> all = new ArrayList<>(others);
        for (byte[] key : changed) {
            byte[] value = get(key);
            all.add(new Entry(entryKey(key), value == null ? null : encode(key, value)));
        }
        changed.clear();
        return all;
    }

    /** Records that the store already holds all records. */
    void markStored() {
        if (changed != null) {
            changed.clear();
        }
    }

    private static Bytes encode(byte[] key, byte[] value) {
        return Bytes.wrap(ByteBuffer.allocate(Character.BYTES + key.length + value.length)
                .putChar((char) key.length)
                .put(key)
                .put(value)
                .array());
    }

    private static Bytes entryKey(byte[] key) {
        try {
            return Bytes.wrap(ByteBuffer.allocate(ENTRY_KEY_BYTES)
                    .put(ENTRY_KIND)
                    .put(MessageDigest.getInstance("SHA-256").digest(key), 0, ENTRY_KEY_BYTES - 1)
                    .array());
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("this Java runtime lacks SHA-256", e);
        }
    }
}
