package dev.multipaxos.sql.effects;

import dev.multipaxos.sql.proto.SqlProto.Row;
import dev.multipaxos.sql.proto.SqlProto.Settings;
import dev.multipaxos.sql.sqlite.Cells;
import dev.multipaxos.sql.sqlite.Prepared;
import dev.multipaxos.sql.sqlite.StatementCache;
import dev.multipaxos.sql.text.Volatility;
import java.sql.SQLException;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Finds the statements that are {@linkplain Volatility volatile} through the schema. It inspects the program that
 * SQLite compiles, which includes exactly the views, defaults, checks, triggers and foreign key actions that the
 * statement can reach. An instance is valid for one version of the schema, and one thread at a time uses it.
 */
final class VolatilePrograms {
    private static final int CACHED_CHARS_MAX = 1 << 20;

    // The columns of EXPLAIN.
    private static final int OPCODE = 1;
    private static final int P2 = 3;
    private static final int P3 = 4;
    private static final int P4 = 5;

    /** A statement with the settings that decide which triggers and actions are compiled into it. */
    private record Key(String sql, boolean foreignKeysOff, boolean recursiveTriggers) {}

    private final StatementCache statements;
    private final Set<Long> volatileRootPages;
    private final Map<Key, Boolean> known = new HashMap<>();
    private long cachedChars;

    VolatilePrograms(StatementCache statements) throws SQLException {
        this.statements = statements;
        volatileRootPages =
                statements
                        .rows("SELECT tbl_name, rootpage FROM main.sqlite_schema UNION VALUES('sqlite_schema', 1)")
                        .stream()
                        .filter(row ->
                                Volatility.isVolatileTable(row.getCells(0).getText()))
                        .map(row -> row.getCells(1).getInteger())
                        .collect(Collectors.toSet());
    }

    /** {@return whether a query or a change of rows is volatile} The result is true if it cannot be compiled. */
    boolean isVolatile(String sql, int parameters, Settings settings) {
        Key key = new Key(sql, settings.getForeignKeysOff(), settings.getRecursiveTriggers());
        Boolean result = known.get(key);
        if (result == null) {
            try {
                result = inspect(sql, parameters);
            } catch (SQLException e) {
                return true; // The error is reported when the statement runs.
            }
            cachedChars += sql.length();
            if (cachedChars > CACHED_CHARS_MAX) {
                known.clear();
                cachedChars = 0;
            } else {
                known.put(key, result);
            }
        }
        return result;
    }

    private boolean inspect(String sql, int parameters) throws SQLException {
        try (Prepared program = new Prepared(statements.connection(), "EXPLAIN " + sql)) {
            boolean more = program.start(Collections.nCopies(parameters, Cells.NULL));
            while (more && !isVolatile(program.row())) {
                more = program.next();
            }
            return more;
        }
    }

    /** Indexes and generated columns call functions with the opcode PureFunc, which refuses to read the clock. */
    private boolean isVolatile(Row instruction) {
        return switch (instruction.getCells(OPCODE).getText()) {
            case "Function" ->
                Volatility.isVolatileFunction(instruction.getCells(P4).getText().replaceFirst("\\(.*", ""));
            case "OpenRead", "ReopenIdx" ->
                instruction.getCells(P3).getInteger() == 0
                        && volatileRootPages.contains(instruction.getCells(P2).getInteger());
            case "VOpen" -> true; // The program does not name the virtual table, which may be a pragma.
            default -> false;
        };
    }
}
