package dev.multipaxos.storage.format;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.storage.io.RedundantFile;
import dev.multipaxos.storage.io.StorageErrors;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import org.jspecify.annotations.Nullable;

/**
 * The identity of a directory, stored in {@code IDENTITY}. The file is written when the directory is formatted. The
 * file is rewritten if the bootstrap configuration is replaced, which is possible only before the node's first vote. It
 * is also rewritten if the requirements for opening the directory become stricter.
 *
 * @param node the node id
 * @param storageId a random number, not 0
 * @param formattedWith the bootstrap configuration at the time of formatting. The CRCs of the journal's records are
 *     seeded with a hash of this configuration
 * @param replacedBootstrapRecord the bootstrap configuration that replaced {@code formattedWith}; null if the
 *     configuration never changed
 * @param required the requirements for opening the directory (such as a minimum library version), as bytes that the
 *     storage does not interpret; empty if there are none
 */
public record IdentityFile(
        int node,
        long storageId,
        Bytes formattedWith,
        @Nullable Bytes replacedBootstrapRecord,
        Bytes required) {
    public static final String FILE = "IDENTITY";
    public static final int FORMAT = 3;

    private static final int FORMAT_AS_FORMATTED = 1;
    private static final int FORMAT_REPLACED_BOOTSTRAP = 2;
    public static final long MAGIC = 0x544E45444958504DL; // "MPXIDENT" in the file

    public IdentityFile(int node, long storageId, Bytes formattedWith) {
        this(node, storageId, formattedWith, null, Bytes.EMPTY);
    }

    /** {@return the effective bootstrap configuration} */
    public Bytes bootstrapRecord() {
        return replacedBootstrapRecord == null ? formattedWith : replacedBootstrapRecord;
    }

    /** {@return the lowest file format that can hold this identity} */
    public int format() {
        if (required.length() > 0) {
            return FORMAT;
        }
        return replacedBootstrapRecord == null ? FORMAT_AS_FORMATTED : FORMAT_REPLACED_BOOTSTRAP;
    }

    /** {@return the cluster id used in the files: the first eight bytes of the SHA-256 of {@code formattedWith}} */
    public long cluster() {
        return cluster(formattedWith);
    }

    public static long cluster(Bytes bootstrapRecord) {
        try {
            MessageDigest digest = MessageDigest.getInstance("SHA-256");
            digest.update(bootstrapRecord.toByteBuffer());
            return ByteBuffer.wrap(digest.digest()).getLong();
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java platform has SHA-256", e);
        }
    }

    public ByteBuffer encode() {
        int format = format();
        int length = 20 + formattedWith.length();
        length += format == FORMAT_AS_FORMATTED ? 0 : 4 + bootstrapRecord().length();
        length += format == FORMAT ? 4 + required.length() : 0;
        ByteBuffer payload = ByteBuffer.allocate(length).order(ByteOrder.LITTLE_ENDIAN);
        payload.putInt(node).putInt(0).putLong(storageId);
        put(payload, formattedWith);
        if (format != FORMAT_AS_FORMATTED) {
            put(payload, bootstrapRecord());
        }
        if (format == FORMAT) {
            put(payload, required);
        }
        return payload.flip();
    }

    private static void put(ByteBuffer payload, Bytes part) {
        payload.putInt(part.length()).put(part.toByteBuffer());
    }

    /**
     * Decodes the format of {@link #encode}.
     *
     * @throws StorageException if the content is malformed despite a valid checksum
     */
    public static IdentityFile decode(RedundantFile.Content content) throws StorageException {
        try {
            return read(content.payload(), content.format());
        } catch (BufferUnderflowException e) {
            throw StorageErrors.damaged(content.path(), "it cannot be understood: it ends too early");
        }
    }

    private static IdentityFile read(ByteBuffer payload, int format) {
        int node = payload.getInt();
        payload.getInt();
        long storageId = payload.getLong();
        Bytes formattedWith = get(payload);
        Bytes effective = format == FORMAT_AS_FORMATTED ? formattedWith : get(payload);
        return new IdentityFile(
                node,
                storageId,
                formattedWith,
                effective.equals(formattedWith) ? null : effective,
                format < FORMAT ? Bytes.EMPTY : get(payload));
    }

    private static Bytes get(ByteBuffer payload) {
        int length = payload.getInt();
        if (length < 0 || length > payload.remaining()) {
            throw new BufferUnderflowException(); // The length is checked before allocating.
        }
        byte[] part = new byte[length];
        payload.get(part);
        return Bytes.wrap(part);
    }
}
