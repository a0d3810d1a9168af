package dev.multipaxos.storage.crypto;

import dev.multipaxos.spi.StorageException;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.SecretKey;
import javax.crypto.spec.GCMParameterSpec;
import org.jspecify.annotations.Nullable;

/**
 * Encrypts and decrypts pieces of files with AES-256 in Galois/Counter Mode. Each piece has a number that is unique
 * within its file. This number is used as the nonce. Not thread-safe.
 */
public final class ContentCipher {
    /** The size of the authentication tag that encryption adds to a piece. */
    public static final int TAG_BYTES = 16;

    private static final int NONCE_BYTES = 12;

    private final Keyring keys;
    private final byte[] nonce = new byte[NONCE_BYTES];
    private @Nullable Cipher cipher; // Created lazily, because most data directories are not encrypted.
    private @Nullable Encryption last;
    private @Nullable SecretKey keyOfLast;

    public ContentCipher(Keyring keys) {
        this.keys = keys;
    }

    /**
     * Encrypts a piece in place.
     *
     * @param how the encryption parameters of the file. They must have been created since the storage was last opened,
     *     because older parameters could repeat a nonce
     * @param number the number of the piece
     * @param head associated data, which is authenticated but not encrypted
     * @param buffer holds the piece, followed by space for {@link #TAG_BYTES}
     * @param at the index of the piece in the buffer
     * @param length the plaintext length
     */
    public void encrypt(Encryption how, long number, ByteBuffer head, ByteBuffer buffer, int at, int length)
            throws StorageException {
        try {
            initCipher(Cipher.ENCRYPT_MODE, how, number, head)
                    .doFinal(buffer.slice(at, length), buffer.slice(at, length + TAG_BYTES));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("a piece of " + length + " bytes could not be encrypted", e);
        }
    }

    /**
     * Decrypts a piece.
     *
     * @param how the encryption parameters of the file
     * @param number the number of the piece
     * @param head associated data, which is authenticated but not encrypted
     * @param source the ciphertext and its tag
     * @param target receives the plaintext
     * @return false if the piece or its associated data fails authentication
     * @throws StorageException if the key is not available
     */
    public boolean decrypt(Encryption how, long number, ByteBuffer head, ByteBuffer source, ByteBuffer target)
            throws StorageException {
        try {
            initCipher(Cipher.DECRYPT_MODE, how, number, head).doFinal(source, target);
            return true;
        } catch (AEADBadTagException e) {
            return false;
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("a piece could not be decrypted", e);
        }
    }

    private Cipher initCipher(int mode, Encryption how, long number, ByteBuffer head)
            throws StorageException, GeneralSecurityException {
        Cipher made = cipher;
        if (made == null) {
            made = Cipher.getInstance("AES/GCM/NoPadding");
            cipher = made;
        }
        SecretKey key = keyOfLast;
        if (key == null || !how.equals(last)) {
            key = keys.ofFile(how);
            keyOfLast = key;
            last = how;
        }
        ByteBuffer.wrap(nonce).putLong(NONCE_BYTES - Long.BYTES, number);
        made.init(mode, key, new GCMParameterSpec(8 * TAG_BYTES, nonce));
        made.updateAAD(head);
        return made;
    }
}
