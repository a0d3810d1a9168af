package dev.multipaxos.sql.jdbc;

import dev.multipaxos.sql.text.ParsedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The generated keys that a caller has asked for.
 *
 * @param names the columns to return; empty if they are given by index, or if the primary key is meant
 * @param indexes the positions of the columns in the table, counted from 1
 */
record KeyRequest(boolean isRequested, List<String> names, List<Integer> indexes) {
    static final KeyRequest NONE = new KeyRequest(false, List.of(), List.of());
    private static final KeyRequest PRIMARY_KEY = new KeyRequest(true, List.of(), List.of());

    static KeyRequest of(int flag) throws SQLException {
        return switch (flag) {
            case Statement.RETURN_GENERATED_KEYS -> PRIMARY_KEY;
            case Statement.NO_GENERATED_KEYS -> NONE;
            default -> throw SqlErrors.of("HY024", flag + " is neither RETURN_GENERATED_KEYS nor NO_GENERATED_KEYS");
        };
    }

    static KeyRequest of(String @Nullable [] names) {
        return names == null || names.length == 0 ? NONE : new KeyRequest(true, List.of(names), List.of());
    }

    static KeyRequest of(int @Nullable [] indexes) {
        return indexes == null || indexes.length == 0
                ? NONE
                : new KeyRequest(true, List.of(), IntStream.of(indexes).boxed().toList());
    }

    /** {@return whether the rows that this statement returns are generated keys} */
    boolean appliesTo(Script.Part part) {
        return isRequested
                && (part.kind() == ParsedStatement.Kind.INSERT || (part.kind().changesRows() && !names.isEmpty()));
    }
}
