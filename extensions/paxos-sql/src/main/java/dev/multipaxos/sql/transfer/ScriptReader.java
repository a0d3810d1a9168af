package dev.multipaxos.sql.transfer;

import static dev.multipaxos.sql.transfer.ScriptCharacters.END;
import static dev.multipaxos.sql.transfer.ScriptCharacters.INVALID;

import dev.multipaxos.sql.sqlite.SqlFailure;
import dev.multipaxos.sql.text.SqlText;
import java.io.IOException;
import java.io.InputStream;
import org.jspecify.annotations.Nullable;

/** Splits a stream into statements and dot commands, as the sqlite3 shell does. It holds one statement at a time. */
public final class ScriptReader {
    private static final long STATEMENT_CHARS_MAX =
            Math.min(1_000_000_000, Runtime.getRuntime().maxMemory() / 32);
    private static final int COMMENT_CHARS_KEPT = 80;

    /** A statement without its semicolon, or a dot command, with the number of its first line. */
    public record Item(String text, long line, boolean isCommand) {}

    /** Is notified before each line is read. */
    public interface Prompt {
        void show(boolean continuesStatement);
    }

    private final String name;
    private final ScriptCharacters in;
    private final Prompt prompt;
    private final StringBuilder statement = new StringBuilder();
    private final StringBuilder lastComment = new StringBuilder();
    private long line;
    private long firstLine;
    private boolean atLineStart = true;
    private int lineOffset; // where the current line begins in the statement; -1 if it begins in a quote or comment

    /**
     * Creates a reader. The caller closes the stream.
     *
     * @param name identifies the script in messages
     */
    public ScriptReader(String name, InputStream in, Prompt prompt) {
        this.name = name;
        this.in = new ScriptCharacters(in);
        this.prompt = prompt;
    }

    String name() {
        return name;
    }

    /** {@return the number of the line that is being read} */
    long line() {
        return line;
    }

    /** {@return the beginning of the most recent comment; empty if a statement has followed it} */
    String lastComment() {
        return lastComment.toString().strip();
    }

    /** {@return whether more input has already arrived} */
    boolean isReady() throws IOException {
        return in.isReady();
    }

    /**
     * {@return the next statement or command; null at the end of the script}
     *
     * @throws SqlFailure if the script is not valid text
     */
    @Nullable
    Item next() throws IOException {
        statement.setLength(0);
        lineOffset = atLineStart ? 0 : -1;
        for (int c = read(); c != END; c = read()) {
            if (c == '\n' || c == '\r') {
                if (dropSeparatorLine() && !statement.isEmpty()) {
                    return statement();
                }
                appendBlank('\n');
                lineOffset = statement.length();
            } else if (c == ';' && (statement.isEmpty() || isComplete())) {
                if (!statement.isEmpty()) {
                    return statement();
                }
            } else if ((c > 0 && c <= ' ') || c == '\uFEFF') {
                appendBlank((char) c);
            } else if ((c == '-' && in.peek() == '-') || (c == '#' && statement.isEmpty())) {
                lineComment(c);
            } else if (c == '/' && in.peek() == '*') {
                blockComment();
            } else if (c == '.' && statement.isEmpty()) {
                return command();
            } else {
                token(c);
            }
        }
        dropSeparatorLine();
        return statement.isEmpty() ? null : statement();
    }

    /** Discards the rest of the current line. */
    void skipLine() throws IOException {
        while (!atLineStart && read() != END) {
            // The character is not needed.
        }
    }

    private Item statement() {
        lastComment.setLength(0);
        return new Item(statement.toString(), firstLine, false);
    }

    private int read() throws IOException {
        if (atLineStart) {
            prompt.show(!statement.isEmpty());
        }
        int c = in.next();
        line += atLineStart && c != END ? 1 : 0;
        atLineStart = c == '\n' || c == '\r';
        return c;
    }

    /** {@return whether a semicolon ends the statement, rather than a statement in the body of a trigger} */
    private boolean isComplete() {
        boolean creates = statement.length() > 6 && statement.substring(0, 6).equalsIgnoreCase("CREATE");
        return !creates || SqlText.statements(statement + "; next").size() > 1;
    }

    /** Removes the current line if it is {@code GO} or {@code /}, which end a statement in other databases' scripts. */
    private boolean dropSeparatorLine() {
        if (lineOffset < 0) {
            return false;
        }
        String text = statement.substring(lineOffset).strip();
        if ((text.equalsIgnoreCase("GO") || text.equals("/"))
                && SqlText.statements(statement.substring(0, lineOffset) + "; next")
                                .size()
                        == (lineOffset == 0 ? 1 : 2)) {
            statement.setLength(lineOffset);
            return true;
        }
        return false;
    }

    private void token(int first) throws IOException {
        firstLine = statement.isEmpty() ? line : firstLine;
        append(first);
        if (first == '\'' || first == '"' || first == '`' || first == '[') {
            int closing = first == '[' ? ']' : first;
            long opened = line;
            int c;
            do {
                c = read();
                if (c == END) {
                    line = opened;
                    throw SqlFailure.refused("the quote " + (char) first + " is never closed. The script may be"
                            + " truncated, or an earlier quote may be unbalanced");
                }
                append(c);
            } while (c != closing);
            lineOffset = -1;
        }
    }

    private Item command() throws IOException {
        firstLine = line;
        for (int c = '.'; c != END && c != '\n' && c != '\r'; c = read()) {
            append(c);
        }
        return new Item(statement.toString().strip(), firstLine, true);
    }

    private void lineComment(int first) throws IOException {
        lastComment.setLength(0);
        appendComment(first);
        while (in.peek() != END && in.peek() != '\n' && in.peek() != '\r') {
            appendComment(read());
        }
    }

    private void blockComment() throws IOException {
        appendComment('/');
        appendComment(read());
        int previous = 0;
        for (int c = read(); c != END; previous = c, c = read()) {
            appendComment(c);
            if (previous == '*' && c == '/') {
                break;
            }
        }
        lineOffset = -1;
    }

    /** Comments inside a statement are kept, because SQLite stores them as part of the schema. */
    private void appendComment(int c) {
        char shown = c == INVALID ? '\uFFFD' : (char) c;
        appendBlank(shown);
        if (lastComment.length() < COMMENT_CHARS_KEPT) {
            lastComment.append(shown);
        }
    }

    private void appendBlank(char c) {
        if (!statement.isEmpty()) {
            append(c);
        }
    }

    private void append(int c) {
        if (c == INVALID) {
            throw SqlFailure.refused("the line is not valid UTF-8. If the script is saved as Latin-1 or Windows-1252,"
                    + " convert it, for example with: iconv -f WINDOWS-1252 -t UTF-8");
        } else if (c == 0) {
            throw SqlFailure.refused(
                    statement.indexOf("SQLite format 3") == 0
                            ? "this is a SQLite database, not a script: import it instead"
                            : "the line contains a NUL character, so the file is binary, or is UTF-16 without a byte"
                                    + " order mark. Save the script as UTF-8");
        } else if (statement.length() >= STATEMENT_CHARS_MAX) {
            line = firstLine;
            throw SqlFailure.refused("the statement has more than " + STATEMENT_CHARS_MAX + " characters, which is too"
                    + " long for this process's heap (-Xmx). Check for an unbalanced quote, or split the statement");
        }
        statement.append((char) c);
    }
}
