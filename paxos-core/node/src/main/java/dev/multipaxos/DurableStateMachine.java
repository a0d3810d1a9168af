package dev.multipaxos;

import dev.multipaxos.bytes.Bytes;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A state machine that keeps its state in its own transactional store, such as a database. On startup, the state
 * machine resumes from the store instead of a snapshot. The store's data is never wiped, except by {@link #install}.
 *
 * <p><b>Contract.</b> For each slot, one transaction must store three things: the slot number, the library's key-value
 * entries (see below), and the changes that {@link #apply}, {@link #onTimer} and {@link #sessionEnded} made. The first
 * two are passed to {@link #executed}. After a restart, the store must contain either all three or none of them. Every
 * command then takes effect exactly once, regardless of crashes. Several slots may share a transaction, and a
 * transaction need not be durable immediately. After a crash, the store must hold the state as of {@link #durableSlot}
 * or of a later slot. The node then applies the remaining slots again.
 *
 * <p>The library keeps its client sessions in the store, in the form of entries. An entry consists of an opaque key of
 * at most 17 bytes and a value. At the next startup, {@link #open} must hand all entries back to the library. For each
 * slot, {@link #executed} receives only the entries that the slot changed. One special entry ties the store to the
 * node's data directory, and the node refuses to start with a store that belongs to another directory. The entries
 * differ between members, so {@link #digest} must not cover them.
 *
 * <p>All methods run on the node's apply thread or, before that thread exists, on the thread that starts the node.
 *
 * @param <C> the type of commands and client queries
 * @param <R> the type of their results
 */
public interface DurableStateMachine<C, R extends @Nullable Object> extends StateMachine<C, R>, StoreReporter {

    /**
     * A key-value pair that the library keeps in the store.
     *
     * @param key an opaque key of at most 17 bytes
     * @param value an opaque value, or null to remove the entry if it exists
     */
    record Entry(Bytes key, @Nullable Bytes value) {}

    /** The result of {@link #open} if the store is missing but may have existed before. */
    long LOST = -1;

    /**
     * The result of {@link #open} if the store holds data that was written before replication began, and has not stored
     * any slot yet. The data becomes the initial state of a new cluster. The node must bootstrap that cluster as its
     * only initial member, on an empty data directory. Members that are added later receive the data as a snapshot.
     */
    long EXISTING_DATA = -2;

    /**
     * Opens the store. The node calls this method once per run, before any other method. When this method returns, the
     * store's contents must be durable, and {@link #durableSlot} must report them as durable. This is required because
     * the node may then record in its log that it no longer needs the slots that the store has applied.
     *
     * @param entries receives all of the library's entries in the store, in any order
     * @return the last slot in the store, or 0 if the store is new. The result is {@link #EXISTING_DATA} if the store
     *     holds data that did not come from a log. The result is {@link #LOST} if the store is empty but may have lost
     *     its data. In that case, any state that the node's own log cannot supply is fetched from other members and
     *     passed to {@link #install}
     * @throws IOException if the store cannot be read; the node then does not start
     */
    long open(Consumer<Entry> entries) throws IOException;

    /**
     * Completes a slot. This method must store the following in one transaction: the slot number, the given entries,
     * and the changes that {@link #apply} has made since the previous slot. This method must not throw: an exception
     * stops the node.
     *
     * @param slot the slot number, which is one greater than in the previous call, except that it jumps ahead after the
     *     last slot of a restored backup. The slot may have made no changes
     * @param changed the library's entries that the slot changed
     */
    void executed(long slot, List<Entry> changed);

    /** {@return the last slot that would survive a machine crash} The node retains the log after this slot. */
    long durableSlot();

    /**
     * Replaces the store's contents, including the library's entries, with a snapshot from another member. This must
     * happen in one transaction, which is durable when the method returns.
     *
     * @param slot the last slot that the snapshot includes
     * @param entries all of the library's entries
     * @param in the data that {@link Snapshot#writeTo} wrote on the other member
     * @throws IOException if {@code in} fails or is malformed, or the store fails; the node then stops, and its next
     *     start uses the store's previous contents
     */
    void install(long slot, List<Entry> entries, InputStream in) throws IOException;

    /** This method is never called, because a durable state machine receives snapshots through {@link #install}. */
    @Override
    default void restore(InputStream in) {
        throw new UnsupportedOperationException(
                "a durable state machine receives snapshots through install, not restore");
    }
}
