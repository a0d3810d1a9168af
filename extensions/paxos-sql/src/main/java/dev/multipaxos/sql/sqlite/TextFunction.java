package dev.multipaxos.sql.sqlite;

import dev.multipaxos.sql.proto.SqlProto.Cell;
import dev.multipaxos.sql.proto.SqlProto.Failure;
import java.sql.SQLException;
import java.util.BitSet;
import java.util.Locale;
import org.sqlite.Function;
import org.sqlite.core.Codes;

/**
 * The text functions of sqlite-jdbc whose native code can access memory outside its buffers: for a length above 2^31,
 * a negative length, or malformed UTF-8. As in that code, lengths count code points, and a text ends at its first NUL.
 */
final class TextFunction extends Function {
    private static final long RESULT_CHARS_MAX =
            Math.min(1_000_000_000, Runtime.getRuntime().maxMemory() / 16);

    /** The names of the functions. Each takes two arguments. */
    enum Kind {
        REPLICATE,
        PADL,
        PADR,
        PADC,
        RIGHTSTR,
        STRFILTER
    }

    private final Kind kind;

    TextFunction(Kind kind) {
        this.kind = kind;
    }

    @Override
    protected void xFunc() throws SQLException {
        boolean needsBoth = kind == Kind.RIGHTSTR || kind == Kind.STRFILTER;
        if (value_type(0) == Codes.SQLITE_NULL || (needsBoth && value_type(1) == Codes.SQLITE_NULL)) {
            return;
        }
        try {
            result(compute(text(0)));
        } catch (SqlFailure e) {
            error(e.failure().getMessage());
        }
    }

    private String compute(String text) throws SQLException {
        return switch (kind) {
            case REPLICATE -> repeated(text, count());
            case PADL -> repeated(" ", padding(text)) + text;
            case PADR -> text + repeated(" ", padding(text));
            case PADC -> {
                String spaces = repeated(" ", padding(text));
                yield spaces.substring(0, spaces.length() / 2) + text + spaces.substring(spaces.length() / 2);
            }
            case RIGHTSTR -> {
                int kept = (int) Math.max(0, Math.min(value_long(1), length(text)));
                yield text.substring(text.offsetByCodePoints(text.length(), -kept));
            }
            case STRFILTER -> {
                BitSet allowed = new BitSet();
                text(1).codePoints().forEach(allowed::set);
                StringBuilder filtered = new StringBuilder();
                text.codePoints().filter(allowed::get).forEach(filtered::appendCodePoint);
                yield filtered.toString();
            }
        };
    }

    private String text(int argument) throws SQLException {
        Cell cell = Cells.ofBytes(value_blob(argument), true);
        if (!cell.hasText()) { // The driver cannot return such a text unchanged.
            throw failure("needs text that is valid UTF-8");
        }
        String text = cell.getText();
        int end = text.indexOf('\0');
        return end < 0 ? text : text.substring(0, end);
    }

    private long count() throws SQLException {
        long count = value_long(1);
        if (count < 0) {
            throw new SqlFailure(Failure.Kind.FAILED, "domain error");
        }
        return count;
    }

    private long padding(String text) throws SQLException {
        return Math.max(0, count() - length(text));
    }

    private static int length(String text) {
        return text.codePointCount(0, text.length());
    }

    private String repeated(String text, long times) {
        if (text.isEmpty()) {
            return text;
        } else if (times > RESULT_CHARS_MAX / text.length()) {
            throw failure("would return more than " + RESULT_CHARS_MAX
                    + " characters, the most that this member loads into its heap in one piece: use smaller values");
        }
        return text.repeat((int) times);
    }

    private SqlFailure failure(String problem) {
        return new SqlFailure(Failure.Kind.FAILED, kind.name().toLowerCase(Locale.ROOT) + "() " + problem);
    }
}
