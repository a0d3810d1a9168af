package dev.multipaxos.storage.crypto;

import dev.multipaxos.bytes.Bytes;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * The encryption parameters stored in a file. They are useless without the key.
 *
 * <pre>
 *  length of the id u16, 0 if the content is not encrypted   id …   salt 32 bytes   proof 16 bytes
 * </pre>
 *
 * @param salt a random value chosen when the file was created. The file's own key is derived from the salt and the
 *     application's key ({@link Keyring})
 * @param proof a check value derived from the application's key and the salt. It reveals a wrong key that has the right
 *     id, which would otherwise be mistaken for corruption
 */
public record Encryption(String keyId, Bytes salt, Bytes proof) {
    public static final int ID_BYTES_MAX = 1024;
    static final int SALT_BYTES = 32;
    static final int PROOF_BYTES = 16;

    public static void write(@Nullable Encryption how, ByteBuffer target) {
        if (how == null) {
            target.putShort((short) 0);
            return;
        }
        byte[] id = how.keyId.getBytes(StandardCharsets.UTF_8);
        target.putShort((short) id.length).put(id);
        target.put(how.salt.toByteBuffer()).put(how.proof.toByteBuffer());
    }

    /**
     * Decodes the format of {@link #write}.
     *
     * @throws BufferUnderflowException if the data is malformed
     */
    public static @Nullable Encryption read(ByteBuffer source) {
        int length = source.getShort() & 0xFFFF;
        if (length == 0) {
            return null;
        } else if (length > ID_BYTES_MAX) {
            throw new BufferUnderflowException();
        }
        String id = new String(bytes(source, length), StandardCharsets.UTF_8);
        return new Encryption(id, Bytes.wrap(bytes(source, SALT_BYTES)), Bytes.wrap(bytes(source, PROOF_BYTES)));
    }

    private static byte[] bytes(ByteBuffer source, int length) {
        byte[] bytes = new byte[length];
        source.get(bytes);
        return bytes;
    }
}
