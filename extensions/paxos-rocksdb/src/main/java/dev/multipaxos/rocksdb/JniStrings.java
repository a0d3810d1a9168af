package dev.multipaxos.rocksdb;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Decodes the modified UTF-8 in which JNI passes strings. It differs from UTF-8 for NUL and for surrogate pairs. */
final class JniStrings {
    private JniStrings() {}

    /**
     * {@return the string that RocksDB receives as exactly these bytes; null if there is none}
     *
     * @param bytes one character per byte
     */
    static @Nullable String decode(String bytes) {
        byte[] encoded = ByteBuffer.allocate(Short.BYTES + bytes.length())
                .putShort((short) bytes.length())
                .put(bytes.getBytes(ISO_8859_1))
                .array();
        try {
            String text = new DataInputStream(new ByteArrayInputStream(encoded)).readUTF();
            // The decoder also accepts sequences that JNI never produces, such as a zero byte.
            ByteArrayOutputStream again = new ByteArrayOutputStream();
            new DataOutputStream(again).writeUTF(text);
            return Arrays.equals(again.toByteArray(), encoded) ? text : null;
        } catch (IOException malformed) {
            return null;
        }
    }
}
