package dev.multipaxos.transport.netty.server;

import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;

/** Counts the commands. The result of a command is the id of its session. */
class CountingMachine implements StateMachine<String, String> {
    long count;
    int snapshotPaddingBytes;

    @Override
    public String apply(Context at, String command) {
        count++;
        return String.valueOf(at.sessionId());
    }

    @Override
    public String query(String query) {
        return String.valueOf(count);
    }

    @Override
    public Snapshot snapshot() {
        long captured = count;
        return out -> {
            new DataOutputStream(out).writeLong(captured);
            out.write(new byte[snapshotPaddingBytes]);
        };
    }

    @Override
    public void restore(InputStream in) throws IOException {
        count = new DataInputStream(in).readLong();
        snapshotPaddingBytes = in.readAllBytes().length;
    }
}
