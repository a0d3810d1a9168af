package peerbench.paxos;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.rocksdb.RocksStateMachine;
import dev.multipaxos.rocksdb.RocksStore;
import dev.multipaxos.rocksdb.RocksTransaction;
import java.nio.file.Path;
import java.util.function.LongSupplier;
import peerbench.Keys;

/** Stores each command in RocksDB. The count of commands is not stored, so this suits only runs without restarts. */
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
