package dev.multipaxos.runtime.locks;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.multipaxos.wire.locks.Encoding;
import java.nio.ByteBuffer;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Stores the locks as keys and values. The store may be unable to list its keys, so the locks are also numbered without
 * gaps. A client can then look for abandoned locks by picking random numbers.
 */
final class LockRecords {
    private static final String VERSION = "version";
    private static final String COUNT = "count";
    private static final String LOCK = "lock/";
    private static final String INDEX = "index/";

    private final LockRules.Lookup store;

    LockRecords(LockRules.Lookup store) {
        this.store = store;
    }

    /**
     * {@return the highest number that was assigned as a fencing token or as the version of a caller's claim} Tokens
     * and versions come from one counter.
     */
    long version() {
        return number(VERSION);
    }

    void saveVersion(long version, BiConsumer<byte[], byte[]> put) {
        put.accept(key(VERSION), encode(version));
    }

    LockQueue queue(String name) {
        byte[] value = store.get(key(LOCK + name));
        return value == null ? new LockQueue(name) : LockQueue.decode(name, value);
    }

    /** {@return the lock whose number is {@code index} modulo the count of locks; an empty queue if there are none} */
    LockQueue sample(long index) {
        long count = number(COUNT);
        byte[] name = count == 0 ? null : store.get(key(INDEX + Math.floorMod(index, count)));
        return name == null ? new LockQueue("") : queue(Encoding.decode(name, Encoding::getText));
    }

    void save(LockQueue queue, BiConsumer<byte[], byte[]> put, Consumer<byte[]> delete) {
        if (queue.claims.isEmpty()) {
            long last = number(COUNT) - 1;
            if (queue.index != last) {
                saveAt(queue.index, sample(last), put);
            }
            delete.accept(key(INDEX + last));
            delete.accept(key(LOCK + queue.name));
            put.accept(key(COUNT), encode(last));
        } else if (queue.index < 0) {
            saveAt(number(COUNT), queue, put);
            put.accept(key(COUNT), encode(queue.index + 1));
        } else {
            put.accept(key(LOCK + queue.name), queue.encode());
        }
    }

    private static void saveAt(long index, LockQueue queue, BiConsumer<byte[], byte[]> put) {
        queue.index = index;
        put.accept(key(INDEX + index), new Encoding().putText(queue.name).toArray());
        put.accept(key(LOCK + queue.name), queue.encode());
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
