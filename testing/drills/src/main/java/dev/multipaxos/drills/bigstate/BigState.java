package dev.multipaxos.drills.bigstate;

import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.bytes.Bytes;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.SplittableRandom;

/**
 * A state that can have any size without occupying memory, because its content is generated from a digest of the
 * commands executed so far. A snapshot writes out the full state, and a restore verifies every 8-byte word of the
 * snapshot. Commands and queries both return the number of executed commands.
 */
final class BigState implements StateMachine<Bytes, Long> {
    private static final int BUFFER_BYTES = 64 << 10;

    private final long words;
    private long digest;
    private long count;

    /**
     * Creates a state.
     *
     * @param bytes the size of the state
     */
    BigState(long bytes) {
        this.words = bytes / Long.BYTES;
    }

    @Override
    public Long apply(Context at, Bytes command) {
        digest = 31 * digest + command.hashCode();
        return ++count;
    }

    @Override
    public Long query(Bytes query) {
        return count;
    }

    @Override
    public Snapshot snapshot() {
        long capturedDigest = digest;
        long capturedCount = count;
        return out -> {
            DataOutputStream data = new DataOutputStream(new BufferedOutputStream(out, BUFFER_BYTES));
            data.writeLong(capturedDigest);
            data.writeLong(capturedCount);
            data.writeLong(words);
            SplittableRandom content = new SplittableRandom(capturedDigest);
            for (long word = 0; word < words; word++) {
                data.writeLong(content.nextLong());
            }
            data.flush();
        };
    }

    @Override
    public void restore(InputStream in) throws IOException {
        DataInputStream data = new DataInputStream(new BufferedInputStream(in, BUFFER_BYTES));
        digest = data.readLong();
        count = data.readLong();
        long found = data.readLong();
        SplittableRandom content = new SplittableRandom(digest);
        for (long word = 0; word < found; word++) {
            if (data.readLong() != content.nextLong()) {
                throw new IOException(
                        "word " + word + " of " + found + " in the snapshot differs from the expected content");
            }
        }
    }
}
