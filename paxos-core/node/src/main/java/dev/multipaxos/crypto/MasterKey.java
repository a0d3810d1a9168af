package dev.multipaxos.crypto;

import dev.multipaxos.bytes.Bytes;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import javax.crypto.Mac;
import javax.crypto.SecretKey;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * One of the operator's keys, from which the key of each backup file is derived. A file's header stores the id of the
 * master key, a random salt, and a check value that distinguishes a wrong key from a damaged file. Thread-safe.
 */
public final class MasterKey {

    private static final int KEY_BYTES = 32;
    private static final SecureRandom RANDOM = new SecureRandom();

    /** Finds a key by its id. */
    public interface Lookup {
        @Nullable
        SecretKey key(String id) throws IOException;
    }

    private final String id;
    private final SecretKey secret;

    private MasterKey(String id, SecretKey secret) {
        this.id = id;
        this.secret = secret;
    }

    /**
     * {@return the key for a new file}
     *
     * @param source the origin of the keys, which error messages name
     */
    public static MasterKey forWriting(@Nullable String id, Lookup keys, Object source) throws IOException {
        if (id == null || id.isEmpty()) {
            throw new IOException("the backup cannot be encrypted: there is no key for new files among " + source);
        }
        return find(id, keys, source, "the backup");
    }

    /**
     * {@return the key that a file was encrypted with} The id, salt and check value come from the file's header.
     *
     * @param source the origin of the keys, which error messages name
     */
    public static MasterKey forReading(Path file, String id, Bytes salt, long check, Lookup keys, Object source)
            throws IOException {
        MasterKey key = find(id, keys, source, file.toString());
        if (key.check(salt) != check) {
            throw new IOException(
                    file + " was encrypted with a different key '" + id + "' than the key with that id in " + source
                            + ": supply the key that had this id when the backup was taken");
        }
        return key;
    }

    private static MasterKey find(String id, Lookup keys, Object source, String user) throws IOException {
        SecretKey secret = keys.key(id);
        if (secret == null) {
            throw new IOException(user + " needs key '" + id + "', which is not among " + source);
        }
        byte[] bytes = secret.getEncoded();
        if (bytes == null || bytes.length != KEY_BYTES) {
            throw new IOException("key '" + id + "' among " + source + " must have " + KEY_BYTES + " bytes");
        }
        return new MasterKey(id, secret);
    }

    public String id() {
        return id;
    }

    public static Bytes newSalt() {
        byte[] salt = new byte[KEY_BYTES];
        RANDOM.nextBytes(salt);
        return Bytes.wrap(salt);
    }

    /** {@return the check value for a file with the given salt} */
    public long check(Bytes salt) {
        return ByteBuffer.wrap(derive("multipaxos backup key check", salt)).getLong();
    }

    SecretKey fileKey(Bytes header) {
        return new SecretKeySpec(derive("multipaxos backup file key", header), "AES");
    }

    private byte[] derive(String label, Bytes input) {
        try {
            Mac mac = Mac.getInstance("HmacSHA256");
            mac.init(new SecretKeySpec(secret.getEncoded(), "HmacSHA256"));
            mac.update(label.getBytes(StandardCharsets.US_ASCII));
            return mac.doFinal(input.toArray());
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this JVM does not support HMAC-SHA256", e);
        }
    }
}
