package dev.multipaxos.codecs;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParseException;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import dev.multipaxos.bytes.Bytes;
import java.io.IOException;

/**
 * Applies the default limits of Jackson 2.16 and later if an earlier Jackson is in use. Otherwise this member could log
 * a command that it cannot replay after an upgrade of Jackson, and that stops the members that are already upgraded.
 */
final class ParserLimits {
    private static final int DEPTH_MAX = 1_000;
    private static final int NUMBER_CHARS_MAX = 1_000;
    private static final int NAME_BYTES_MAX = 50_000;
    private static final int STRING_CHARS_MAX = 20_000_000;

    private ParserLimits() {}

    static void check(JsonFactory factory, Bytes json) throws IOException {
        if (json.length() <= NUMBER_CHARS_MAX || factory.version().getMinorVersion() >= 16) {
            return;
        }
        try (JsonParser in = factory.createParser(json.array(), json.offset(), json.length())) {
            int depth = 0;
            for (JsonToken token = in.nextToken(); token != null; token = in.nextToken()) {
                if (token.isStructStart()) {
                    check(in, "nesting depth", ++depth, DEPTH_MAX);
                } else if (token.isStructEnd()) {
                    depth--;
                } else if (token.isNumeric()) {
                    check(in, "length of a number", in.getTextLength(), NUMBER_CHARS_MAX);
                } else if (token == JsonToken.FIELD_NAME) {
                    check(in, "length of a name", Bytes.utf8(in.getText()).length(), NAME_BYTES_MAX);
                } else if (json.length() > STRING_CHARS_MAX) {
                    check(in, "length of a string", in.getTextLength(), STRING_CHARS_MAX);
                }
            }
        }
    }

    private static void check(JsonParser in, String what, int actual, int max) throws JsonParseException {
        if (actual > max) {
            String path = in.getParsingContext().pathAsPointer().toString();
            throw new JsonParseException(
                    in,
                    "the " + what + " is " + actual + ", but later versions of Jackson read at most " + max + ", at "
                            + path.substring(0, Math.min(path.length(), 100)));
        }
    }
}
