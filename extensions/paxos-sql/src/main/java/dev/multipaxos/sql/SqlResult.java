package dev.multipaxos.sql;

import java.util.List;

/**
 * The result of one statement of a {@link SqlBatch}.
 *
 * @param changed the number of changed rows; 0 for a query
 * @param rows the returned rows; empty for a write without {@code RETURNING}
 */
public record SqlResult(long changed, List<SqlRow> rows) {}
