package dev.multipaxos.wire;

import java.util.Locale;

/** Makes text from peers and clients safe for logs, exceptions and terminals. Stateless and thread-safe. */
public final class PeerText {

    private PeerText() {}

    /**
     * Replaces every character that could start a new log line or control a terminal.
     *
     * @param text any text
     * @return the text with {@code ?} in place of those characters
     */
    public static String oneLine(String text) {
        StringBuilder line = new StringBuilder(text.length());
        for (int at = 0; at < text.length(); at = text.offsetByCodePoints(at, 1)) {
            int character = text.codePointAt(at);
            line.appendCodePoint(isUnprintable(character) ? '?' : character);
        }
        return line.toString();
    }

    /**
     * Quotes a name for a message or a terminal. Quotes, backslashes and unprintable characters are escaped as in JSON,
     * so different names never look the same.
     */
    public static String quoted(String name) {
        return quoted(name, '"');
    }

    static String quoted(String text, char quote) {
        StringBuilder quoted = new StringBuilder().append(quote);
        text.codePoints().forEach(character -> {
            if (character == quote || character == '\\') {
                quoted.append('\\').appendCodePoint(character);
            } else if (isUnprintable(character)) {
                for (char unit : Character.toChars(character)) {
                    quoted.append(String.format(Locale.ROOT, "\\u%04x", (int) unit));
                }
            } else {
                quoted.appendCodePoint(character);
            }
        });
        return quoted.append(quote).toString();
    }

    /**
     * Unicode format characters count as unprintable, because they include the right-to-left override, which reverses
     * the rest of a line.
     */
    private static boolean isUnprintable(int character) {
        return switch (Character.getType(character)) {
            case Character.CONTROL, Character.FORMAT, Character.LINE_SEPARATOR, Character.PARAGRAPH_SEPARATOR -> true;
            default -> false;
        };
    }
}
