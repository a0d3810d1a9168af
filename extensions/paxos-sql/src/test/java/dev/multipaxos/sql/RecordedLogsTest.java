package dev.multipaxos.sql;

import java.io.IOException;
import java.nio.file.Path;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Replays logs of random transactions in format 1. Each slot must have the recorded response, digest and rows. The
 * library cannot write such logs, and the files must never be regenerated.
 */
@Tag("slow")
class RecordedLogsTest {
    private static final Path LOGS = Path.of("src/test/resources/golden/format-1/logs");

    @TempDir
    private Path directory;

    static IntStream tables() {
        return IntStream.range(0, 12);
    }

    static IntStream schemas() {
        return IntStream.rangeClosed(1, 30);
    }

    /** The logs have the tables and values of {@link RandomValuesTest}. Their last rows were those of plain SQLite. */
    @ParameterizedTest
    @MethodSource("tables")
    void unusual_values_in_unusual_tables_are_replayed_exactly(int table) throws IOException {
        RecordedLog.assertSameReplay(LOGS.resolve("values-" + table + ".gz"), directory, false);
    }

    /**
     * SQLite 3.54 wrote these logs. The foreign keys mix affinities and collations, and many values are equal under
     * some conversion. Some commands were appended long after their transactions ran, and so meet other rows.
     */
    @ParameterizedTest
    @MethodSource("schemas")
    @Tag("extended")
    void random_foreign_keys_are_replayed_as_sqlite_3_54_enforced_them(int schema) throws IOException {
        RecordedLog.assertSameReplay(LOGS.resolve("foreign-keys-" + schema + ".gz"), directory, false);
    }
}
