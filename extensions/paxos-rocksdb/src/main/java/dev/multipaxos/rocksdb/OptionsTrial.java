package dev.multipaxos.rocksdb;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.multipaxos.StoreFailedException;
import dev.multipaxos.util.Directories;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;

/**
 * Tries the application's options for one column family on a scratch database. RocksDB accepts many options when it
 * opens a database, and fails only when a certain operation is first used, which would then stop all members at once.
 * Options that have passed are not tried again in this process, so the groups of a host share one trial.
 */
final class OptionsTrial {
    private static final String FAMILY = RocksReader.DEFAULT_FAMILY;
    private static final byte[] DELETED = "deleted row of the trial".getBytes(UTF_8);

    /** The keys, which are also their values, in sorted order. Their lengths differ, to test prefix extractors. */
    private static final List<String> ROWS =
            List.of("", "a", "ab", "first row of the trial", "key", "long row".repeat(40), "second row of the trial");

    /** The sets of changed options that have passed, each with the merge operator that RocksDB recorded for it. */
    private static final Map<Set<String>, Optional<MergeOperatorId>> PASSED = new ConcurrentHashMap<>();

    private final RocksStore store;
    private final String family;
    private final Set<String> changes;
    private final RocksStore scratch;
    private String operation = "open a database";

    private OptionsTrial(RocksStore store, String family, FamilyOptions options, Set<String> changes) {
        this.store = store;
        this.family = family;
        this.changes = changes;
        this.scratch = store.scratch((name, ofScratch) -> {
            store.customize(family, ofScratch);
            options.copyMergeOperatorTo(ofScratch);
        });
    }

    /**
     * Checks that the options of a family work.
     *
     * @param changes the options of the database and of the family that differ from the library's defaults
     * @return the merge operator that RocksDB records for these options
     * @throws IllegalArgumentException if an operation does not work
     */
    static @Nullable MergeOperatorId check(RocksStore store, String family, FamilyOptions options, Set<String> changes)
            throws IOException {
        Optional<MergeOperatorId> operator = changes.isEmpty() ? Optional.empty() : PASSED.get(changes);
        if (operator == null) {
            synchronized (OptionsTrial.class) {
                operator = PASSED.get(changes);
                if (operator == null) {
                    operator = Optional.ofNullable(new OptionsTrial(store, family, options, changes).run());
                    PASSED.put(Set.copyOf(changes), operator);
                }
            }
        }
        return operator.orElse(null);
    }

    private @Nullable MergeOperatorId run() throws IOException {
        Path original = scratch.directory().resolve("database");
        Path checkpoint = scratch.directory().resolve("checkpoint");
        Directories.delete(scratch.directory());
        Directories.create(scratch.directory());
        try {
            try (Database database = Database.open(scratch, original, Database.Mode.CREATE)) {
                use(database);
                operation = "create a checkpoint";
                database.checkpoint(checkpoint);
            }
            expect(StoreDirectory.isDatabase(checkpoint));
            operation = "verify a checkpoint";
            try (Database database = Database.open(scratch, checkpoint, Database.Mode.READ_ONLY)) {
                database.verify();
            }
            operation = "install a checkpoint";
            try (Database database = Database.open(scratch, checkpoint, Database.Mode.EXISTING)) {
                expect(new EntryLog(database).load() == 1);
                readView(database);
            }
            return StoredOptions.of(checkpoint).mergeOperator(FAMILY);
        } catch (RocksDBException e) {
            throw failure(e);
        } catch (StoreFailedException | IOException e) {
            if (e.getCause() instanceof RocksDBException cause) {
                throw failure(cause);
            }
            throw e;
        } finally {
            Directories.delete(scratch.directory());
        }
    }

    private void use(Database database) throws RocksDBException {
        RocksTransaction transaction = new RocksTransaction(database);
        try {
            operation = "write and read in a transaction";
            transaction.begin();
            ROWS.forEach(row -> transaction.put(row.getBytes(UTF_8), row.getBytes(UTF_8)));
            transaction.put(DELETED, DELETED);
            transaction.delete(DELETED);
            read(transaction);
            transaction.commit(1, new EntryLog(database).record(1, List.of()));
        } finally {
            transaction.dispose();
        }
        operation = "read from a snapshot";
        readView(database);
        operation = "delete a range of keys and flush";
        EntryLog.replace(database, 1, List.of());
        operation = "read from a file";
        readView(database);
        operation = "compact its files";
        database.db().compactRange();
    }

    private void readView(Database database) {
        try (RocksView view = new RocksView(database, closed -> {})) {
            read(view);
        }
    }

    private void read(RocksReader reader) {
        List<String> forwards = values(reader, KeyRange.all());
        List<String> backwards = new ArrayList<>(values(reader, KeyRange.all().reversed()));
        Collections.reverse(backwards);
        expect(forwards.stream().sorted().toList().equals(ROWS) && backwards.equals(forwards));
        byte[] bound = forwards.get(1).getBytes(UTF_8);
        expect(values(reader, KeyRange.between(bound, null)).equals(forwards.subList(1, ROWS.size())));
        expect(values(reader, KeyRange.between(null, bound).reversed()).equals(forwards.subList(0, 1)));
        for (String row : ROWS) {
            byte[] key = row.getBytes(UTF_8);
            expect(Arrays.equals(reader.get(key), key));
        }
        expect(reader.get(DELETED) == null);
    }

    private static List<String> values(RocksReader reader, KeyRange range) {
        try (Stream<KeyValue> rows = reader.scan(range)) {
            return rows.limit(ROWS.size() + 1)
                    .map(row -> new String(row.value(), UTF_8))
                    .toList();
        }
    }

    private void expect(boolean isRight) {
        if (!isRight) {
            throw new IllegalArgumentException(refusal("The result was wrong"));
        }
    }

    private RuntimeException failure(RocksDBException cause) {
        return StoreErrors.isLackOfResources(cause)
                ? StoreErrors.failure(store, cause)
                : new IllegalArgumentException(refusal("RocksDB reports: " + cause.getMessage()), cause);
    }

    private String refusal(String detail) {
        return store + " does not support the options " + changes + " for the column family \"" + family
                + "\", because RocksDB could not " + operation + " with them in a trial. " + detail
                + ". Correct withOptions or withFamilyOptions. The store's data is unchanged";
    }
}
