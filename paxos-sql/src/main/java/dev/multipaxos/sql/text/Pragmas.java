package dev.multipaxos.sql.text;

import dev.multipaxos.sql.proto.SqlProto.Settings;
import dev.multipaxos.sql.sqlite.SqlFailure;
import dev.multipaxos.sql.text.ParsedStatement.Kind;
import dev.multipaxos.sql.text.SqlText.Token;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Classifies pragmas. Callers share SQLite connections, so the effect of a pragma on a connection must not outlast the
 * transaction.
 */
public final class Pragmas {
    public static final String FOREIGN_KEYS = "foreign_keys";
    public static final String DEFER_FOREIGN_KEYS = "defer_foreign_keys";
    private static final String RECURSIVE_TRIGGERS = "recursive_triggers";
    private static final String LEGACY_ALTER_TABLE = "legacy_alter_table";

    private static final Set<String> SETTINGS =
            Set.of(FOREIGN_KEYS, DEFER_FOREIGN_KEYS, RECURSIVE_TRIGGERS, LEGACY_ALTER_TABLE);
    private static final Set<String> STORED = Set.of("user_version", "application_id");

    /** The pragmas that only read, even with an argument. */
    private static final Set<String> QUERIES =
            names("table_info table_xinfo table_list index_list index_info index_xinfo"
                    + " foreign_key_list foreign_key_check integrity_check quick_check");

    /** The pragmas that tune storage, which the library manages. A new value is ignored. */
    private static final Set<String> TUNING = names("journal_mode synchronous cache_size busy_timeout page_size"
            + " temp_store mmap_size auto_vacuum encoding locking_mode wal_autocheckpoint journal_size_limit cache_spill"
            + " default_cache_size fullfsync checkpoint_fullfsync secure_delete analysis_limit threads trusted_schema"
            + " automatic_index legacy_file_format count_changes read_uncommitted cell_size_check soft_heap_limit");

    /** The pragmas that maintain storage. They are ignored. */
    private static final Set<String> MAINTENANCE = names("optimize wal_checkpoint incremental_vacuum shrink_memory");

    private Pragmas() {}

    private static Set<String> names(String list) {
        return Set.of(list.split(" ", -1));
    }

    static ParsedStatement parse(SqlText statement) {
        List<Token> tokens = statement.tokens();
        int at = ParsedStatement.word(tokens, 2).equals(".") ? 3 : 1;
        String name = ParsedStatement.word(tokens, at);
        String value = tokens.stream()
                .skip(at + 2L)
                .filter(token -> !token.isOther(")"))
                .map(Token::text)
                .collect(Collectors.joining());
        boolean hasValue = tokens.size() > at + 1;
        if (SETTINGS.contains(name)) {
            return new ParsedStatement(
                    Kind.SETTING, statement.text(), name, hasValue ? flag(statement, value) : "", false);
        } else if (STORED.contains(name) && hasValue) {
            if (!value.matches("[+-]?([0-9]{1,10}|0[xX][0-9a-fA-F]{1,8})")) {
                throw ParsedStatement.refused(statement, name + " must be a 32-bit integer");
            }
            return new ParsedStatement(Kind.MAINTENANCE, "PRAGMA main." + name + "=" + value, name, value, false);
        } else if (MAINTENANCE.contains(name)) {
            return query("PRAGMA shrink_memory");
        } else if (!hasValue || QUERIES.contains(name)) {
            return query(statement.text());
        } else if (TUNING.contains(name)) { // Like SQLite, respond with the value that is in effect.
            boolean responds = Set.of("journal_mode", "locking_mode", "busy_timeout", "mmap_size")
                    .contains(name);
            return query(responds ? "PRAGMA " + name : "PRAGMA shrink_memory");
        } else if (flag(statement, value).equals("0")
                && Set.of("case_sensitive_like", "ignore_check_constraints", "writable_schema", "query_only")
                        .contains(name)) {
            // These settings are already off, so there is nothing to change. Run a harmless pragma instead.
            return query("PRAGMA shrink_memory");
        }
        throw unsupported(statement);
    }

    private static ParsedStatement query(String text) {
        return new ParsedStatement(Kind.QUERY, text, "", "", false);
    }

    private static String flag(SqlText statement, String value) {
        return switch (SqlText.folded(value)) {
            case "1", "on", "true", "yes" -> "1";
            case "0", "off", "false", "no" -> "0";
            default -> throw unsupported(statement);
        };
    }

    private static SqlFailure unsupported(SqlText statement) {
        return ParsedStatement.refused(
                statement,
                "this pragma or value is not supported, because it would affect other callers or only one member."
                        + " The pragmas foreign_keys, defer_foreign_keys, recursive_triggers and legacy_alter_table"
                        + " can be set to ON or OFF");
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
