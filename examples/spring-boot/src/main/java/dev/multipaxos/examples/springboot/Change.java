package dev.multipaxos.examples.springboot;

import dev.multipaxos.Codec;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * A command that changes the map.
 *
 * @param key the key
 * @param value the new value, or null to remove the key
 */
record Change(String key, @Nullable String value) {

    /** Encodes changes for the log. */
    static final Codec<Change> CODEC = Codec.of(Change::encode, Change::decode);

    private byte[] encode() {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (DataOutputStream out = new DataOutputStream(bytes)) {
            writeText(out, key);
            out.writeBoolean(value != null);
            if (value != null) {
                writeText(out, value);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e); // Writing to a byte array cannot fail.
        }
        return bytes.toByteArray();
    }

    private static Change decode(byte[] bytes) {
        try (DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes))) {
            String key = readText(in);
            return new Change(key, in.readBoolean() ? readText(in) : null);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot decode a map change", e);
        }
    }

    /** Writes a string of any length, unlike {@link DataOutputStream#writeUTF}. */
    static void writeText(DataOutputStream out, String text) throws IOException {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        out.writeInt(bytes.length);
        out.write(bytes);
    }

    static String readText(DataInputStream in) throws IOException {
        int length = in.readInt();
        byte[] bytes = in.readNBytes(length);
        if (bytes.length < length) {
            throw new IOException("a string of " + length + " bytes is truncated after " + bytes.length + " bytes");
        }
        return new String(bytes, StandardCharsets.UTF_8);
    }
}
