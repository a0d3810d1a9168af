package dev.multipaxos.sql.jdbc;

import java.sql.SQLException;
import java.sql.Wrapper;

/** The base of the driver's objects. None of them exposes another object through {@link Wrapper}. */
abstract class JdbcWrapper implements Wrapper {
    @Override
    public final <T> T unwrap(Class<T> type) throws SQLException {
        return unwrap(this, type);
    }

    static <T> T unwrap(Object wrapper, Class<T> type) throws SQLException {
        if (!type.isInstance(wrapper)) {
            throw SqlErrors.of("HY000", "this object neither implements nor wraps " + type.getName());
        }
        return type.cast(wrapper);
    }

    @Override
    public final boolean isWrapperFor(Class<?> type) {
        return type.isInstance(this);
    }
}
