package dev.multipaxos.compatibility;

import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.compatibility.JsonMessage.LastNumber;
import dev.multipaxos.compatibility.JsonMessage.LockCall;
import dev.multipaxos.compatibility.JsonMessage.Step;
import dev.multipaxos.compatibility.JsonMessage.Text;
import dev.multipaxos.locks.LockStateMachine;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;

/** Keeps {@link Lanes} and locks in the heap. Snapshots store locks and cursors in other formats than RocksDB does. */
final class HeapLanes implements StateMachine<JsonMessage, JsonMessage> {

    private final Lanes lanes = new Lanes();
    private final LockStateMachine locks = new LockStateMachine();

    @Override
    public JsonMessage apply(Context at, JsonMessage command) {
        if (command instanceof LockCall call) {
            return LockCall.of(locks.apply(at, call.bytes()));
        }
        Step step = (Step) command;
        step.checkIntact();
        return new Text(lanes.apply(at, step.text()));
    }

    @Override
    public JsonMessage query(JsonMessage query) {
        if (query instanceof LockCall call) {
            return LockCall.of(locks.query(call.bytes()));
        }
        return new Text(query instanceof LastNumber request ? lanes.query(request.lane()) : lanes.text());
    }

    @Override
    public Snapshot snapshot() {
        Snapshot ofLanes = lanes.snapshot();
        Snapshot ofLocks = locks.snapshot();
        return out -> {
            ByteArrayOutputStream bytes = new ByteArrayOutputStream();
            ofLanes.writeTo(bytes);
            new DataOutputStream(out).writeInt(bytes.size());
            bytes.writeTo(out);
            ofLocks.writeTo(out);
        };
    }

    @Override
    public void restore(InputStream in) throws IOException {
        lanes.restore(new ByteArrayInputStream(in.readNBytes(new DataInputStream(in).readInt())));
        locks.restore(in);
    }
}
