package dev.multipaxos.sql.jdbc;

import dev.multipaxos.sql.proto.SqlProto.Cell;
import java.math.BigDecimal;
import java.sql.SQLException;
import java.sql.Timestamp;
import java.text.DateFormat;
import java.text.ParsePosition;
import java.text.SimpleDateFormat;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.Calendar;
import java.util.Date;
import java.util.GregorianCalendar;
import java.util.Locale;
import java.util.TimeZone;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.sqlite.SQLiteConfig;
import org.sqlite.date.FastDateFormat;

/**
 * Writes and parses the text of a {@code dateStringFormat}. The parser of sqlite-jdbc accepts a prefix, and turns
 * 123456 milliseconds into two minutes. Its result therefore counts only if it gives the same text again, and a strict
 * parser reads other text. Immutable.
 */
@SuppressWarnings("JavaUtilDate")
final class DatePattern {
    /** The language of a pattern's months and days. The root locale has no full names for them. */
    static final Locale LOCALE = Locale.US;

    private static final Pattern QUOTED_OR_COLON_OFFSET = Pattern.compile("'[^']*'|Z{2,}");
    private static final Pattern NUMBER = Pattern.compile("[0-9]+(\\.[0-9]+)?");

    /** Each field of this time has its full width, and none starts with a zero. */
    private static final Instant SAMPLE = Instant.parse("2011-11-22T11:22:33.444Z");

    private final String pattern;
    private final SimpleDateFormat english; // only cloned, because it is not thread-safe
    private final String sample;
    private final boolean writesNumbers;

    /** Creates a pattern. It throws {@link IllegalArgumentException} if the pattern is malformed. */
    DatePattern(String pattern) {
        this.pattern = pattern;
        this.sample = inZone(TimeZone.getTimeZone(ZoneOffset.UTC)).format(SAMPLE.toEpochMilli());
        this.writesNumbers = NUMBER.matcher(sample).matches();
        // In sqlite-jdbc, ZZ is an offset with a colon.
        this.english = new SimpleDateFormat(
                QUOTED_OR_COLON_OFFSET
                        .matcher(pattern)
                        .replaceAll(
                                part -> part.group().startsWith("Z") ? "XXX" : Matcher.quoteReplacement(part.group())),
                LOCALE);
    }

    boolean isDefault() {
        return pattern.equals(SQLiteConfig.DEFAULT_DATE_STRING_FORMAT);
    }

    /** {@return whether the text looks like a number, which a column such as DATE or TIMESTAMP stores as a number} */
    boolean writesNumbers() {
        return writesNumbers;
    }

    private FastDateFormat inZone(TimeZone zone) {
        return FastDateFormat.getInstance(pattern, zone, LOCALE);
    }

    /** Refuses years outside 1 to 9999, which would lose their era or their order. */
    String format(long millis, TimeZone zone) throws SQLException {
        Calendar calendar = new GregorianCalendar(zone, LOCALE);
        calendar.setTimeInMillis(millis);
        if (calendar.get(Calendar.ERA) != GregorianCalendar.AD || calendar.get(Calendar.YEAR) > IsoText.MAX_YEAR) {
            throw SqlErrors.of(
                    "22008",
                    "cannot store a date outside the years 1 to 9999 with dateClass=text: use NULL or a date within"
                            + " those years");
        }
        return inZone(zone).format(calendar);
    }

    /** {@return the time for which the pattern writes exactly this text; null if there is none} */
    @Nullable
    Timestamp parseExact(String text, TimeZone zone) {
        FastDateFormat format = inZone(zone);
        try {
            Date parsed = format.parse(text, new ParsePosition(0));
            return parsed != null && format.format(parsed).equals(text) ? new Timestamp(parsed.getTime()) : null;
        } catch (IllegalArgumentException e) { // A number is too large, or a zone is unknown.
            return null;
        }
    }

    /** {@return the time; null unless the whole text matches, and each field is within its range} */
    @Nullable
    Timestamp parse(String text, TimeZone zone) {
        Timestamp parsed = parseExact(text, zone);
        if (parsed == null) {
            parsed = parse((DateFormat) english.clone(), text, zone);
        }
        return parsed != null ? parsed : parse(new SimpleDateFormat(english.toPattern(), localLanguage()), text, zone);
    }

    /** {@return the time whose text a column has turned into this number; null if there is none} */
    @Nullable
    Timestamp parseNumber(Cell cell, TimeZone zone) throws SQLException {
        BigDecimal shape = new BigDecimal(sample);
        BigDecimal number = CellNumbers.toDecimal(cell).stripTrailingZeros();
        boolean mayBeRounded = (cell.hasReal() || shape.scale() > 0) && shape.precision() > CellWriter.REAL_DIGITS;
        if (mayBeRounded || number.signum() < 0 || number.scale() > shape.scale()) {
            return null;
        }
        String digits = number.setScale(shape.scale()).toPlainString();
        int lostZeros = sample.length() - digits.length();
        return lostZeros < 0 ? null : parse("0".repeat(lostZeros) + digits, zone);
    }

    private static @Nullable Timestamp parse(DateFormat format, String text, TimeZone zone) {
        format.setLenient(false);
        format.setTimeZone(zone);
        ParsePosition position = new ParsePosition(0);
        Date parsed = format.parse(text, position);
        return parsed == null || position.getIndex() < text.length() ? null : new Timestamp(parsed.getTime());
    }

    /** {@return the default locale, with the Gregorian calendar, in which all text is written} */
    @SuppressWarnings("PlatformDefault") // Stored dates may name months in this language, as sqlite-jdbc does.
    private static Locale localLanguage() {
        return new Locale.Builder()
                .setLanguageTag(Locale.getDefault().toLanguageTag())
                .setUnicodeLocaleKeyword("ca", "gregory")
                .build();
    }

    @Override
    public String toString() {
        return pattern;
    }
}
