package dev.multipaxos;

import java.io.IOException;
import java.io.OutputStream;

/**
 * The state of a {@link StateMachine} at one slot, captured so that it can be written while the state machine keeps
 * applying commands.
 */
@FunctionalInterface
public interface Snapshot {

    /**
     * Writes the captured state. This method runs on a library thread other than the apply thread. Only a startup
     * verifies that {@code restore} can read all of the output. Until then, the log after the previous snapshot is
     * retained, up to {@link Retention#unverifiedSnapshotLogBytes}.
     *
     * @param out the destination, which does not need to be closed or buffered. Any stream that wraps it, such as a
     *     {@link java.io.BufferedOutputStream}, must be flushed at the end
     * @throws IOException if {@code out} fails
     */
    void writeTo(OutputStream out) throws IOException;
}
