package dev.multipaxos;

import java.io.IOException;
import java.io.OutputStream;

/**
 * The state of a {@link StateMachine} at one slot, captured so that it can be written while the state machine keeps
 * applying commands.
 *
 * <p>The library buffers at most 64 KiB of a snapshot, so a snapshot can be larger than the heap if {@link #writeTo}
 * streams it. There is no time limit for writing.
 *
 * <p>A snapshot that holds resources should also implement {@link AutoCloseable}. The library then closes it exactly
 * once, whether or not it was written. A snapshot of a {@link DurableStateMachine} can instead release its resources in
 * a {@code finally} block in {@link #writeTo}. If such a snapshot is not {@code AutoCloseable}, the library calls
 * {@code writeTo} even when it no longer needs the snapshot, so that the {@code finally} block runs. In that case, the
 * library passes a stream that fails on the first write.
 */
@FunctionalInterface
public interface Snapshot {

    /**
     * Writes the captured state. This method runs on a library thread, but not on the thread that applies commands. A
     * bug in this method or in {@link StateMachine#restore} could make the snapshot unreadable. The node would detect
     * this only when it restarts and restores the snapshot. Until then, the node keeps a fallback: the previous
     * snapshot and the journal (write-ahead log) that was written since. {@link Retention#unverifiedSnapshotLogBytes}
     * limits the size of that extra journal.
     *
     * @param out the destination, which does not need to be closed or buffered. If you wrap {@code out} in another
     *     stream, such as a {@link java.io.BufferedOutputStream}, flush that stream before returning
     * @throws IOException if {@code out} fails
     */
    void writeTo(OutputStream out) throws IOException;
}
