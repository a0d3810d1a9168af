package peerbench;

import static peerbench.Pairs.timed;

import dev.multipaxos.Codec;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.rocksdb.RocksStateMachine;
import dev.multipaxos.rocksdb.RocksStore;
import dev.multipaxos.rocksdb.RocksTransaction;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.SplittableRandom;
import org.rocksdb.Checkpoint;
import org.rocksdb.FlushOptions;
import org.rocksdb.RocksDB;

/** Times a checkpoint of a large RocksDB store in which one row has changed since the last checkpoint. */
final class CheckpointTimes {
    private static final Duration LONG = Duration.ofMinutes(10);
    private static final int ROWS_PER_MIB = 16;

    /** Writes the row with the number of the command. */
    private static final class Rows extends RocksStateMachine<Long, Long> {
        Rows(Path directory) {
            super(RocksStore.at(directory));
        }

        @Override
        protected Long apply(Context at, Long row, RocksTransaction transaction) {
            transaction.put(key(row), value(row));
            return row;
        }
    }

    private long rows;

    private CheckpointTimes() {}

    private static byte[] key(long row) {
        return ByteBuffer.allocate(Long.BYTES).putLong(row).array();
    }

    private static byte[] value(long row) {
        byte[] value = new byte[(1 << 20) / ROWS_PER_MIB];
        new SplittableRandom(row).nextBytes(value);
        return value;
    }

    static void measure(Pairs pairs) throws Exception {
        new CheckpointTimes().run(pairs, pairs.folder());
    }

    private void run(Pairs pairs, Path folder) throws Exception {
        try (PaxosNode<Long, Long> node = PaxosNode.builder(
                                new Rows(folder.resolve("store")), Codec.int64(), Codec.int64())
                        .member(1, Membership.of("1=127.0.0.1:" + Server.freePort()))
                        .storage(FileStorage.at(folder.resolve("journal")))
                        .transport(NettyTransport.tcp())
                        .start();
                RocksDB plain = RocksDB.open(folder.resolve("plain").toString());
                Checkpoint checkpoints = Checkpoint.create(plain);
                FlushOptions flush = new FlushOptions()) {
            for (; rows < (long) pairs.mib() * ROWS_PER_MIB; rows++) {
                node.propose(rows, LONG).join();
                plain.put(key(rows), value(rows));
            }
            node.snapshot().join();
            plain.flush(flush);
            pairs.once(
                    "checkpoint",
                    timed(() -> {
                        node.propose(++rows, LONG).join();
                        node.snapshot().join();
                    }),
                    timed(() -> {
                        plain.put(key(rows), value(rows));
                        checkpoints.createCheckpoint(
                                folder.resolve("plain-" + rows).toString());
                    }));
        }
    }
}
