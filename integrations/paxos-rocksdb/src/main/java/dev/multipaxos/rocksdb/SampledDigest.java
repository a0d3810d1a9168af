package dev.multipaxos.rocksdb;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Hashes a few consecutive rows of each column family. Which rows are hashed depends only on the data and the seed, so
 * equal replicas hash the same rows.
 */
final class SampledDigest {
    private static final int ROWS = 256;
    private static final int BYTES = 256 << 10;
    private static final int HALVINGS_MAX = 32;
    private static final int FORWARD_DOUBLINGS_MAX = 4;
    private static final int BACKWARD_DOUBLINGS_MAX = 1; // A backward scan needs many comparisons for each row.

    private SampledDigest() {}

    static long of(RocksReader state, long seed) {
        CRC32C checksum = new CRC32C();
        for (String family : state.database.declaredFamilies()) {
            Random random = new Random(seed * 0x9e3779b97f4a7c15L);
            byte[] lowest = first(state, family, KeyRange.all());
            // Skip an empty family. The digest is then the same on a member that has not declared the family yet.
            if (lowest == null) {
                continue;
            }
            update(checksum, family.getBytes(StandardCharsets.UTF_8));
            if (state.database.keyOrder(family) == KeyOrder.CUSTOM) {
                // A custom comparator must see only the application's keys, so the sample can start only at an end. To
                // reach further rows, the length of the sample is doubled a random number of times.
                boolean isForwards = random.nextBoolean();
                int doublings = Math.min(
                        isForwards ? FORWARD_DOUBLINGS_MAX : BACKWARD_DOUBLINGS_MAX,
                        Integer.numberOfLeadingZeros(random.nextInt()));
                KeyRange end = isForwards ? KeyRange.all() : KeyRange.all().reversed();
                hash(state, family, List.of(end), 1 << doublings, checksum);
            } else {
                byte[] start = randomKey(state, family, lowest, random);
                // The sample wraps around, so a small family is covered completely.
                hash(state, family, List.of(KeyRange.between(start, null), KeyRange.between(null, start)), 1, checksum);
            }
        }
        return checksum.getValue();
    }

    private static void hash(RocksReader state, String family, List<KeyRange> ranges, int scale, CRC32C checksum) {
        int rows = 0;
        long bytes = 0;
        for (KeyRange range : ranges) {
            try (Stream<KeyValue> scan = state.scan(family, range)) {
                for (Iterator<KeyValue> each = scan.iterator();
                        rows < ROWS * scale && bytes < (long) BYTES * scale && each.hasNext();
                        rows++) {
                    KeyValue row = each.next();
                    update(checksum, row.key());
                    update(checksum, row.value());
                    bytes += row.key().length + row.value().length;
                }
            }
        }
    }

    private static void update(CRC32C checksum, byte[] bytes) {
        checksum.update(ByteBuffer.allocate(Integer.BYTES).putInt(bytes.length).array());
        checksum.update(bytes);
    }

    /**
     * Picks an existing key by repeatedly halving the range of keys, and keeping a random half. Seeking to random bytes
     * would not work: if the keys share a prefix, such a seek would almost never land among them.
     */
    private static byte[] randomKey(RocksReader state, String family, byte[] lowest, Random random) {
        byte[] low = lowest;
        byte[] high = first(state, family, KeyRange.all().reversed());
        for (int i = 0; i < HALVINGS_MAX && high != null && !Arrays.equals(low, high); i++) {
            byte[] middle = Arrays.compareUnsigned(low, high) < 0 ? middle(low, high) : middle(high, low);
            if (random.nextBoolean()) {
                low = Objects.requireNonNullElse(first(state, family, KeyRange.between(middle, null)), low);
            } else {
                high = first(state, family, KeyRange.between(null, middle).reversed());
            }
        }
        return low;
    }

    /** {@return a key above {@code lower} and not above {@code upper}} */
    private static byte[] middle(byte[] lower, byte[] upper) {
        int at = Arrays.mismatch(lower, upper);
        byte[] middle = upper.clone();
        middle[at] = (byte) (((at < lower.length ? lower[at] & 0xff : -1) + (upper[at] & 0xff) + 1) / 2);
        Arrays.fill(middle, at + 1, middle.length, (byte) 0);
        return middle;
    }

    private static byte @Nullable [] first(RocksReader state, String family, KeyRange range) {
        try (Stream<KeyValue> scan = state.scan(family, range)) {
            return scan.findFirst().map(KeyValue::key).orElse(null);
        }
    }
}
