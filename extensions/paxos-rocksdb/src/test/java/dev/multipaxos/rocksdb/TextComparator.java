package dev.multipaxos.rocksdb;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.util.Comparator;
import org.rocksdb.AbstractComparator;
import org.rocksdb.ComparatorOptions;
import org.rocksdb.RocksDB;

/** Creates RocksDB comparators for keys that are text. */
final class TextComparator {
    static final Comparator<String> NUMERIC = Comparator.comparingLong(Long::parseLong);

    static {
        RocksDB.loadLibrary();
    }

    static final ComparatorOptions OPTIONS = new ComparatorOptions();

    private TextComparator() {}

    static AbstractComparator of(String name, Comparator<String> order) {
        return new AbstractComparator(OPTIONS) {
            @Override
            public String name() {
                return name;
            }

            @Override
            public int compare(ByteBuffer one, ByteBuffer other) {
                return order.compare(
                        UTF_8.decode(one).toString(), UTF_8.decode(other).toString());
            }
        };
    }
}
