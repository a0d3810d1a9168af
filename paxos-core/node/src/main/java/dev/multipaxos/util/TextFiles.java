package dev.multipaxos.util;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/** Reads the text files that people write. They are UTF-8, and a leading byte-order mark is ignored. */
public final class TextFiles {
    private TextFiles() {}

    public static String read(Path file) throws IOException {
        return decode(file, Files.readAllBytes(file));
    }

    /**
     * Decodes the content of a file.
     *
     * @throws IOException if it is not UTF-8. The message names the file and the remedy
     */
    public static String decode(Path file, byte[] content) throws IOException {
        try {
            String text = StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(content))
                    .toString();
            return text.startsWith("\uFEFF") ? text.substring(1) : text;
        } catch (CharacterCodingException e) {
            throw new IOException(file + " is not UTF-8 text: save it in that encoding", e);
        }
    }
}
