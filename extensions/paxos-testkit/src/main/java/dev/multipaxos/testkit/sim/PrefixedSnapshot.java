package dev.multipaxos.testkit.sim;

import dev.multipaxos.Snapshot;
import dev.multipaxos.runtime.state.store.Resources;
import java.io.IOException;
import java.io.OutputStream;

/** A snapshot that contains the simulator's own state, followed by the snapshot of the state machine under test. */
record PrefixedSnapshot(Snapshot prefix, Snapshot captured) implements Snapshot, AutoCloseable {

    @Override
    public void writeTo(OutputStream out) throws IOException {
        prefix.writeTo(out);
        captured.writeTo(out);
    }

    @Override
    public void close() {
        Resources.closeSnapshot(captured);
    }
}
