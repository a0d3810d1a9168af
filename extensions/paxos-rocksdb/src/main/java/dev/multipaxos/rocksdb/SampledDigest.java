package dev.multipaxos.rocksdb;

import dev.multipaxos.util.OneLineLog;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Random;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Hashes a few consecutive rows of each column family. Which rows are hashed depends only on the data and the seed, so
 * equal replicas hash the same rows. The tombstones between the rows differ between members, so they can make a member
 * skip a digest, but never change its value. Owned by the apply thread.
 */
final class SampledDigest {
    private static final int ROWS = 256;
    private static final int BYTES = 256 << 10;
    private static final int HALVINGS_MAX = 32;
    private static final int FORWARD_DOUBLINGS_MAX = 4;
    private static final int BACKWARD_DOUBLINGS_MAX = 1; // A backward scan needs many comparisons for each row.

    /** The number of consecutive digests that may be skipped. They span about a minute. */
    private static final int SKIPPED_MAX = 6;

    private static final OneLineLog LOG = OneLineLog.of(SampledDigest.class);

    private final RocksReader state;
    private long skipsMax; // the limit of the current attempt; see RocksReader.scan
    private long slowDigests; // the number of consecutive digests that have met too many tombstones

    SampledDigest(RocksReader state) {
        this.state = state;
    }

    /**
     * {@return the digest; empty if too many tombstones are in the way} The {@link SpaceReclaimer} then removes them.
     * If that takes too long, this method reads through them, so that the member keeps being compared with the others.
     */
    OptionalLong compute(long seed) {
        try {
            skipsMax = SpaceReclaimer.SKIPS_MAX;
            long digest = hashFamilies(seed);
            slowDigests = 0;
            return OptionalLong.of(digest);
        } catch (Cursor.TooManyTombstonesException e) {
            if (++slowDigests <= SKIPPED_MAX) {
                return OptionalLong.empty();
            }
        }
        if (slowDigests == SKIPPED_MAX + 1) {
            LOG.info(
                    "{} has many deleted rows that are not compacted yet. Until they are, the comparison of the"
                            + " replicas reads through them, which delays commands",
                    state.database.path());
        }
        skipsMax = 0;
        return OptionalLong.of(hashFamilies(seed));
    }

    private long hashFamilies(long seed) {
        CRC32C checksum = new CRC32C();
        for (String family : state.database.declaredFamilies()) {
            Random random = new Random(seed * 0x9e3779b97f4a7c15L);
            byte[] lowest = first(family, KeyRange.all());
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
                hash(family, List.of(end), 1 << doublings, checksum);
            } else {
                byte[] start = randomKey(family, lowest, random);
                // The sample wraps around, so a small family is covered completely.
                hash(family, List.of(KeyRange.between(start, null), KeyRange.between(null, start)), 1, checksum);
            }
        }
        return checksum.getValue();
    }

    private void hash(String family, List<KeyRange> ranges, int scale, CRC32C checksum) {
        int rows = 0;
        long bytes = 0;
        for (KeyRange range : ranges) {
            try (Stream<KeyValue> scan = state.scan(family, range, skipsMax)) {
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
    private byte[] randomKey(String family, byte[] lowest, Random random) {
        byte[] low = lowest;
        byte[] high = first(family, KeyRange.all().reversed());
        for (int i = 0; i < HALVINGS_MAX && high != null && !Arrays.equals(low, high); i++) {
            byte[] middle = Arrays.compareUnsigned(low, high) < 0 ? middle(low, high) : middle(high, low);
            if (random.nextBoolean()) {
                low = Objects.requireNonNullElse(first(family, KeyRange.between(middle, null)), low);
            } else {
                high = first(family, KeyRange.between(null, middle).reversed());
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

    private byte @Nullable [] first(String family, KeyRange range) {
        try (Stream<KeyValue> scan = state.scan(family, range, skipsMax)) {
            return scan.findFirst().map(KeyValue::key).orElse(null);
        }
    }
}
