package dev.multipaxos.locks;

import dev.multipaxos.Codec;
import dev.multipaxos.GroupType;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.wire.locks.Encoding;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.Map;
import java.util.NavigableMap;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.LongSupplier;

/**
 * Keeps locks in memory. Run this state machine alone, or make it a field of your own state machine and pass lock
 * requests to it. New applications need neither, because {@link Locks#on} works with any state machine.
 *
 * <p>The snapshot is empty until locks are first used. A state machine that embeds this one can therefore still restore
 * its snapshots from before it had locks. For this to work, the embedding state machine must put the locks at the end
 * of its snapshot.
 */
public final class LockStateMachine implements StateMachine<byte[], byte[]> {
    /** The codec for both commands and results. */
    public static final Codec<byte[]> CODEC = Codec.of(bytes -> bytes, bytes -> bytes);

    /** The group type with which a host runs groups that contain only locks. */
    public static final GroupType<LockStateMachine, byte[], byte[]> TYPE =
            GroupType.of("multipaxos-locks", name -> new LockStateMachine(), CODEC, CODEC);

    private final NavigableMap<byte[], byte[]> records = new TreeMap<>(Arrays::compareUnsigned);
    private final LockTable table;

    /** Creates a state machine without locks. */
    public LockStateMachine() {
        this(System::nanoTime);
    }

    LockStateMachine(LongSupplier clock) {
        this.table = new LockTable(clock);
    }

    @Override
    public byte[] apply(Context at, byte[] command) {
        return table.apply(at, command, records::get, records::put, records::remove);
    }

    @Override
    public byte[] query(byte[] query) {
        return table.query(query, records::get);
    }

    @Override
    public String topic(byte[] commandOrQuery) {
        return table.topic(commandOrQuery);
    }

    @Override
    public OptionalLong digest(Context at) {
        long digest = 0;
        for (Map.Entry<byte[], byte[]> entry : records.entrySet()) {
            digest = 31 * (31 * digest + Arrays.hashCode(entry.getKey())) + Arrays.hashCode(entry.getValue());
        }
        return OptionalLong.of(digest);
    }

    @Override
    public Snapshot snapshot() {
        NavigableMap<byte[], byte[]> captured = new TreeMap<>(records);
        return target -> {
            if (captured.isEmpty()) {
                return;
            }
            DataOutputStream out = new DataOutputStream(target);
            out.writeByte(Encoding.FORMAT);
            out.writeInt(captured.size());
            for (Map.Entry<byte[], byte[]> entry : captured.entrySet()) {
                out.writeInt(entry.getKey().length);
                out.write(entry.getKey());
                out.writeInt(entry.getValue().length);
                out.write(entry.getValue());
            }
        };
    }

    @Override
    public void restore(InputStream source) throws IOException {
        records.clear();
        int format = source.read();
        if (format < 0) {
            return;
        } else if (format != Encoding.FORMAT) {
            throw new IOException("the snapshot of the locks has the unknown format " + format
                    + ": check that the state machine writes and reads it last, and that paxos-locks is up to date");
        }
        DataInputStream in = new DataInputStream(source);
        for (int left = in.readInt(); left > 0; left--) {
            records.put(readBytes(in), readBytes(in));
        }
    }

    private static byte[] readBytes(DataInputStream in) throws IOException {
        int length = in.readInt();
        byte[] bytes = in.readNBytes(Math.max(0, length));
        if (bytes.length != length) {
            throw new EOFException("the snapshot of the locks is truncated or corrupt");
        }
        return bytes;
    }
}
