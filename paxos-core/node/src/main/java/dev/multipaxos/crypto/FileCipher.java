package dev.multipaxos.crypto;

import dev.multipaxos.bytes.Bytes;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.util.Arrays;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.SecretKey;
import javax.crypto.spec.GCMParameterSpec;
import org.jspecify.annotations.Nullable;

/**
 * Encrypts or decrypts one backup file with AES-256-GCM. A file is a sequence of parts, which are processed in order.
 *
 * <p>Each file has its own key, which is derived with an HMAC from the operator's key and the file's header. The header
 * contains a random salt, so no two files have the same key. A part can therefore be decrypted only if the header is
 * unchanged and the part has not been moved from another file. The nonce is the part's number, so decryption fails if
 * parts were dropped or reordered. To detect a truncated file, the file's format must mark its last part. Not
 * thread-safe.
 */
public final class FileCipher {

    /** The size of the authentication tag that ends each part. */
    public static final int TAG_BYTES = 16;

    private static final int NONCE_BYTES = 12;

    /** A file up to this size gains nothing from the {@link CipherWarmUp}. */
    private static final long COLD_BYTES_MAX = 2 << 20;

    private final SecretKey fileKey;
    private final Cipher cipher;
    private long parts;
    private long bytes;

    public FileCipher(MasterKey key, Bytes header) {
        fileKey = key.fileKey(header);
        try {
            cipher = Cipher.getInstance("AES/GCM/NoPadding");
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this JVM does not support AES-GCM", e);
        }
    }

    /** {@return the next part} The part begins with the prefix, which is authenticated but stays in clear text. */
    public byte[] encrypt(byte[] prefix, Bytes plain) {
        byte[] part = Arrays.copyOf(prefix, prefix.length + plain.length() + TAG_BYTES);
        try {
            begin(Cipher.ENCRYPT_MODE, plain);
            cipher.updateAAD(prefix);
            cipher.doFinal(plain.array(), plain.offset(), plain.length(), part, prefix.length);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("AES-GCM has failed", e);
        }
        return part;
    }

    /** {@return the content of the next part, without its prefix; null if the part is not authentic} */
    public byte @Nullable [] decrypt(int prefixBytes, Bytes part) {
        if (part.length() < prefixBytes + TAG_BYTES) {
            return null;
        }
        try {
            begin(Cipher.DECRYPT_MODE, part);
            cipher.updateAAD(part.array(), part.offset(), prefixBytes);
            return cipher.doFinal(part.array(), part.offset() + prefixBytes, part.length() - prefixBytes);
        } catch (AEADBadTagException e) {
            return null;
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("AES-GCM has failed", e);
        }
    }

    private void begin(int mode, Bytes input) throws GeneralSecurityException {
        bytes += input.length();
        if (bytes > COLD_BYTES_MAX) {
            CipherWarmUp.run(cipher.getAlgorithm());
        }
        byte[] nonce =
                ByteBuffer.allocate(NONCE_BYTES).putInt(0).putLong(parts++).array();
        cipher.init(mode, fileKey, new GCMParameterSpec(TAG_BYTES * Byte.SIZE, nonce));
    }
}
