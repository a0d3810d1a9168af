package peerbench.paxos;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.rocksdb.RocksStateMachine;
import dev.multipaxos.rocksdb.RocksStore;
import dev.multipaxos.rocksdb.RocksTransaction;
import java.nio.file.Path;
import java.util.function.LongSupplier;
import peerbench.Keys;

/**
 * Stores each command in RocksDB, under a key made from a running number. That number is kept only in memory, so do not
 * use this class in a benchmark that restarts nodes.
 */
final class RocksTable extends RocksStateMachine<Bytes, Long> {
    private final LongSupplier nextNumber;

    RocksTable(Path directory, LongSupplier nextNumber) {
        super(RocksStore.at(directory));
        this.nextNumber = nextNumber;
    }

    @Override
    protected Long apply(Context at, Bytes command, RocksTransaction transaction) {
        long number = nextNumber.getAsLong();
        transaction.put(Keys.of(number), command.toArray());
        return number;
    }
}
