package dev.multipaxos.runtime.state.locks;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.multipaxos.wire.locks.Encoding;
import java.nio.ByteBuffer;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Stores the locks as keys and values. The store may be unable to list its keys, so the locks are also numbered without
 * gaps. A client can then look for abandoned locks by picking random numbers.
 */
final class LockRecords {
    private static final String VERSION = "version";
    private static final String COUNT = "count";
    private static final String LOCK = "lock/";
    private static final String INDEX = "index/";

    /** The keys and values of one lock table. */
    interface Store extends LockRules.Lookup {
        void put(byte[] key, byte[] value);

        void delete(byte[] key);

        /** {@return the queue under a key; an empty queue if there is none} A caller that changes it must save it. */
        default LockQueue getQueue(byte[] key, String name) {
            return new EncodedQueue(name, get(key));
        }

        default void putQueue(byte[] key, LockQueue queue) {
            put(key, queue.encode());
        }
    }

    private final Store store;

    LockRecords(Store store) {
        this.store = store;
    }

    /** Creates the records in the store of an application. */
    LockRecords(LockRules.Lookup get, BiConsumer<byte[], byte[]> put, Consumer<byte[]> delete) {
        this(new Store() {
            @Override
            public byte @Nullable [] get(byte[] key) {
                return get.get(key);
            }

            @Override
            public void put(byte[] key, byte[] value) {
                put.accept(key, value);
            }

            @Override
            public void delete(byte[] key) {
                delete.accept(key);
            }
        });
    }

    /**
     * {@return the highest number that was assigned as a fencing token or as the version of a caller's claim} Tokens
     * and versions come from one counter.
     */
    long version() {
        return number(VERSION);
    }

    void saveVersion(long version) {
        store.put(key(VERSION), encode(version));
    }

    LockQueue queue(String name) {
        return store.getQueue(key(LOCK + name), name);
    }

    /** {@return the lock whose number is {@code index} modulo the count of locks; an empty queue if there are none} */
    LockQueue sample(long index) {
        long count = number(COUNT);
        byte[] name = count == 0 ? null : store.get(key(INDEX + Math.floorMod(index, count)));
        return name == null ? new EncodedQueue("", null) : queue(Encoding.decode(name, Encoding::getText));
    }

    void save(LockQueue queue) {
        if (queue.first() == null) {
            long last = number(COUNT) - 1;
            if (queue.index != last) {
                saveAt(queue.index, sample(last));
            }
            store.delete(key(INDEX + last));
            store.delete(key(LOCK + queue.name));
            store.put(key(COUNT), encode(last));
        } else if (queue.index < 0) {
            saveAt(number(COUNT), queue);
            store.put(key(COUNT), encode(queue.index + 1));
        } else {
            store.putQueue(key(LOCK + queue.name), queue);
        }
    }

    private void saveAt(long index, LockQueue queue) {
        queue.index = index;
        store.put(key(INDEX + index), new Encoding().putText(queue.name).toArray());
        store.putQueue(key(LOCK + queue.name), queue);
    }

    private long number(String name) {
        byte[] value = store.get(key(name));
        return value == null ? 0 : Encoding.decode(value, ByteBuffer::getLong);
    }

    private static byte[] encode(long number) {
        return new Encoding().putLong(number).toArray();
    }

    static byte[] key(String name) {
        return (LockRules.KEY_PREFIX + name).getBytes(UTF_8);
    }
}
