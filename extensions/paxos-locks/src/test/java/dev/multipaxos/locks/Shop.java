package dev.multipaxos.locks;

import dev.multipaxos.Codec;
import dev.multipaxos.GroupHandle;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.rocksdb.RocksStateMachine;
import dev.multipaxos.rocksdb.RocksStore;
import dev.multipaxos.rocksdb.RocksTransaction;
import dev.multipaxos.rocksdb.RocksView;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;

/**
 * The guide's example of a state machine that shares its cluster with locks. Its own state is a sum. It can take over
 * the log and snapshots of a cluster that ran the {@code Counter} fixture.
 */
final class Shop implements StateMachine<Shop.Message, Shop.Message> {
    sealed interface Message {}

    record Amount(long value) implements Message {}

    @SuppressWarnings("ArrayRecordComponent")
    record LockCall(byte[] bytes) implements Message {}

    static final Codec<Message> CODEC = Codec.of(
            message -> message instanceof LockCall call
                    ? call.bytes()
                    : Codec.int64().encode(((Amount) message).value()).toArray(),
            bytes -> bytes.length == Long.BYTES
                    ? new Amount(ByteBuffer.wrap(bytes).getLong())
                    : new LockCall(bytes));

    private long sum;
    private final LockStateMachine locks = new LockStateMachine();

    @Override
    public Message apply(Context at, Message command) {
        if (command instanceof LockCall call) {
            return new LockCall(locks.apply(at, call.bytes()));
        }
        sum += ((Amount) command).value();
        return new Amount(sum);
    }

    @Override
    public Message query(Message query) {
        return query instanceof LockCall call ? new LockCall(locks.query(call.bytes())) : new Amount(sum);
    }

    @Override
    public Snapshot snapshot() {
        long captured = sum;
        Snapshot ofLocks = locks.snapshot();
        return out -> {
            new DataOutputStream(out).writeLong(captured);
            ofLocks.writeTo(out);
        };
    }

    @Override
    public void restore(InputStream in) throws IOException {
        sum = new DataInputStream(in).readLong();
        locks.restore(in);
    }

    static Locks.Builder locks(GroupHandle<Message, Message> group) {
        return Locks.builder(group, LockCall::new, result -> ((LockCall) result).bytes());
    }

    /** Keeps the locks in RocksDB, and echoes other commands. */
    static final class Stored extends RocksStateMachine<Message, Message> {
        Stored(Path directory) {
            super(RocksStore.at(directory));
        }

        private final LockTable locks = new LockTable();

        @Override
        protected Message apply(Context at, Message command, RocksTransaction tx) {
            if (command instanceof LockCall call) {
                return new LockCall(locks.apply(at, call.bytes(), tx::get, tx::put, tx::delete));
            }
            return command;
        }

        @Override
        public Message query(Context at, Message query, RocksView view) {
            if (query instanceof LockCall call) {
                return new LockCall(locks.query(call.bytes(), view::get));
            }
            return query;
        }
    }
}
