package dev.multipaxos.sql.jdbc;

import dev.multipaxos.sql.proto.SqlProto.Cell;
import dev.multipaxos.sql.proto.SqlProto.Result;
import dev.multipaxos.sql.proto.SqlProto.Row;
import dev.multipaxos.sql.sqlite.Cells;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Describes the columns of a result. In SQLite, a type belongs to a value and not to a column, so the reported types
 * depend on the current row.
 */
final class JdbcResultSetMetaData extends JdbcWrapper implements ResultSetMetaData {
    private static final Pattern CAST = Pattern.compile("cast\\(.*?\\s+as\\s+(.*?)\\s*\\)");
    private static final Pattern SIZE = Pattern.compile("\\(\\s*([0-9]{1,9})\\s*(?:,\\s*([0-9]{1,9})\\s*)?\\)");

    /** The properties of a column that must be looked up in the schema, because a result does not include them. */
    private record Definition(int nullable, boolean isAutoIncrement) {
        static final Definition UNKNOWN = new Definition(columnNullableUnknown, false);
    }

    private final JdbcConnection connection;
    private final Result head;
    private final String sql;
    private final Supplier<@Nullable Row> currentRow;
    private @Nullable List<Definition> definitions;

    JdbcResultSetMetaData(JdbcConnection connection, Result head, String sql, Supplier<@Nullable Row> currentRow) {
        this.connection = connection;
        this.head = head;
        this.sql = sql;
        this.currentRow = currentRow;
    }

    private int index(int column) throws SQLException {
        SqlErrors.checkIndex("column", column, head.getColumnsCount());
        return column - 1;
    }

    private Cell value(int column) throws SQLException {
        int index = index(column);
        Row row = currentRow.get();
        return row == null ? Cells.NULL : row.getCells(index);
    }

    private String declaredType(int column) throws SQLException {
        String declared = index(column) < head.getDeclaredTypesCount() ? head.getDeclaredTypes(column - 1) : "";
        if (!declared.isEmpty()) {
            return declared;
        }
        Matcher cast = CAST.matcher(getColumnLabel(column));
        return cast.find() ? cast.group(1) : "";
    }

    private int size(int column, int group) throws SQLException {
        Matcher size = SIZE.matcher(declaredType(column));
        return size.find() && size.group(group) != null ? Integer.parseInt(size.group(group)) : 0;
    }

    private Definition definition(int column) throws SQLException {
        if (getTableName(column).isEmpty() || sql.isEmpty()) {
            return Definition.UNKNOWN;
        } else if (definitions == null) {
            definitions = connection.schema().readCurrent(connection.session(), this::readDefinitions);
        }
        return definitions.size() == head.getColumnsCount() ? definitions.get(column - 1) : Definition.UNKNOWN;
    }

    /** {@return the definitions; none if the schema has changed so that the statement is no longer valid} */
    private List<Definition> readDefinitions(Connection copy) {
        try (PreparedStatement statement = copy.prepareStatement(sql)) {
            ResultSetMetaData columns = statement.getMetaData();
            List<Definition> found = new ArrayList<>();
            for (int column = 1; column <= columns.getColumnCount(); column++) {
                found.add(new Definition(columns.isNullable(column), columns.isAutoIncrement(column)));
            }
            return Collections.unmodifiableList(found);
        } catch (SQLException e) {
            return List.of();
        }
    }

    @Override
    public int getColumnCount() {
        return head.getColumnsCount();
    }

    @Override
    public String getColumnLabel(int column) throws SQLException {
        return head.getColumns(index(column));
    }

    @Override
    public String getColumnName(int column) throws SQLException {
        return getColumnLabel(column);
    }

    @Override
    public String getTableName(int column) throws SQLException {
        return index(column) < head.getTablesCount() ? head.getTables(column - 1) : "";
    }

    @Override
    public int getColumnType(int column) throws SQLException {
        return ColumnTypes.type(getColumnTypeName(column), value(column));
    }

    @Override
    public String getColumnTypeName(int column) throws SQLException {
        return ColumnTypes.name(declaredType(column), value(column));
    }

    @Override
    public String getColumnClassName(int column) throws SQLException {
        return ColumnTypes.className(value(column));
    }

    @Override
    public int getPrecision(int column) throws SQLException {
        return size(column, 1);
    }

    @Override
    public int getScale(int column) throws SQLException {
        return size(column, 2);
    }

    @Override
    public boolean isSigned(int column) throws SQLException {
        return Set.of("NUMERIC", "INTEGER", "REAL").contains(getColumnTypeName(column));
    }

    @Override
    public int isNullable(int column) throws SQLException {
        return definition(column).nullable();
    }

    @Override
    public boolean isAutoIncrement(int column) throws SQLException {
        return definition(column).isAutoIncrement();
    }

    @Override
    public String getSchemaName(int column) {
        return "";
    }

    @Override
    public String getCatalogName(int column) {
        return "";
    }

    @Override
    public int getColumnDisplaySize(int column) {
        return Integer.MAX_VALUE;
    }

    @Override
    public boolean isCaseSensitive(int column) {
        return true;
    }

    @Override
    public boolean isSearchable(int column) {
        return true;
    }

    @Override
    public boolean isCurrency(int column) {
        return false;
    }

    @Override
    public boolean isReadOnly(int column) {
        return false;
    }

    @Override
    public boolean isWritable(int column) {
        return true;
    }

    @Override
    public boolean isDefinitelyWritable(int column) {
        return true;
    }
}
