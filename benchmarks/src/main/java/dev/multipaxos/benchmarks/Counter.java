package dev.multipaxos.benchmarks;

import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;

/** A state machine that adds its commands. Any query returns the sum. */
final class Counter implements StateMachine<Long, Long> {
    private long count;

    @Override
    public Long apply(Context at, Long delta) {
        count += delta;
        return count;
    }

    @Override
    public Long query(Long ignored) {
        return count;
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
