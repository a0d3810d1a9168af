package peerbench;

import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.bytes.Bytes;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.concurrent.atomic.LongAdder;

/** Counts the commands of a group. */
final class CommandCounter implements StateMachine<Bytes, Long> {
    private static final LongAdder SLOTS = new LongAdder();

    private long count;
    private long slot;

    /** Returns how many slots with commands the groups of this process have executed. */
    static long slots() {
        return SLOTS.sum();
    }

    long count() {
        return count;
    }

    @Override
    public Long apply(Context at, Bytes command) {
        if (at.slot() != slot) {
            slot = at.slot();
            SLOTS.increment();
        }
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
