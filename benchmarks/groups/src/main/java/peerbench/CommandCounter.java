package peerbench;

import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.bytes.Bytes;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;

/** Counts the commands of a group. */
final class CommandCounter implements StateMachine<Bytes, Long> {
    private long count;

    long count() {
        return count;
    }

    @Override
    public Long apply(Context at, Bytes command) {
        return ++count;
    }

    @Override
    public Snapshot snapshot() {
        long captured = count;
        return out -> new DataOutputStream(out).writeLong(captured);
    }

    @Override
    public void restore(InputStream in) throws IOException {
        count = new DataInputStream(in).readLong();
    }
}
