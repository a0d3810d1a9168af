package dev.multipaxos.ranges.machine;

import com.google.protobuf.ByteString;
import com.google.protobuf.Parser;
import dev.multipaxos.StoreFailedException;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.ranges.RangeStore;
import dev.multipaxos.ranges.proto.RangesProto.StoredBlock;
import dev.multipaxos.ranges.proto.RangesProto.StoredRange;
import dev.multipaxos.ranges.proto.RangesProto.Version;
import dev.multipaxos.ranges.wire.Counters;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The rows of one replica in a {@link RangeStore}. Each key starts with two numbers: one that identifies the replica on
 * its host, and a generation. Each installed snapshot is written as a new generation. Generation 0 has only one row,
 * which records the current generation.
 */
final class Rows {

    static final byte BLOCK = 'b';
    static final byte ENTRY = 'e';
    static final byte KEY = 'k';

    private static final int PREFIX_BYTES = 2 * Integer.BYTES + 1;
    private static final int PAGE_ROWS_MAX = 512;

    private final RangeStore.Reader store;
    private final int number;
    private final int generation;
    private List<RangeStore.Row> batch = new ArrayList<>();
    private long lastBlock;

    Rows(RangeStore.Reader store, int number, StoredRange head) {
        this.store = store;
        this.number = number;
        this.generation = head.getGeneration();
        this.lastBlock = head.getLastBlock();
    }

    /** {@return the lowest key of a generation} */
    static Bytes prefix(int number, int generation) {
        return Bytes.wrap(ByteBuffer.allocate(2 * Integer.BYTES)
                .putInt(number)
                .putInt(generation)
                .array());
    }

    private Bytes key(int kind, ByteString suffix) {
        ByteBuffer key = ByteBuffer.allocate(PREFIX_BYTES + suffix.size())
                .putInt(number)
                .putInt(generation)
                .put((byte) kind);
        suffix.copyTo(key);
        return Bytes.wrap(key.array());
    }

    static ByteString suffix(RangeStore.Row row) {
        return ByteString.copyFrom(
                row.key().array(), row.key().offset() + PREFIX_BYTES, row.key().length() - PREFIX_BYTES);
    }

    /** Reads a row from the store, regardless of the pending batch. */
    @Nullable
    Bytes get(byte kind, ByteString suffix) {
        return store.get(key(kind, suffix));
    }

    /** Adds a row to the pending batch. A null value deletes the row. */
    void put(byte kind, ByteString suffix, @Nullable Bytes value) {
        batch.add(new RangeStore.Row(key(kind, suffix), value));
    }

    List<RangeStore.Row> takeBatch() {
        List<RangeStore.Row> taken = batch;
        batch = new ArrayList<>();
        return taken;
    }

    long newBlockId() {
        return ++lastBlock;
    }

    long lastBlockId() {
        return lastBlock;
    }

    List<Version> getBlock(long id) {
        return parse(get(BLOCK, Counters.encode(id)), StoredBlock.parser()).getVersionsList();
    }

    void putBlock(long id, @Nullable StoredBlock block) {
        put(BLOCK, Counters.encode(id), block == null ? null : Bytes.wrap(block.toByteArray()));
    }

    /** Scans the store in pages that grow, so that a short scan reads little. A null end means all higher keys. */
    Iterator<RangeStore.Row> scan(byte kind, ByteString from, @Nullable ByteString to, boolean descending) {
        return new LazyIterator<>() {
            private Bytes low = key(kind, from);
            private Bytes high = to == null ? key(kind + 1, ByteString.EMPTY) : key(kind, to);
            private Iterator<RangeStore.Row> page = Collections.emptyIterator();
            private int limit = 2;
            private boolean hasEnded;

            @Override
            RangeStore.@Nullable Row compute() {
                if (!page.hasNext() && !hasEnded) {
                    fetch();
                }
                return page.hasNext() ? page.next() : null;
            }

            private void fetch() {
                List<RangeStore.Row> rows = store.scan(low, high, descending, limit);
                page = rows.iterator();
                limit = Math.min(8 * limit, PAGE_ROWS_MAX);
                hasEnded = rows.isEmpty();
                if (!hasEnded) {
                    Bytes last = rows.get(rows.size() - 1).key();
                    high = descending ? last : high;
                    low = descending ? low : Bytes.wrap(Arrays.copyOf(last.toArray(), last.length() + 1));
                }
            }
        };
    }

    /** Decodes a row that must exist. */
    <T> T parse(@Nullable Bytes value, Parser<T> parser) {
        try {
            if (value == null) {
                throw new IOException("a row is missing");
            }
            return parser.parseFrom(value.array(), value.offset(), value.length());
        } catch (IOException e) {
            throw new StoreFailedException(
                    store + " is corrupt: " + e.getMessage()
                            + ". Move the store away, keep the host's data directory, and restart this server: it fetches the ranges from the other servers. If there are none, restore a backup",
                    e);
        }
    }
}
