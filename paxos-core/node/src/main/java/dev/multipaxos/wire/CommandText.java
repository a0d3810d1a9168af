package dev.multipaxos.wire;

import dev.multipaxos.bytes.Bytes;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/** Shows a command of the log to a person, without the application's codec. Stateless and thread-safe. */
public final class CommandText {

    private CommandText() {}

    /**
     * Describes a command on one line that is safe for logs and terminals. A {@linkplain #printable printable} payload
     * is shown as escaped text, in single quotes so that JSON keeps its own. Any other is shown in hexadecimal.
     *
     * @param charsMax the number of characters or hexadecimal digits after which the payload is cut off
     */
    public static String of(Command command, int charsMax) {
        Bytes payload = command.payload();
        return "session " + command.session() + ", command " + command.sequence() + " (" + payload.length() + " bytes "
                + shown(payload, charsMax) + ")";
    }

    private static String shown(Bytes payload, int charsMax) {
        String text = printable(payload);
        if (text == null) {
            int bytes = Math.min(payload.length(), charsMax / 2);
            String hex = HexFormat.of().formatHex(payload.array(), payload.offset(), payload.offset() + bytes);
            return "[" + hex + (bytes < payload.length() ? "…]" : "]");
        }
        return text.codePointCount(0, text.length()) <= charsMax
                ? PeerText.quoted(text, '\'')
                : PeerText.quoted(text.substring(0, text.offsetByCodePoints(0, charsMax)), '\'') + "…";
    }

    /**
     * {@return the payload as unescaped text; null unless it is UTF-8 without characters below the space, other than
     * tabs and line ends} JSON escapes these characters, so it is always printable.
     */
    public static @Nullable String printable(Bytes payload) {
        for (int at = 0; at < payload.length(); at++) {
            byte unit = payload.get(at);
            if (unit >= 0 && unit < ' ' && unit != '\t' && unit != '\n' && unit != '\r') {
                return null;
            }
        }
        try {
            return StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(payload.toByteBuffer())
                    .toString();
        } catch (CharacterCodingException binary) {
            return null;
        }
    }
}
