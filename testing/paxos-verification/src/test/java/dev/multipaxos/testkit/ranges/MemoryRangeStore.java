package dev.multipaxos.testkit.ranges;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.ranges.RangeStore;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A store in memory. Opening it again simulates a crash, which loses a random suffix of the unflushed changes. */
public final class MemoryRangeStore implements RangeStore {

    private static final Comparator<Bytes> ORDER = (one, other) -> Arrays.compareUnsigned(
            one.array(),
            one.offset(),
            one.offset() + one.length(),
            other.array(),
            other.offset(),
            other.offset() + other.length());

    private final SplittableRandom random;
    private final NavigableMap<Bytes, Bytes> durable = new TreeMap<>(ORDER);
    private final List<Consumer<NavigableMap<Bytes, Bytes>>> unflushed = new ArrayList<>();

    public MemoryRangeStore(SplittableRandom random) {
        this.random = random;
    }

    /** {@return the flushed rows} */
    Map<Bytes, Bytes> rows() {
        return durable;
    }

    @Override
    public Open open() {
        keepFirst(random.nextInt(unflushed.size() + 1));
        return new Image(durable);
    }

    private void keepFirst(int changes) {
        unflushed.subList(0, changes).forEach(change -> change.accept(durable));
        unflushed.clear();
    }

    private final class Image implements Open {
        private final NavigableMap<Bytes, Bytes> rows;

        Image(NavigableMap<Bytes, Bytes> source) {
            rows = new TreeMap<>(source);
        }

        @Override
        public @Nullable Bytes get(Bytes key) {
            return rows.get(key);
        }

        @Override
        public List<Row> scan(Bytes from, Bytes to, boolean descending, int limit) {
            NavigableMap<Bytes, Bytes> part = rows.subMap(from, true, to, false);
            Iterator<Map.Entry<Bytes, Bytes>> entries =
                    (descending ? part.descendingMap() : part).entrySet().iterator();
            List<Row> page = new ArrayList<>();
            while (page.size() < Math.min(limit, 5) && entries.hasNext()) {
                Map.Entry<Bytes, Bytes> entry = entries.next();
                page.add(new Row(entry.getKey(), entry.getValue()));
            }
            return page;
        }

        @Override
        public void write(List<Row> batch) {
            change(map -> batch.forEach(row -> map.compute(row.key(), (key, old) -> row.value())));
        }

        @Override
        public void delete(Bytes from, Bytes to) {
            change(map -> map.subMap(from, to).clear());
        }

        private void change(Consumer<NavigableMap<Bytes, Bytes>> change) {
            change.accept(rows);
            unflushed.add(change);
        }

        @Override
        public CompletableFuture<?> flush() {
            keepFirst(unflushed.size());
            return completedFuture(true);
        }

        @Override
        public Reader snapshot() {
            return new Image(rows);
        }

        @Override
        public void close() {}
    }
}
