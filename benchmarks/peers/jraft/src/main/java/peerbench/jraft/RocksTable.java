package peerbench.jraft;

import com.alipay.sofa.jraft.Closure;
import com.alipay.sofa.jraft.Iterator;
import com.alipay.sofa.jraft.Status;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.CompressionType;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;
import peerbench.Keys;

/**
 * Stores each command in RocksDB in the cheapest way: one write batch per {@link #apply} call, without a write-ahead
 * log or client sessions.
 */
final class RocksTable {
    private final RocksDB db;
    private final WriteOptions withoutLog;

    RocksTable(Path directory) throws RocksDBException {
        RocksDB.loadLibrary();
        Options options = new Options()
                .setCreateIfMissing(true)
                .setCompressionType(CompressionType.LZ4_COMPRESSION)
                .setTableFormatConfig(new BlockBasedTableConfig().setFilterPolicy(new BloomFilter(10)));
        db = RocksDB.open(options, directory.toString());
        withoutLog = new WriteOptions().setDisableWAL(true);
    }

    void apply(Iterator commands, AtomicLong count) {
        List<Closure> waiting = new ArrayList<>();
        try (WriteBatch batch = new WriteBatch()) {
            for (; commands.hasNext(); commands.next()) {
                byte[] value = new byte[commands.getData().remaining()];
                commands.getData().duplicate().get(value);
                batch.put(Keys.of(count.incrementAndGet()), value);
                if (commands.done() != null) {
                    waiting.add(commands.done());
                }
            }
            db.write(withoutLog, batch);
        } catch (RocksDBException e) {
            throw new IllegalStateException(e);
        }
        waiting.forEach(done -> done.run(Status.OK()));
    }
}
