package dev.multipaxos.storage.crypto;

import dev.multipaxos.storage.StorageKeys;
import dev.multipaxos.util.TextFiles;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Base64;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.Objects;
import javax.crypto.SecretKey;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * Reads keys from a text file, and tolerates the differences in formatting that occur when a file is edited by hand.
 * Error messages never quote the file's content, except for key ids.
 */
public final class KeyFile implements StorageKeys {
    private static final String PLAIN = "plain";
    private static final int BYTES_MAX = 1024 * 1024;
    private static final String BLANK = "[\\s\\p{Z}]"; // This includes Unicode spaces.
    private static final String BYTE_ORDER_MARK = "\uFEFF";
    private static final String FORMAT_HINT =
            "a line has an id, then 32 random bytes in Base64, as `openssl rand -base64 32` prints them";

    private final Path file;

    public KeyFile(Path file) {
        this.file =
                // With an absolute path, messages show where the file was expected.
                Objects.requireNonNull(file, "file").toAbsolutePath();
    }

    /**
     * The content of the file.
     *
     * @param keys the keys, by id
     * @param current the id in the last line; null if that line is {@code plain}
     */
    private record Content(
            Map<String, SecretKey> keys, @Nullable String current) {}

    @Override
    public @Nullable String current() throws IOException {
        return read().current();
    }

    @Override
    public @Nullable SecretKey key(String id) throws IOException {
        return read().keys().get(id);
    }

    private Content read() throws IOException {
        Map<String, SecretKey> keys = new HashMap<>();
        String current = null;
        boolean isEmpty = true;
        int number = 0;
        for (String written : text().split("\r\n|\r|\n", -1)) {
            number++;
            String line = written.replaceFirst("#.*", "").replaceAll("^" + BLANK + "+|" + BLANK + "+$", "");
            if (line.isEmpty()) {
                continue;
            }
            isEmpty = false;
            String[] parts = line.split("[\\s\\p{Z}=:]+", 2);
            if (parts.length == 1 && line.equalsIgnoreCase(PLAIN)) {
                current = null;
                continue;
            }
            SecretKey key = parts.length == 1
                    ? null
                    : decoded(parts[1].replaceAll(BLANK, "").replaceFirst("^([\"'])(.*)\\1$", "$2"));
            if (key == null || parts[0].isEmpty()) {
                throw new IOException(file + ": line " + number + " is not a key: " + FORMAT_HINT);
            }
            current = parts[0];
            SecretKey before = keys.putIfAbsent(current, key);
            if (before != null && !before.equals(key)) {
                throw new IOException(file + ": line " + number + ": an earlier line has a different key with the id '"
                        + current + "'. Give the newer key its own id");
            }
        }
        if (isEmpty) {
            throw new IOException(file + " has no key: " + FORMAT_HINT);
        }
        return new Content(keys, current);
    }

    private String text() throws IOException {
        byte[] bytes;
        try (InputStream in = Files.newInputStream(file)) {
            bytes = in.readNBytes(BYTES_MAX + 1);
        } catch (NoSuchFileException e) {
            throw new IOException(file + ", the key file, does not exist", e);
        } catch (IOException e) {
            throw new IOException(file + ", the key file, cannot be read: " + e, e);
        }
        if (bytes.length > BYTES_MAX) {
            throw new IOException(file + " is too large for a key file: " + FORMAT_HINT);
        }
        // Files that were concatenated have a byte order mark at the start of each part.
        return TextFiles.decode(file, bytes).replace(BYTE_ORDER_MARK, "");
    }

    private static @Nullable SecretKey decoded(String text) {
        try {
            byte[] bytes = text.length() == 2 * Keyring.KEY_BYTES
                    ? HexFormat.of().parseHex(text)
                    : Base64.getDecoder().decode(text.replace('-', '+').replace('_', '/'));
            return bytes.length == Keyring.KEY_BYTES ? new SecretKeySpec(bytes, "AES") : null;
        } catch (IllegalArgumentException e) {
            return null; // The exception is dropped, because its message quotes a part of the key.
        }
    }

    @Override
    public String toString() {
        return "the keys in " + file;
    }
}
