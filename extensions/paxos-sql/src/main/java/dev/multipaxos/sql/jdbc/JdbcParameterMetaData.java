package dev.multipaxos.sql.jdbc;

import dev.multipaxos.sql.proto.SqlProto.Cell;
import java.sql.JDBCType;
import java.sql.ParameterMetaData;
import java.sql.SQLException;
import java.sql.Types;
import java.util.List;

/**
 * Describes the parameters of a statement. They have no declared types, so each is reported with the type of its
 * current value. NULL has the type OTHER, with which {@code setObject} converts nothing.
 */
final class JdbcParameterMetaData extends JdbcWrapper implements ParameterMetaData {
    private final List<Cell> values;

    JdbcParameterMetaData(List<Cell> values) {
        this.values = values;
    }

    private Cell value(int parameter) throws SQLException {
        SqlErrors.checkIndex("parameter", parameter, values.size());
        return values.get(parameter - 1);
    }

    @Override
    public int getParameterCount() {
        return values.size();
    }

    @Override
    public int getParameterType(int parameter) throws SQLException {
        Cell value = value(parameter);
        return CellReader.isNull(value) ? Types.OTHER : ColumnTypes.type("REAL", value);
    }

    @Override
    public String getParameterTypeName(int parameter) throws SQLException {
        return JDBCType.valueOf(getParameterType(parameter)).getName();
    }

    @Override
    public String getParameterClassName(int parameter) throws SQLException {
        return ColumnTypes.className(value(parameter));
    }

    @Override
    public int isNullable(int parameter) {
        return parameterNullable;
    }

    @Override
    public boolean isSigned(int parameter) {
        return true;
    }

    @Override
    public int getPrecision(int parameter) {
        return 0;
    }

    @Override
    public int getScale(int parameter) {
        return 0;
    }

    @Override
    public int getParameterMode(int parameter) {
        return parameterModeIn;
    }
}
