package dev.multipaxos.storage;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.StorageException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import org.jspecify.annotations.Nullable;

/**
 * The identity of a directory, stored in {@code IDENTITY}. It is written when the directory is formatted. It is
 * rewritten if the cluster is bootstrapped again before this storage has voted, or if the requirements for opening the
 * storage increase.
 *
 * @param node the node id
 * @param storageId a random number, not 0
 * @param formattedWith the bootstrap configuration at the time of formatting, which seeds the journal's CRC chain
 * @param foundedAnew the bootstrap configuration that replaced it; null if it never changed
 * @param required the opaque requirements for opening the storage; empty if there are none
 */
record Owner(
        int node,
        long storageId,
        Bytes formattedWith,
        @Nullable Bytes foundedAnew,
        Bytes required) {
    static final String FILE = "IDENTITY";
    static final int FORMAT = 3;

    private static final int FORMAT_AS_FORMATTED = 1;
    private static final int FORMAT_FOUNDED_ANEW = 2;
    static final long MAGIC = 0x544E45444958504DL; // "MPXIDENT" in the file

    Owner(int node, long storageId, Bytes formattedWith) {
        this(node, storageId, formattedWith, null, Bytes.EMPTY);
    }

    /** {@return the effective bootstrap configuration} */
    Bytes foundingRecord() {
        return foundedAnew == null ? formattedWith : foundedAnew;
    }

    /** {@return the lowest file format that can hold this identity} */
    int format() {
        if (required.length() > 0) {
            return FORMAT;
        }
        return foundedAnew == null ? FORMAT_AS_FORMATTED : FORMAT_FOUNDED_ANEW;
    }

    /** {@return the cluster id used in the files: the first eight bytes of the SHA-256 of {@code formattedWith}} */
    long cluster() {
        return cluster(formattedWith);
    }

    static long cluster(Bytes foundingRecord) {
        try {
            MessageDigest digest = MessageDigest.getInstance("SHA-256");
            digest.update(foundingRecord.toByteBuffer());
            return ByteBuffer.wrap(digest.digest()).getLong();
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java platform has SHA-256", e);
        }
    }

    ByteBuffer encode() {
        int format = format();
        int length = 20 + formattedWith.length();
        length += format == FORMAT_AS_FORMATTED ? 0 : 4 + foundingRecord().length();
        length += format == FORMAT ? 4 + required.length() : 0;
        ByteBuffer payload = ByteBuffer.allocate(length).order(ByteOrder.LITTLE_ENDIAN);
        payload.putInt(node).putInt(0).putLong(storageId);
        put(payload, formattedWith);
        if (format != FORMAT_AS_FORMATTED) {
            put(payload, foundingRecord());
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
    static Owner decode(CopiedFile.Content content) throws StorageException {
        try {
            return read(content.payload(), content.format());
        } catch (BufferUnderflowException e) {
            throw Failures.damaged(content.path(), "it cannot be understood: it ends too early");
        }
    }

    private static Owner read(ByteBuffer payload, int format) {
        int node = payload.getInt();
        payload.getInt();
        long storageId = payload.getLong();
        Bytes formattedWith = get(payload);
        Bytes founded = format == FORMAT_AS_FORMATTED ? formattedWith : get(payload);
        return new Owner(
                node,
                storageId,
                formattedWith,
                founded.equals(formattedWith) ? null : founded,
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
