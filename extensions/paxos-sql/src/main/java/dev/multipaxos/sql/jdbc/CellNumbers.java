package dev.multipaxos.sql.jdbc;

import dev.multipaxos.sql.proto.SqlProto.Cell;
import java.math.BigDecimal;
import java.sql.SQLException;
import java.util.Locale;

/**
 * Converts SQLite values to numbers and booleans. Text must be a number as a whole, and a number must be within the
 * range of the type. NULL is 0 or false.
 */
final class CellNumbers {
    private static final BigDecimal BELOW_LONG =
            BigDecimal.valueOf(Long.MIN_VALUE).subtract(BigDecimal.ONE);
    private static final BigDecimal ABOVE_LONG =
            BigDecimal.valueOf(Long.MAX_VALUE).add(BigDecimal.ONE);

    /** The limit of PostgreSQL. Without one, text as short as 1e999999999 could take minutes to convert. */
    private static final int MAX_SCALE = 131_072;

    /** SQLite prints a smaller REAL without an exponent. */
    private static final double PLAIN_LIMIT = 1e17;

    private CellNumbers() {}

    /** Accepts the words and numbers that PostgreSQL's driver accepts. */
    static boolean toBoolean(Cell cell) throws SQLException {
        return switch (cell.hasText() ? cell.getText().strip().toLowerCase(Locale.ROOT) : "") {
            case "true", "t", "yes", "y", "on" -> true;
            case "false", "f", "no", "n", "off" -> false;
            default -> within(whole(cell, "a boolean"), 0, 1, "a boolean") == 1;
        };
    }

    static byte toByte(Cell cell) throws SQLException {
        return (byte) within(cell, Byte.MIN_VALUE, Byte.MAX_VALUE, "a byte");
    }

    static short toShort(Cell cell) throws SQLException {
        return (short) within(cell, Short.MIN_VALUE, Short.MAX_VALUE, "a short");
    }

    static int toInt(Cell cell) throws SQLException {
        return (int) within(cell, Integer.MIN_VALUE, Integer.MAX_VALUE, "an int");
    }

    static long toLong(Cell cell) throws SQLException {
        return within(cell, Long.MIN_VALUE, Long.MAX_VALUE, "a long");
    }

    /** Drops a fraction, as PostgreSQL's driver does. */
    private static long within(Cell cell, long min, long max, String type) throws SQLException {
        long value;
        boolean isLong = true;
        if (cell.hasInteger() || CellReader.isNull(cell)) {
            value = cell.getInteger();
        } else if (cell.hasReal()) {
            value = (long) cell.getReal();
            isLong = cell.getReal() >= -0x1p63 && cell.getReal() < 0x1p63;
        } else {
            BigDecimal decimal = parse(cell, type);
            value = decimal.longValue();
            isLong = decimal.compareTo(BELOW_LONG) > 0 && decimal.compareTo(ABOVE_LONG) < 0;
        }
        if (!isLong || value < min || value > max) {
            throw outOfRange(cell, type + ", whose range is " + min + " to " + max);
        }
        return value;
    }

    /** {@return the same value, if it is a number without a fraction} */
    static Cell whole(Cell cell) throws SQLException {
        return whole(cell, "an integer");
    }

    private static Cell whole(Cell cell, String type) throws SQLException {
        boolean isWhole = cell.hasReal()
                ? cell.getReal() == Math.rint(cell.getReal())
                : cell.hasInteger()
                        || CellReader.isNull(cell)
                        || parse(cell, type).stripTrailingZeros().scale() <= 0;
        if (!isWhole) {
            throw outOfRange(cell, type + ", which has no fraction");
        }
        return cell;
    }

    /** {@return the nearest float} A number that would become zero or infinite is refused. */
    static float toFloat(Cell cell) throws SQLException {
        double value = toDouble(cell);
        float nearest = (float) value;
        if (nearest != value && (nearest == 0 || Float.isInfinite(nearest))) {
            throw outOfRange(cell, "a float, whose range is too small");
        }
        return nearest;
    }

    /** {@return the nearest double} A number that would become zero or infinite is refused. */
    static double toDouble(Cell cell) throws SQLException {
        if (cell.hasReal() || CellReader.isNull(cell)) {
            return cell.getReal();
        } else if (cell.hasInteger()) {
            return (double) cell.getInteger();
        }
        BigDecimal value = parse(cell, "a double");
        double nearest = value.doubleValue();
        if (value.signum() != 0 && (nearest == 0 || Double.isInfinite(nearest))) {
            throw outOfRange(cell, "a double, whose range is too small");
        }
        return nearest;
    }

    /** Converts a value other than NULL. A REAL becomes the shortest decimal that gives the same REAL. */
    static BigDecimal toDecimal(Cell cell) throws SQLException {
        if (cell.hasInteger()) {
            return BigDecimal.valueOf(cell.getInteger());
        } else if (!cell.hasReal()) {
            return parse(cell, "a decimal number");
        } else if (Double.isInfinite(cell.getReal())) {
            throw outOfRange(cell, "a decimal number, which is finite");
        }
        BigDecimal shortest = BigDecimal.valueOf(cell.getReal()).stripTrailingZeros();
        // Like the text of a whole REAL, the result is 100.0 and not 1E+2.
        return shortest.scale() < 1 && Math.abs(cell.getReal()) < PLAIN_LIMIT ? shortest.setScale(1) : shortest;
    }

    private static BigDecimal parse(Cell cell, String type) throws SQLException {
        BigDecimal value;
        try {
            value = new BigDecimal(CellReader.lossyText(cell).strip());
        } catch (NumberFormatException e) {
            throw CellReader.cannotConvert("22018", cell, type);
        }
        if (value.scale() < -MAX_SCALE || value.scale() > MAX_SCALE) {
            throw outOfRange(cell, type + ", because its exponent is too large");
        }
        return value;
    }

    private static SQLException outOfRange(Cell cell, String type) {
        return CellReader.cannotConvert("22003", cell, type + ": use a type that can hold the value");
    }
}
