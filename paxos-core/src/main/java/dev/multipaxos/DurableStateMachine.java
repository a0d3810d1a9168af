package dev.multipaxos;

import dev.multipaxos.bytes.Bytes;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A state machine that keeps its state in its own transactional store, such as a database. On startup it resumes from
 * the store instead of a snapshot. Its data is never wiped, except by {@link #install}.
 *
 * <p><b>Contract.</b> The changes made by {@link #apply}, {@link #onTimer} and {@link #sessionEnded} must be stored in
 * one transaction with the slot and the entries passed to {@link #executed}, so that a restart sees all three or none.
 * Every command then takes effect exactly once, regardless of crashes. Several slots may share a transaction, and a
 * transaction need not be durable immediately. After a crash, the store must hold the state after some slot that is at
 * least {@link #durableSlot}, and the node applies the later slots again.
 *
 * <p>The library stores its sessions as entries: opaque keys of at most 17 bytes with values, which the store must
 * return at the next startup. Each slot comes with only the entries that it changed. One entry binds the store to the
 * node's data directory, and the node refuses to start with a store that belongs to another directory. The entries
 * differ between members, so {@link #digest} must not cover them.
 *
 * <p>All methods run on the node's apply thread or, before that thread exists, on the thread that starts the node.
 *
 * @param <C> the type of commands and client queries
 * @param <R> the type of their results
 */
public interface DurableStateMachine<C, R> extends StateMachine<C, R> {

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
     * The result of {@link #open} if the store holds data from before it was replicated, and no slot yet. The data
     * becomes the initial state of a new cluster. The node must bootstrap that cluster alone, on an empty data
     * directory; members that are added later receive the data as a snapshot.
     */
    long EXISTING_DATA = -2;

    /**
     * Opens the store. The node calls this method once per run, before any other. The store's contents must be durable
     * when it returns, and {@link #durableSlot} must reflect that, because the node may record in its log that it no
     * longer needs earlier slots.
     *
     * @param entries receives all of the library's entries in the store, in any order
     * @return the last slot in the store; 0 if the store is new; {@link #LOST} if it is empty but may have lost its
     *     data, in which case the node fetches the state that its log lacks from other members and passes it to {@link
     *     #install}; or {@link #EXISTING_DATA} if it holds data that did not come from a log
     * @throws IOException if the store cannot be read; the node then does not start
     */
    long open(Consumer<Entry> entries) throws IOException;

    /**
     * Completes a slot by storing, in one transaction, the changes that {@link #apply} made since the previous slot,
     * the slot number and the given entries. This method must not throw: an exception stops the node.
     *
     * @param slot the slot, one greater than the previous one; it may have changed nothing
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
     * @throws IOException if {@code in} fails or is malformed, or the store fails; the node then stops, and restarts
     *     from the store's previous contents
     */
    void install(long slot, List<Entry> entries, InputStream in) throws IOException;

    /** Never called: see {@link #install}. */
    @Override
    default void restore(InputStream in) {
        throw new UnsupportedOperationException(
                "a durable state machine receives snapshots through install, not restore");
    }
}
