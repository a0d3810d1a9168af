package dev.multipaxos.rocksdb;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.multipaxos.util.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What the newest OPTIONS file of a database records. RocksDB writes such a file whenever it opens a database, and
 * copies it into checkpoints. RocksDB's own loader is not used, because it silently replaces a comparator or a merge
 * operator that it cannot create. Immutable.
 */
final class StoredOptions {
    private static final String PREFIX = "OPTIONS-";
    private static final String FAMILY_SECTION = "[CFOptions \"";
    private static final Set<String> NEEDED = Set.of(
            "rocksdb_version",
            "wal_dir",
            "comparator",
            "merge_operator",
            "num_levels",
            "compaction_filter",
            "compaction_filter_factory");

    /** The options without which the files of a column family cannot be opened or read. */
    record Family(String comparator, @Nullable MergeOperatorId mergeOperator, int levels) {}

    private final @Nullable Path file;
    private final Map<String, String> general = new HashMap<>(); // Values have one character per byte.
    private final Map<String, Map<String, String>> families = new HashMap<>();

    private StoredOptions(@Nullable Path file) {
        this.file = file;
    }

    /** Reads the options of a database. If the database has no OPTIONS file, the result records nothing. */
    static StoredOptions of(Path database) throws IOException {
        Path newest = Directories.list(database).stream()
                .filter(entry -> number(entry) >= 0)
                .max(Comparator.comparingLong(StoredOptions::number))
                .orElse(null);
        StoredOptions stored = new StoredOptions(newest);
        if (newest != null) {
            stored.parse(Files.readString(newest, ISO_8859_1));
        }
        return stored;
    }

    private static long number(Path entry) {
        String name = String.valueOf(entry.getFileName());
        return name.startsWith(PREFIX) && name.matches(PREFIX + "[0-9]{1,18}")
                ? Long.parseLong(name.substring(PREFIX.length()))
                : -1;
    }

    private void parse(String text) {
        Map<String, String> section = general;
        for (String line : text.lines().map(String::strip).toList()) {
            int equals = line.indexOf('=');
            if (line.startsWith(FAMILY_SECTION) && line.endsWith("\"]")) {
                section = new HashMap<>();
                families.put(decode(unescape(line.substring(FAMILY_SECTION.length(), line.length() - 2))), section);
            } else if (equals > 0 && NEEDED.contains(line.substring(0, equals))) {
                section.put(line.substring(0, equals), unescape(line.substring(equals + 1)));
            }
        }
    }

    private static String unescape(String text) {
        StringBuilder plain = new StringBuilder();
        for (int i = 0; i < text.length(); i++) {
            char next = text.charAt(i);
            if (next == '\\' && i + 1 < text.length()) {
                char escaped = text.charAt(++i);
                next = escaped == 'n' ? '\n' : escaped == 'r' ? '\r' : escaped;
            }
            plain.append(next);
        }
        return plain.toString();
    }

    private static String decode(String bytes) {
        return new String(bytes.getBytes(ISO_8859_1), UTF_8);
    }

    @Nullable
    Path file() {
        return file;
    }

    /** {@return the directory of the write-ahead log; empty if it is the database's directory} */
    String logDirectory() {
        return decode(general.getOrDefault("wal_dir", ""));
    }

    @Nullable
    Family family(String name) {
        Map<String, String> section = families.getOrDefault(name, Map.of());
        String comparator = section.get("comparator");
        String levels = section.getOrDefault("num_levels", "");
        if (comparator == null || !levels.matches("[0-9]{1,9}")) {
            return null;
        }
        // RocksDB encloses a name in braces if it contains an equals sign.
        String bytes = comparator.replaceFirst("(?s)^\\{(.*=.*)}$", "$1");
        return new Family(
                Objects.requireNonNullElse(JniStrings.decode(bytes), decode(bytes)),
                mergeOperator(name),
                Integer.parseInt(levels));
    }

    boolean hasCompactionFilter(String family) {
        Map<String, String> section = families.getOrDefault(family, Map.of());
        return Stream.of("compaction_filter", "compaction_filter_factory")
                .anyMatch(option -> !section.getOrDefault(option, "nullptr").equals("nullptr"));
    }

    @Nullable
    MergeOperatorId mergeOperator(String family) {
        String value = families.getOrDefault(family, Map.of()).getOrDefault("merge_operator", "nullptr");
        boolean recordsDelimiters = !general.getOrDefault("rocksdb_version", "").matches("[0-6]\\..*");
        return value.equals("nullptr") ? null : MergeOperatorId.parse(value, recordsDelimiters);
    }
}
