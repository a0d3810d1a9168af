package dev.multipaxos.sql.jdbc;

import dev.multipaxos.sql.proto.SqlProto.Cell;
import dev.multipaxos.sql.sqlite.Cells;
import java.io.InputStream;
import java.io.Reader;
import java.math.BigDecimal;
import java.net.URL;
import java.sql.Array;
import java.sql.Blob;
import java.sql.Clob;
import java.sql.Date;
import java.sql.JDBCType;
import java.sql.NClob;
import java.sql.PreparedStatement;
import java.sql.Ref;
import java.sql.RowId;
import java.sql.SQLException;
import java.sql.SQLType;
import java.sql.SQLXML;
import java.sql.Time;
import java.sql.Timestamp;
import java.util.Calendar;
import org.jspecify.annotations.Nullable;

/** The setters of a prepared statement. A refused value leaves its parameter unchanged. */
abstract class ParameterSetters extends JdbcStatement implements PreparedStatement {
    private final DateCodec dates;
    private final CellWriter writer;

    ParameterSetters(JdbcConnection connection) {
        super(connection, true);
        this.dates = connection.settings().dates();
        this.writer = connection.settings().writer();
    }

    /** Sets a parameter. Parameters are numbered from 1. */
    abstract void set(int parameter, Cell value) throws SQLException;

    @Override
    public void setNull(int parameter, int type) throws SQLException {
        set(parameter, Cells.NULL);
    }

    @Override
    public void setNull(int parameter, int type, String typeName) throws SQLException {
        set(parameter, Cells.NULL);
    }

    @Override
    public void setBoolean(int parameter, boolean value) throws SQLException {
        set(parameter, Cells.of(value ? 1 : 0));
    }

    @Override
    public void setByte(int parameter, byte value) throws SQLException {
        set(parameter, Cells.of(value));
    }

    @Override
    public void setShort(int parameter, short value) throws SQLException {
        set(parameter, Cells.of(value));
    }

    @Override
    public void setInt(int parameter, int value) throws SQLException {
        set(parameter, Cells.of(value));
    }

    @Override
    public void setLong(int parameter, long value) throws SQLException {
        set(parameter, Cells.of(value));
    }

    @Override
    public void setFloat(int parameter, float value) throws SQLException {
        set(parameter, CellWriter.ofReal(value));
    }

    @Override
    public void setDouble(int parameter, double value) throws SQLException {
        set(parameter, CellWriter.ofReal(value));
    }

    @Override
    public void setString(int parameter, @Nullable String value) throws SQLException {
        set(parameter, value == null ? Cells.NULL : CellWriter.ofText(value));
    }

    @Override
    public void setNString(int parameter, @Nullable String value) throws SQLException {
        setString(parameter, value);
    }

    @Override
    public void setBigDecimal(int parameter, @Nullable BigDecimal value) throws SQLException {
        set(parameter, value == null ? Cells.NULL : writer.ofDecimal(value));
    }

    @Override
    public void setBytes(int parameter, byte @Nullable [] value) throws SQLException {
        setObject(parameter, value);
    }

    @Override
    public void setURL(int parameter, @Nullable URL value) throws SQLException {
        setObject(parameter, value);
    }

    @Override
    public void setDate(int parameter, @Nullable Date value) throws SQLException {
        set(parameter, dates.toCell(value, null));
    }

    @Override
    public void setDate(int parameter, @Nullable Date value, @Nullable Calendar calendar) throws SQLException {
        set(parameter, dates.toCell(value, calendar));
    }

    @Override
    public void setTime(int parameter, @Nullable Time value) throws SQLException {
        set(parameter, dates.toCell(value, null));
    }

    @Override
    public void setTime(int parameter, @Nullable Time value, @Nullable Calendar calendar) throws SQLException {
        set(parameter, dates.toCell(value, calendar));
    }

    @Override
    public void setTimestamp(int parameter, @Nullable Timestamp value) throws SQLException {
        set(parameter, dates.toCell(value, null));
    }

    @Override
    public void setTimestamp(int parameter, @Nullable Timestamp value, @Nullable Calendar calendar)
            throws SQLException {
        set(parameter, dates.toCell(value, calendar));
    }

    @Override
    public void setObject(int parameter, @Nullable Object value) throws SQLException {
        set(parameter, writer.of(value));
    }

    @Override
    public void setObject(int parameter, @Nullable Object value, int type) throws SQLException {
        setObject(parameter, value, type, TargetTypes.ANY_SCALE);
    }

    @Override
    public void setObject(int parameter, @Nullable Object value, int type, int scale) throws SQLException {
        set(parameter, new TargetTypes(writer, dates).convert(value, type, scale));
    }

    @Override
    public void setObject(int parameter, @Nullable Object value, SQLType type) throws SQLException {
        setObject(parameter, value, type, TargetTypes.ANY_SCALE);
    }

    @Override
    public void setObject(int parameter, @Nullable Object value, SQLType type, int scale) throws SQLException {
        if (!(type instanceof JDBCType standard)) {
            throw SqlErrors.unsupported("target types other than those of JDBCType");
        }
        setObject(parameter, value, standard.getVendorTypeNumber(), scale);
    }

    @Override
    public void setAsciiStream(int parameter, @Nullable InputStream value) throws SQLException {
        set(parameter, CellWriter.ofUtf8(value, CellWriter.TO_END));
    }

    @Override
    public void setAsciiStream(int parameter, @Nullable InputStream value, int length) throws SQLException {
        set(parameter, CellWriter.ofUtf8(value, length));
    }

    @Override
    public void setAsciiStream(int parameter, @Nullable InputStream value, long length) throws SQLException {
        set(parameter, CellWriter.ofUtf8(value, length));
    }

    @Override
    public void setBinaryStream(int parameter, @Nullable InputStream value) throws SQLException {
        set(parameter, CellWriter.ofBytes(value, CellWriter.TO_END));
    }

    @Override
    public void setBinaryStream(int parameter, @Nullable InputStream value, int length) throws SQLException {
        set(parameter, CellWriter.ofBytes(value, length));
    }

    @Override
    public void setBinaryStream(int parameter, @Nullable InputStream value, long length) throws SQLException {
        set(parameter, CellWriter.ofBytes(value, length));
    }

    @Override
    public void setCharacterStream(int parameter, @Nullable Reader value) throws SQLException {
        set(parameter, CellWriter.ofCharacters(value, CellWriter.TO_END));
    }

    @Override
    public void setCharacterStream(int parameter, @Nullable Reader value, int length) throws SQLException {
        set(parameter, CellWriter.ofCharacters(value, length));
    }

    @Override
    public void setCharacterStream(int parameter, @Nullable Reader value, long length) throws SQLException {
        set(parameter, CellWriter.ofCharacters(value, length));
    }

    @Override
    public void setNCharacterStream(int parameter, @Nullable Reader value) throws SQLException {
        set(parameter, CellWriter.ofCharacters(value, CellWriter.TO_END));
    }

    @Override
    public void setNCharacterStream(int parameter, @Nullable Reader value, long length) throws SQLException {
        set(parameter, CellWriter.ofCharacters(value, length));
    }

    @Override
    public void setBlob(int parameter, @Nullable Blob value) throws SQLException {
        setObject(parameter, value);
    }

    @Override
    public void setBlob(int parameter, @Nullable InputStream value) throws SQLException {
        set(parameter, CellWriter.ofBytes(value, CellWriter.TO_END));
    }

    @Override
    public void setBlob(int parameter, @Nullable InputStream value, long length) throws SQLException {
        set(parameter, CellWriter.ofBytes(value, length));
    }

    @Override
    public void setClob(int parameter, @Nullable Clob value) throws SQLException {
        setObject(parameter, value);
    }

    @Override
    public void setClob(int parameter, @Nullable Reader value) throws SQLException {
        set(parameter, CellWriter.ofCharacters(value, CellWriter.TO_END));
    }

    @Override
    public void setClob(int parameter, @Nullable Reader value, long length) throws SQLException {
        set(parameter, CellWriter.ofCharacters(value, length));
    }

    @Override
    public void setNClob(int parameter, @Nullable NClob value) throws SQLException {
        setObject(parameter, value);
    }

    @Override
    public void setNClob(int parameter, @Nullable Reader value) throws SQLException {
        set(parameter, CellWriter.ofCharacters(value, CellWriter.TO_END));
    }

    @Override
    public void setNClob(int parameter, @Nullable Reader value, long length) throws SQLException {
        set(parameter, CellWriter.ofCharacters(value, length));
    }

    @Deprecated
    @Override
    public void setUnicodeStream(int parameter, @Nullable InputStream value, int length) throws SQLException {
        set(parameter, CellWriter.ofUtf8(value, length));
    }

    @Override
    public void setRef(int parameter, Ref value) throws SQLException {
        throw SqlErrors.unsupported("the type Ref");
    }

    @Override
    public void setArray(int parameter, Array value) throws SQLException {
        throw SqlErrors.unsupported("the type Array");
    }

    @Override
    public void setRowId(int parameter, RowId value) throws SQLException {
        throw SqlErrors.unsupported("the type RowId");
    }

    @Override
    public void setSQLXML(int parameter, SQLXML value) throws SQLException {
        throw SqlErrors.unsupported("the type SQLXML");
    }
}
