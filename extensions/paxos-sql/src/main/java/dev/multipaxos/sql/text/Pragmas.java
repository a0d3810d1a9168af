package dev.multipaxos.sql.text;

import static java.util.Map.entry;

import dev.multipaxos.sql.proto.SqlProto.Settings;
import dev.multipaxos.sql.sqlite.SqlFailure;
import dev.multipaxos.sql.text.ParsedStatement.Kind;
import dev.multipaxos.sql.text.SqlText.Token;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Classifies pragmas. Callers share SQLite connections, so the effect of a pragma on a connection must not outlast the
 * transaction. Each pragma is honoured, accepted without effect because the caller loses no guarantee, ignored with a
 * warning, or refused. A pragma that any release has accepted is never refused.
 */
public final class Pragmas {
    public static final String FOREIGN_KEYS = "foreign_keys";
    public static final String DEFER_FOREIGN_KEYS = "defer_foreign_keys";
    public static final String QUERY_ONLY = "query_only";
    public static final String BUSY_TIMEOUT = "busy_timeout";
    private static final String RECURSIVE_TRIGGERS = "recursive_triggers";
    private static final String LEGACY_ALTER_TABLE = "legacy_alter_table";

    /** A harmless statement without a result, which runs in place of a pragma that needs no action. */
    public static final String NO_OP = "PRAGMA shrink_memory";

    private static final String SHARED = "it would affect other callers, who share the SQLite connection";

    private static final Set<String> SETTINGS =
            Set.of(FOREIGN_KEYS, DEFER_FOREIGN_KEYS, RECURSIVE_TRIGGERS, LEGACY_ALTER_TABLE);
    private static final Set<String> STORED = Set.of("user_version", "application_id");

    /** The pragmas that only read, even with an argument. */
    private static final Set<String> QUERIES = names("table_info table_xinfo table_list index_list index_info"
            + " index_xinfo foreign_key_list foreign_key_check integrity_check quick_check collation_list"
            + " compile_options database_list function_list module_list pragma_list");

    /** The pragmas whose values promise only speed or memory savings. */
    private static final Set<String> TUNING = names("analysis_limit automatic_index cache_size cache_spill"
            + " default_cache_size journal_size_limit mmap_size page_size read_uncommitted soft_heap_limit temp_store"
            + " threads wal_autocheckpoint");

    /**
     * The pragmas whose strongest promise always holds: commits are atomic and durable, deleted values are overwritten,
     * and the file shrinks.
     */
    private static final Set<String> GUARANTEED =
            names("auto_vacuum checkpoint_fullfsync fullfsync journal_mode secure_delete synchronous");

    /** The pragmas that start work which promises only speed, or which the library does by itself. */
    private static final Set<String> MAINTENANCE = names("incremental_vacuum optimize shrink_memory");

    /** The pragmas that respond to a new value with the value that is in effect, as in SQLite. */
    private static final Set<String> RESPONDING = names("busy_timeout journal_mode locking_mode mmap_size");

    /** The other pragmas that read the database if they have no value. */
    private static final Set<String> OF_DATABASE =
            names("application_id data_version freelist_count page_count schema_version user_version");

    /** The pragmas of {@link #FIXED} whose other values are ignored with a warning, and not refused. */
    private static final Set<String> IGNORED = names(
            "cell_size_check count_changes encoding legacy_file_format locking_mode trusted_schema wal_checkpoint");

    /** The values that SQLite would report for the shared connection, but that are different for the database. */
    private static final Map<String, String> READINGS = Map.of(
            "data_version", "SELECT batch AS data_version FROM paxos_format",
            "secure_delete", "SELECT 1 AS secure_delete",
            "synchronous", "SELECT 2 AS synchronous",
            "wal_autocheckpoint", "SELECT 0 AS wal_autocheckpoint");

    /**
     * A pragma that callers cannot change.
     *
     * @param accepted a pattern for the values that are already in effect
     * @param reason why other values have no effect, and what to do instead
     */
    private record Fixed(String accepted, String reason) {
        static Fixed off(String reason) {
            return new Fixed("0|off|false|no", reason);
        }

        static Fixed on(String reason) {
            return new Fixed("1|on|true|yes", reason);
        }

        static Fixed readOnly(String reason) {
            return new Fixed("(?!)", reason);
        }
    }

    private static final Map<String, Fixed> FIXED = Map.ofEntries(
            entry("case_sensitive_like", Fixed.off(SHARED + ". Use GLOB to match case")),
            entry("cell_size_check", Fixed.off(SHARED + ". Run PRAGMA integrity_check to detect corruption")),
            entry("count_changes", Fixed.off(SHARED + ". Use the statement's update count, or changes()")),
            entry("data_version", Fixed.readOnly("the number can only be read")),
            entry("empty_result_callbacks", Fixed.off(SHARED + ". Remove the pragma")),
            entry("encoding", new Fixed("utf-?8", "the database always stores text as UTF-8. Remove the pragma")),
            entry("freelist_count", Fixed.readOnly("the number can only be read")),
            entry("full_column_names", Fixed.off(SHARED + ". Name the columns with AS")),
            entry("hard_heap_limit", new Fixed("0", "it would limit the whole member. Limit the process instead")),
            entry("ignore_check_constraints", Fixed.off(SHARED + ". Correct the rows, or drop the constraint")),
            entry("legacy_file_format", Fixed.off("SQLite no longer writes that format. Remove the pragma")),
            entry("locking_mode", new Fixed("normal", "a caller cannot lock others out. Use BEGIN IMMEDIATE instead")),
            entry("max_page_count", Fixed.readOnly("the members' disks limit the size. Monitor PRAGMA page_count")),
            entry("page_count", Fixed.readOnly("the number can only be read")),
            entry("reverse_unordered_selects", Fixed.off(SHARED + ". Use ORDER BY")),
            entry("schema_version", Fixed.readOnly("it can corrupt the database. Use PRAGMA user_version")),
            entry("short_column_names", Fixed.on(SHARED + ". Name the columns with AS")),
            entry("temp_store_directory", Fixed.readOnly("each member uses its own directory. Remove the pragma")),
            entry(
                    "trusted_schema",
                    Fixed.on(SHARED + ". Review the views and triggers of a file before you import it")),
            entry(
                    "wal_checkpoint",
                    new Fixed(
                            "passive|noop",
                            "each member runs its own checkpoints, and a caller cannot wait for them. Commits are"
                                    + " already durable; to copy the database, export it or take a backup")),
            entry("writable_schema", Fixed.off("it can corrupt the database. Use ALTER TABLE, or rebuild the table")));

    private static final Set<String> KNOWN = Stream.of(
                    SETTINGS,
                    STORED,
                    QUERIES,
                    TUNING,
                    GUARANTEED,
                    MAINTENANCE,
                    FIXED.keySet(),
                    Set.of(QUERY_ONLY, BUSY_TIMEOUT))
            .flatMap(Set::stream)
            .collect(Collectors.toUnmodifiableSet());

    private Pragmas() {}

    private static Set<String> names(String list) {
        return Set.of(list.split(" ", -1));
    }

    /** {@return whether a name in lower case is that of a pragma} */
    public static boolean isKnown(String name) {
        return KNOWN.contains(name);
    }

    static ParsedStatement parse(SqlText statement) {
        List<Token> tokens = statement.tokens();
        int at = ParsedStatement.word(tokens, 2).equals(".") ? 3 : 1;
        String name = ParsedStatement.word(tokens, at);
        boolean hasValue = tokens.size() > at + 1;
        if (!isKnown(name)) {
            String advice = "there is no such pragma: check its spelling against PRAGMA pragma_list, or remove it";
            if (hasValue || at >= tokens.size() || !tokens.get(at).isName()) {
                throw ParsedStatement.refused(statement, advice);
            }
            return ignored(statement, name, advice);
        } else if (QUERIES.contains(name)) {
            return pragma(Kind.QUERY, statement.text(), "", "", false);
        } else if (MAINTENANCE.contains(name)) {
            return constant(NO_OP);
        } else if (!hasValue) {
            return reading(statement, name);
        } else if (STORED.contains(name)
                && at > 1
                && !ParsedStatement.word(tokens, 1).equals("main")) {
            return ignored(statement, name, "only the database main has a " + name);
        }
        String value = tokens.stream()
                .skip(at + 2L)
                .filter(token -> !token.isOther(")"))
                .map(Token::text)
                .collect(Collectors.joining());
        return assignment(statement, name, value);
    }

    private static ParsedStatement reading(SqlText statement, String name) {
        if (SETTINGS.contains(name)) {
            return pragma(Kind.SETTING, statement.text(), name, "", false);
        } else if (name.equals("wal_checkpoint")) {
            return constant(NO_OP); // The default mode is PASSIVE, which promises nothing.
        }
        return pragma(Kind.QUERY, READINGS.getOrDefault(name, statement.text()), name, "", !OF_DATABASE.contains(name));
    }

    private static ParsedStatement assignment(SqlText statement, String name, String value) {
        if (SETTINGS.contains(name)) {
            return pragma(Kind.SETTING, statement.text(), name, flag(statement, value), false);
        } else if (STORED.contains(name)) {
            if (!value.matches("[+-]?([0-9]{1,10}|0[xX][0-9a-fA-F]{1,8})")) {
                throw ParsedStatement.refused(statement, name + " must be a 32-bit integer");
            }
            return pragma(Kind.MAINTENANCE, "PRAGMA main." + name + "=" + value, name, value, false);
        } else if (name.equals(QUERY_ONLY)) {
            // The session handles this pragma and the next one. Their kind and text matter only if a custom client
            // sends them to a member, which must then refuse query_only=ON.
            String on = flag(statement, value);
            return pragma(on.equals("1") ? Kind.SETTING : Kind.QUERY, NO_OP, name, on, false);
        } else if (name.equals(BUSY_TIMEOUT)) {
            if (!value.matches("[+-]?[0-9]{1,10}")) {
                return ignored(statement, name, "its value must be a number of milliseconds");
            }
            return pragma(Kind.QUERY, "PRAGMA " + name, name, value, false);
        }
        Fixed fixed = FIXED.get(name);
        if (fixed == null || SqlText.folded(value).matches(fixed.accepted())) {
            return constant(inPlaceOf(name));
        } else if (IGNORED.contains(name)) {
            return ignored(statement, name, fixed.reason());
        }
        throw ParsedStatement.refused(statement, "this pragma or value is not supported, because " + fixed.reason());
    }

    /** {@return the statement that runs in place of a pragma whose value has no effect} */
    private static String inPlaceOf(String name) {
        return RESPONDING.contains(name) ? "PRAGMA " + name : NO_OP;
    }

    private static ParsedStatement pragma(Kind kind, String text, String name, String value, boolean readsNoTable) {
        return new ParsedStatement(
                kind, text, name, value, false, ParsedStatement.countsChanges(text), false, readsNoTable, "");
    }

    private static ParsedStatement constant(String text) {
        return pragma(Kind.QUERY, text, "", "", true);
    }

    private static ParsedStatement ignored(SqlText statement, String name, String reason) {
        String warning = statement.shown() + " is ignored, because " + reason;
        return new ParsedStatement(Kind.QUERY, inPlaceOf(name), name, "", false, false, false, true, warning);
    }

    private static String flag(SqlText statement, String value) {
        return switch (SqlText.folded(value)) {
            case "1", "on", "true", "yes" -> "1";
            case "0", "off", "false", "no" -> "0";
            default -> throw ParsedStatement.refused(statement, "this pragma can only be set to ON or OFF");
        };
    }

    /** {@return the settings after a pragma of the kind {@link Kind#SETTING} that has a value} */
    public static Settings changed(Settings settings, ParsedStatement pragma) {
        boolean on = pragma.value().equals("1");
        return switch (pragma.name()) {
            case FOREIGN_KEYS -> settings.toBuilder().setForeignKeysOff(!on).build();
            case RECURSIVE_TRIGGERS ->
                settings.toBuilder().setRecursiveTriggers(on).build();
            case LEGACY_ALTER_TABLE ->
                settings.toBuilder().setLegacyAlterTable(on).build();
            case QUERY_ONLY -> throw SqlFailure.refused("PRAGMA query_only needs a newer client: upgrade the client");
            default -> settings;
        };
    }

    /** {@return the value of a setting outside a transaction} */
    public static boolean isOn(Settings settings, String name) {
        return switch (name) {
            case FOREIGN_KEYS -> !settings.getForeignKeysOff();
            case RECURSIVE_TRIGGERS -> settings.getRecursiveTriggers();
            case LEGACY_ALTER_TABLE -> settings.getLegacyAlterTable();
            default -> false;
        };
    }
}
