package dev.multipaxos.sql.jdbc;

import java.math.BigDecimal;
import java.math.MathContext;
import java.util.Locale;

/** Formats floating-point numbers as SQLite does when it converts them to text. */
final class RealText {
    private static final MathContext DECODED = new MathContext(18);
    private static final MathContext SHORT = new MathContext(14);
    private static final MathContext EXACT = new MathContext(17);
    private static final int SMALLEST_PLAIN_EXPONENT = -4;

    private RealText() {}

    static String of(double value) {
        if (Double.isInfinite(value)) {
            return value > 0 ? "Inf" : "-Inf";
        }
        BigDecimal digits = digits(value).stripTrailingZeros();
        int exponent = digits.precision() - digits.scale() - 1;
        if (exponent >= SMALLEST_PLAIN_EXPONENT && exponent < EXACT.getPrecision()) {
            return withPoint(digits);
        }
        return withPoint(digits.scaleByPowerOfTen(-exponent)) + String.format(Locale.ROOT, "e%+03d", exponent);
    }

    /** SQLite prints 17 digits. It drops a final run of nines or zeros if the shorter number has the same value. */
    private static BigDecimal digits(double value) {
        BigDecimal decoded = new BigDecimal(value, DECODED);
        String text = decoded.unscaledValue().abs().toString();
        BigDecimal shorter = decoded.round(SHORT);
        boolean endsWithRun = text.startsWith("99", 14) || text.startsWith("000", 13);
        return endsWithRun && shorter.doubleValue() == value ? shorter : decoded.round(EXACT);
    }

    private static String withPoint(BigDecimal number) {
        return number.scale() > 0 ? number.toPlainString() : number.toPlainString() + ".0";
    }
}
