package dev.multipaxos;

import java.io.IOException;
import java.io.OutputStream;

/**
 * The state of a {@link StateMachine} at one slot, captured so that it can be written while the state machine keeps
 * applying commands.
 *
 * <p>A snapshot that holds resources should also implement {@link AutoCloseable}. The library then closes it exactly
 * once, whether or not it was written. A snapshot of a {@link DurableStateMachine} can instead release its resources in
 * a {@code finally} block in {@link #writeTo}. If such a snapshot is not {@code AutoCloseable} and is no longer needed,
 * the library still calls {@code writeTo}, with a stream that fails on the first write.
 */
@FunctionalInterface
public interface Snapshot {

    /**
     * Writes the captured state. This method runs on a library thread other than the apply thread. Until the node
     * restarts, it does not know whether {@code restore} can read all of the output. As a fallback until then, the node
     * retains the journal that was written since the previous snapshot, up to the limit {@link
     * Retention#unverifiedSnapshotLogBytes}.
     *
     * @param out the destination, which does not need to be closed or buffered. If you wrap {@code out} in another
     *     stream, such as a {@link java.io.BufferedOutputStream}, flush that stream before returning
     * @throws IOException if {@code out} fails
     */
    void writeTo(OutputStream out) throws IOException;
}
