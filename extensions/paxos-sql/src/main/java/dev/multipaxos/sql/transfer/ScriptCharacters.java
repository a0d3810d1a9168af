package dev.multipaxos.sql.transfer;

import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.nio.charset.Charset;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;
import org.apache.commons.io.ByteOrderMark;
import org.apache.commons.io.input.BOMInputStream;
import org.jspecify.annotations.Nullable;

/**
 * Decodes a script, which is UTF-8 unless it begins with a UTF-16 byte order mark. CRLF becomes LF, even inside a
 * string literal, as in the sqlite3 shell.
 */
final class ScriptCharacters {
    static final int END = -1;

    /** Stands for bytes that are not valid in the script's encoding. */
    static final int INVALID = -2;

    /** The replacement for invalid bytes: a lone low surrogate, which valid input never decodes to. */
    private static final String MARK = String.valueOf(Character.MAX_LOW_SURROGATE);

    private final InputStream in;
    private final char[] buffer = new char[8_192];
    private @Nullable Reader reader;
    private int at;
    private int filled;
    private boolean ended;
    private char previous;

    ScriptCharacters(InputStream in) {
        this.in = in;
    }

    /** {@return the next character, {@link #INVALID} or {@link #END}} */
    int next() throws IOException {
        if (peek() == END) {
            return END;
        }
        char c = buffer[at++];
        if (c == '\r' && peek() == '\n') {
            c = buffer[at++];
        }
        boolean invalid = Character.isLowSurrogate(c) && !Character.isHighSurrogate(previous);
        previous = c;
        return invalid ? INVALID : c;
    }

    /** {@return the next character without consuming it, or {@link #END}} */
    int peek() throws IOException {
        if (at == filled && !ended) {
            at = 0;
            filled = Math.max(0, reader().read(buffer));
            ended = filled == 0;
        }
        return ended ? END : buffer[at];
    }

    /** {@return whether more than whitespace can be read without waiting} */
    boolean isReady() throws IOException {
        for (int i = at; i < filled; i++) {
            if (buffer[i] > ' ') {
                return true;
            }
        }
        return reader().ready();
    }

    private Reader reader() throws IOException {
        if (reader == null) {
            BOMInputStream marked = BOMInputStream.builder()
                    .setInputStream(in)
                    .setByteOrderMarks(ByteOrderMark.UTF_16LE, ByteOrderMark.UTF_16BE)
                    .get();
            Charset charset = marked.hasBOM() ? Charset.forName(marked.getBOMCharsetName()) : StandardCharsets.UTF_8;
            reader = new InputStreamReader(
                    marked,
                    charset.newDecoder()
                            .onMalformedInput(CodingErrorAction.REPLACE)
                            .replaceWith(MARK));
        }
        return reader;
    }
}
