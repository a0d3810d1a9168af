package dev.multipaxos.drills.ledger;

import dev.multipaxos.Codec;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.ranges.Ranges;
import dev.multipaxos.ranges.Table;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;

/**
 * The ledger's bulk data: numbered batches of incompressible documents. The content of a batch is computed from its
 * number, so it can be verified without a copy. Thread-safe.
 */
final class Documents {
    static final int BATCH_BYTES = 256 << 10;
    private static final int DOCUMENT_BYTES = 8 << 10;

    private final Ranges ranges;
    private final Table<String, Bytes> table;

    Documents(Ranges ranges) {
        this.ranges = ranges;
        this.table = ranges.table("documents", Codec.utf8(), Codec.bytes());
    }

    /** Writes a batch in one transaction. Idempotent. */
    void write(long batch) {
        List<Table.Entry<String, Bytes>> content = content(batch);
        ranges.transact(tx -> {
            content.forEach(document -> tx.put(table, document.key(), document.value()));
            return true;
        });
    }

    /** Reads a batch, and throws {@link LedgerFailure} unless every byte is correct. */
    void verify(long batch) {
        String prefix = prefix(batch);
        compare(
                batch,
                ranges.view(view -> view.scan(table, prefix, prefix + "~").toList()));
    }

    static void compare(long batch, List<Table.Entry<String, Bytes>> found) {
        List<Table.Entry<String, Bytes>> expected = content(batch);
        if (found.size() != expected.size()) {
            throw new LedgerFailure(found.size() + " documents start with " + prefix(batch) + ", but " + expected.size()
                    + " were written");
        }
        for (int i = 0; i < expected.size(); i++) {
            if (!expected.get(i).equals(found.get(i))) {
                throw new LedgerFailure("document " + expected.get(i).key() + " differs from what was written");
            }
        }
    }

    /** {@return the documents of a batch, in key order} */
    static List<Table.Entry<String, Bytes>> content(long batch) {
        SplittableRandom random = new SplittableRandom(batch);
        String prefix = prefix(batch);
        List<Table.Entry<String, Bytes>> content = new ArrayList<>();
        for (int i = 0; i < BATCH_BYTES / DOCUMENT_BYTES; i++) {
            byte[] document = new byte[DOCUMENT_BYTES];
            random.nextBytes(document);
            content.add(new Table.Entry<>(prefix + (100 + i), Bytes.wrap(document)));
        }
        return content;
    }

    /**
     * Returns the key prefix of a batch. The prefixes scatter the batches over the table, so that all of its ranges
     * grow.
     */
    private static String prefix(long batch) {
        return String.format(Locale.ROOT, "%016x-%d-", new SplittableRandom(batch).nextLong(), batch);
    }
}
