package dev.multipaxos.wire;

import dev.multipaxos.bytes.Bytes;
import java.util.Locale;
import java.util.Objects;

/** The rule for the names of groups and group types. */
public final class Names {

    private Names() {}

    /**
     * Validates a name. Names are compared exactly, so with control characters two different names could look the
     * same. Such characters are therefore rejected.
     */
    public static String check(String of, String name, int bytesMax) {
        int bytes = Bytes.utf8(Objects.requireNonNull(name, "name")).length();
        if (bytes == 0 || bytes > bytesMax) {
            throw new IllegalArgumentException(
                    "the name of a " + of + " must have 1 to " + bytesMax + " bytes, but has " + bytes);
        }
        for (int at = 0; at < name.length(); at = name.offsetByCodePoints(at, 1)) {
            int letter = name.codePointAt(at);
            boolean isAtEnd = at == 0 || at == name.length() - 1;
            if (Character.isISOControl(letter)
                    || letter == 0xfeff
                    || Character.getType(letter) == Character.SURROGATE
                    || (isAtEnd && Character.isSpaceChar(letter))) {
                throw new IllegalArgumentException(String.format(
                        Locale.ROOT,
                        "the name of a %s has U+%04X after \"%s\": it must not contain control characters,"
                                + " byte-order marks or unpaired surrogates, or start or end with a space",
                        of,
                        letter,
                        name.substring(0, at)));
            }
        }
        return name;
    }
}
