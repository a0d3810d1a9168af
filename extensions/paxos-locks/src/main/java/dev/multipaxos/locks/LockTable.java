package dev.multipaxos.locks;

import dev.multipaxos.StateMachine;
import dev.multipaxos.runtime.state.locks.LockRules;
import dev.multipaxos.wire.locks.LockReply;
import dev.multipaxos.wire.locks.LockRequest;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Executes lock requests on a key-value store, for a state machine that has its own database. A state machine that
 * keeps its state in memory uses {@link LockStateMachine} instead. New applications need neither, because {@link
 * Locks#on} works with any state machine.
 *
 * <p>All replicated state is in the store. The table itself only tracks, on the local clock, how long ago each lock was
 * renewed. Each state machine instance must therefore create its own table. Queries may run concurrently with commands.
 * A malformed request changes nothing and gets an error reply.
 */
public final class LockTable {
    /** The prefix, in UTF-8, of all keys that the table uses. The application must not change these keys. */
    public static final String KEY_PREFIX = LockRules.KEY_PREFIX;

    /** Reads from the store. */
    @FunctionalInterface
    public interface Lookup {
        /**
         * Reads a key, including the changes of all earlier commands.
         *
         * @return the value, or null if there is none
         */
        byte @Nullable [] get(byte[] key);
    }

    private final LockRules rules;

    /** Creates the table of one state machine instance. */
    public LockTable() {
        this(System::nanoTime);
    }

    LockTable(LongSupplier clock) {
        this.rules = new LockRules(clock);
    }

    /**
     * Applies a command deterministically.
     *
     * @param at the context that the state machine received
     * @param command the bytes that {@link Locks} sent
     * @param get reads a key in the command's transaction
     * @param put writes a key and a value in that transaction
     * @param delete deletes a key in that transaction
     * @return the bytes to return to {@link Locks}
     */
    public byte[] apply(
            StateMachine.Context at,
            byte[] command,
            Lookup get,
            BiConsumer<byte[], byte[]> put,
            Consumer<byte[]> delete) {
        LockRequest request = LockRequest.parse(command);
        return request == null
                ? LockReply.of(LockReply.INVALID).encode()
                : rules.apply(at.logTime().toEpochMilli(), request, get::get, put, delete)
                        .encode();
    }

    /**
     * Executes a query. The result may depend on this replica's clock, so never call this method for a command.
     *
     * @param query the bytes that {@link Locks} sent
     * @param get reads a key in the query's view of the store
     * @return the bytes to return to {@link Locks}
     */
    public byte[] query(byte[] query, Lookup get) {
        LockRequest request = LockRequest.parse(query);
        return (request == null ? LockReply.of(LockReply.INVALID) : rules.query(request, get::get)).encode();
    }

    /**
     * Returns the {@linkplain StateMachine#topic topic} of a request, which identifies its lock.
     *
     * @param request a command or query
     * @return the topic, which starts with {@link #KEY_PREFIX}
     */
    public String topic(byte[] request) {
        LockRequest parsed = LockRequest.parse(request);
        return KEY_PREFIX + (parsed == null ? "" : parsed.name());
    }
}
