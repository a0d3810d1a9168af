package dev.multipaxos.sql.jdbc;

import java.math.BigDecimal;
import java.math.MathContext;
import java.util.Locale;

/** Formats floating-point numbers as SQLite does when it converts them to text. */
final class RealText {
    private static final MathContext SHORT = new MathContext(15);
    private static final MathContext EXACT = new MathContext(17);
    private static final int SMALLEST_PLAIN_EXPONENT = -4;

    private RealText() {}

    static String of(double value) {
        if (Double.isInfinite(value)) {
            return value > 0 ? "Inf" : "-Inf";
        }
        BigDecimal digits = new BigDecimal(value, SHORT);
        if (digits.doubleValue() != value) {
            digits = new BigDecimal(value, EXACT);
        }
        digits = digits.stripTrailingZeros();
        int exponent = digits.precision() - digits.scale() - 1;
        if (exponent >= SMALLEST_PLAIN_EXPONENT && exponent < EXACT.getPrecision()) {
            return withPoint(digits);
        }
        return withPoint(digits.scaleByPowerOfTen(-exponent)) + String.format(Locale.ROOT, "e%+03d", exponent);
    }

    private static String withPoint(BigDecimal number) {
        return number.scale() > 0 ? number.toPlainString() : number.toPlainString() + ".0";
    }
}
