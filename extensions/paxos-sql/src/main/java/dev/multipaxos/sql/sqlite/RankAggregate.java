package dev.multipaxos.sql.sqlite;

import java.sql.SQLException;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import org.sqlite.Function;
import org.sqlite.core.Codes;

/**
 * The aggregates of sqlite-jdbc whose native code keeps the values in an unbalanced tree, and overflows the stack for
 * sorted input. The driver clones the registered instance for each group of rows, and always ends with {@link #xFinal}.
 */
final class RankAggregate extends Function.Aggregate {

    /** The names of the functions. */
    enum Kind {
        /** The most frequent value; NULL if several are equally frequent. */
        MODE,
        LOWER_QUARTILE,
        UPPER_QUARTILE
    }

    private final Kind kind;
    private @Nullable Histogram histogram; // null before the first value, and after a failure
    private boolean isReal; // whether the histogram holds encoded doubles instead of integers
    private long rows;

    RankAggregate(Kind kind) {
        this.kind = kind;
    }

    @Override
    protected void xStep() throws SQLException {
        int type = value_type(0);
        if (type == Codes.SQLITE_NULL) {
            return;
        }
        Histogram values = histogram;
        if (values == null) {
            values = new Histogram();
            histogram = values;
            isReal = type != Codes.SQLITE_INTEGER
                    && !(type == Codes.SQLITE_TEXT && value_text(0).strip().matches("[+-]?[0-9]{1,18}"));
        } else if (!isReal && type != Codes.SQLITE_INTEGER && value_double(0) != (double) value_long(0)) {
            values.map(integer -> encoded((double) integer));
            isReal = true;
        }
        rows++;
        if (!values.add(isReal ? encoded(value_double(0)) : value_long(0))) {
            values.close();
            histogram = null;
            error(kind.name().toLowerCase(Locale.ROOT) + "() needs more than " + Histogram.BYTES_MAX
                    + " bytes, a quarter of this member's heap (-Xmx), together with the other running aggregates:"
                    + " aggregate fewer distinct values");
        }
    }

    /** {@return a number whose order is the order of the doubles} Both zeros get the same number. */
    private static long encoded(double value) {
        return flipNegative(Double.doubleToLongBits(value + 0.0));
    }

    private static double decoded(long encoded) {
        return Double.longBitsToDouble(flipNegative(encoded));
    }

    private static long flipNegative(long bits) {
        return bits < 0 ? bits ^ Long.MAX_VALUE : bits;
    }

    @Override
    protected void xFinal() throws SQLException {
        try (Histogram values = histogram) {
            if (values != null && kind == Kind.MODE) {
                returnMode(values);
            } else if (values != null) {
                returnQuartile(values, kind == Kind.LOWER_QUARTILE ? 1 : 3);
            }
        }
    }

    private void returnMode(Histogram values) throws SQLException {
        int best = 0;
        boolean isTied = false;
        for (int i = 1, size = values.sort(); i < size; i++) {
            if (values.count(i) >= values.count(best)) {
                isTied = values.count(i) == values.count(best);
                best = i;
            }
        }
        if (!isTied) {
            returnValue(values.value(best));
        }
    }

    /** Returns the value at a rank, or the mean of two values if the rank lies exactly between them. */
    private void returnQuartile(Histogram values, int quarters) throws SQLException {
        values.sort();
        int at = 0;
        long upTo = values.count(0);
        while (4 * upTo < quarters * rows) {
            upTo += values.count(++at);
        }
        if (4 * upTo == quarters * rows) {
            result((real(values.value(at)) + real(values.value(at + 1))) / 2);
        } else {
            returnValue(values.value(at));
        }
    }

    private double real(long value) {
        return isReal ? decoded(value) : (double) value;
    }

    private void returnValue(long value) throws SQLException {
        if (isReal) {
            result(decoded(value));
        } else {
            result(value);
        }
    }
}
