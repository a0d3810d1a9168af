package dev.multipaxos.operator;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.stored.BackupHeader.Encryption;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.Mac;
import javax.crypto.SecretKey;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * Encrypts or decrypts one backup file with AES-256-GCM. A file is a sequence of parts, which are processed in order.
 *
 * <p>Each file has its own key, which is derived with an HMAC from the operator's key and the file's header. The header
 * contains a random salt, so no two files have the same key. A part can therefore be decrypted only if the header is
 * unchanged and the part has not been moved from another file. The nonce is the part's number, so decryption fails if
 * parts were dropped or reordered. The last part of a backup has no content and authenticates the end of the file. Not
 * thread-safe.
 */
final class BackupCipher {
    /**
     * An encrypted part begins with a slot number in clear text, so that a log can be checked for gaps without the key.
     */
    static final int SLOT_BYTES = Long.BYTES;

    private static final int TAG_BYTES = 16;

    /** The size of the part that ends a file. */
    static final int OVERHEAD_BYTES = SLOT_BYTES + TAG_BYTES;

    private static final int KEY_BYTES = 32;
    private static final int NONCE_BYTES = 12;
    private static final SecureRandom RANDOM = new SecureRandom();

    /** One of the operator's keys. */
    record Key(String id, SecretKey secret) {

        /** {@return the key for new files; null if there are no keys} */
        static @Nullable Key current(@Nullable BackupKeys keys) throws IOException {
            if (keys == null) {
                return null;
            }
            String id = keys.current();
            if (id == null || id.isEmpty()) {
                throw new IOException("the backup cannot be encrypted: there is no key for new files among " + keys);
            }
            return find(keys, id, "the backup");
        }

        /** {@return the key that a file was encrypted with} */
        static Key of(Path file, Encryption encryption, BackupKeys keys) throws IOException {
            Key key = find(keys, encryption.keyId(), file.toString());
            if (key.check(encryption.salt()) != encryption.keyCheck()) {
                throw new IOException(
                        file + " was encrypted with a different key '" + key.id + "' than the key with that id in "
                                + keys + ": supply the key that had this id when the backup was taken");
            }
            return key;
        }

        private static Key find(BackupKeys keys, String id, String user) throws IOException {
            SecretKey secret = keys.key(id);
            if (secret == null) {
                throw new IOException(user + " needs key '" + id + "', which is not among " + keys);
            }
            byte[] bytes = secret.getEncoded();
            if (bytes == null || bytes.length != KEY_BYTES) {
                throw new IOException("key '" + id + "' among " + keys + " must have " + KEY_BYTES + " bytes");
            }
            return new Key(id, secret);
        }

        /** {@return the parameters for a new file} */
        Encryption newFile() {
            byte[] salt = new byte[KEY_BYTES];
            RANDOM.nextBytes(salt);
            return new Encryption(id, Bytes.wrap(salt), check(Bytes.wrap(salt)));
        }

        private long check(Bytes salt) {
            return ByteBuffer.wrap(derive("multipaxos backup key check", salt)).getLong();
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

    private final SecretKey fileKey;
    private final Cipher cipher;
    private long parts;

    BackupCipher(Key key, Bytes header) {
        fileKey = new SecretKeySpec(key.derive("multipaxos backup file key", header), "AES");
        try {
            cipher = Cipher.getInstance("AES/GCM/NoPadding");
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this JVM does not support AES-GCM", e);
        }
    }

    Bytes encrypt(long slot, Bytes plain) {
        byte[] part = new byte[plain.length() + OVERHEAD_BYTES];
        ByteBuffer.wrap(part).putLong(slot);
        try {
            begin(Cipher.ENCRYPT_MODE);
            cipher.updateAAD(part, 0, SLOT_BYTES);
            cipher.doFinal(plain.array(), plain.offset(), plain.length(), part, SLOT_BYTES);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("AES-GCM has failed", e);
        }
        return Bytes.wrap(part);
    }

    /**
     * {@return the decrypted content of a part; null if the part is not authentic} The part must be at least {@link
     * #OVERHEAD_BYTES} long.
     */
    @Nullable
    Bytes decrypt(Bytes part) {
        try {
            begin(Cipher.DECRYPT_MODE);
            cipher.updateAAD(part.array(), part.offset(), SLOT_BYTES);
            return Bytes.wrap(cipher.doFinal(part.array(), part.offset() + SLOT_BYTES, part.length() - SLOT_BYTES));
        } catch (AEADBadTagException e) {
            return null;
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("AES-GCM has failed", e);
        }
    }

    private void begin(int mode) throws GeneralSecurityException {
        byte[] nonce =
                ByteBuffer.allocate(NONCE_BYTES).putInt(0).putLong(parts++).array();
        cipher.init(mode, fileKey, new GCMParameterSpec(TAG_BYTES * Byte.SIZE, nonce));
    }
}
