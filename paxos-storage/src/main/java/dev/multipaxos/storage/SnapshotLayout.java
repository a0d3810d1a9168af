package dev.multipaxos.storage;

import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.storage.disk.Disk;
import dev.multipaxos.storage.disk.DiskFile;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Where everything is in the file of a snapshot: a header, the content in chunks of {@link #CHUNK_BYTES} (the last one has what
 * is left), each followed by its CRC, then a trailer.
 *
 * <p>The CRC of a chunk and of the trailer begins with the cluster, the file's name and the number of the chunk: it fits only where
 * it was written. That of the header does not, so that a foreign file can be told from a damaged one.
 *
 * <p>If the content is encrypted, the header is a page that says how, and the chunks and the checksum of the content are longer by
 * what encryption adds. The CRCs are those of what is in the file, so they can be checked without the key.
 *
 * <p>Not for several threads.
 */
final class SnapshotLayout {
    /** The highest that is known: the content is encrypted. What is not is written in format 1. */
    static final int FORMAT = 2;

    static final int CHUNK_BYTES = 64 * 1024;
    static final int CRC_BYTES = 4;
    static final int HEADER_BYTES = 64;
    static final int ENCRYPTED_HEADER_BYTES = 4096;
    static final int TRAILER_BYTES = 24;

    private static final int FORMAT_PLAIN = 1;
    private static final long MAGIC = 0x3150414E5358504DL; // "MPXSNAP1" in the file
    private static final long END_MAGIC = 0x444E455350414E53L; // "SNAPSEND" in the file
    private static final int HEADER_CRC_AT = HEADER_BYTES - CRC_BYTES;
    private static final int PAGE_CRC_AT = ENCRYPTED_HEADER_BYTES - CRC_BYTES;
    private static final int CHECKSUM_AT = 16; // in the trailer
    private static final long TRAILER = -1; // in place of the number of a chunk

    private final long cluster;
    private final SnapshotName name;
    private final ContentCipher cipher;
    private final boolean encryptionRequired;
    private final CRC32C crc = new CRC32C();
    private final ByteBuffer seed = buffer(36);
    private @Nullable Encryption encryption; // of a file that is there, once its header was read

    /**
     * Describes a file.
     *
     * @param cluster stands for the cluster
     * @param name the file
     * @param keys have the key if it is encrypted
     * @param encryption how it is to be encrypted if it is written; null: not
     */
    SnapshotLayout(long cluster, SnapshotName name, Keyring keys, @Nullable Encryption encryption) {
        this.cluster = cluster;
        this.name = name;
        this.cipher = new ContentCipher(keys);
        this.encryptionRequired = keys.isRequired();
        this.encryption = encryption;
        seed.putLong(0, cluster).putLong(8, name.id()).putLong(16, name.slot()).putInt(32, name.group());
    }

    static ByteBuffer buffer(int bytes) {
        return ByteBuffer.allocate(bytes).order(ByteOrder.LITTLE_ENDIAN);
    }

    /** {@return room for the largest chunk, with all that is added to it} */
    static ByteBuffer chunkBuffer() {
        return buffer(CHUNK_BYTES + ContentCipher.TAG_BYTES + CRC_BYTES);
    }

    private int headerBytes() {
        return encryption == null ? HEADER_BYTES : ENCRYPTED_HEADER_BYTES;
    }

    private int tagBytes() {
        return encryption == null ? 0 : ContentCipher.TAG_BYTES;
    }

    private int trailerBytes() {
        return TRAILER_BYTES + tagBytes();
    }

    /** {@return where the trailer is behind so much content} */
    long trailerPlace(long contentBytes) {
        long chunks = (contentBytes + CHUNK_BYTES - 1) / CHUNK_BYTES;
        return headerBytes() + contentBytes + chunks * (tagBytes() + CRC_BYTES);
    }

    /** {@return where a chunk is in the file} */
    long place(long chunk) {
        return headerBytes() + chunk * (CHUNK_BYTES + tagBytes() + CRC_BYTES);
    }

    // ---- chunks ----

    /** Makes a chunk what it is in the file. Its content ends at the buffer's position; then it is ready to be written. */
    void finish(long number, ByteBuffer chunk) throws StorageException {
        int length = chunk.position();
        Encryption how = encryption;
        if (how != null) {
            cipher.encrypt(how, number, seed(number), chunk, 0, length);
            length += ContentCipher.TAG_BYTES;
        }
        chunk.putInt(length, crc(number, chunk, length)).position(0).limit(length + CRC_BYTES);
    }

    /** Reads a chunk with so much content as it is in the file. {@return whether it is what was written} */
    boolean fetch(DiskFile file, long number, int length, ByteBuffer chunk, String path) throws StorageException {
        int stored = length + tagBytes();
        chunk.clear().limit(stored + CRC_BYTES);
        return fill(file, chunk, place(number), path) && chunk.getInt(stored) == crc(number, chunk, stored);
    }

    /** Makes a chunk that was fetched what was written. {@return false if somebody without the key has changed it} */
    boolean decrypt(long number, int length, ByteBuffer chunk) throws StorageException {
        Encryption how = encryption;
        return how == null
                || cipher.decrypt(
                        how,
                        number,
                        seed(number),
                        chunk.slice(0, length + ContentCipher.TAG_BYTES),
                        chunk.slice(0, length));
    }

    private ByteBuffer seed(long chunk) {
        return seed.putLong(24, chunk).clear();
    }

    /** {@return the CRC of a chunk, from the first byte of the buffer} */
    private int crc(long chunk, ByteBuffer content, int length) {
        crc.reset();
        crc.update(seed(chunk));
        crc.update(content.slice(0, length));
        return (int) crc.getValue();
    }

    // ---- what is around them ----

    ByteBuffer header() {
        ByteBuffer header = buffer(headerBytes());
        short format = (short) (encryption == null ? FORMAT_PLAIN : FORMAT);
        header.putLong(MAGIC).putShort(format).putShort(format);
        header.putInt(name.group()).putLong(cluster).putLong(name.slot()).putLong(name.id());
        header.putInt(HEADER_CRC_AT, headerCrc(header, HEADER_CRC_AT));
        if (encryption != null) {
            Encryption.write(encryption, header.position(HEADER_BYTES));
            header.putInt(PAGE_CRC_AT, headerCrc(header, PAGE_CRC_AT));
        }
        return header.clear();
    }

    private static int headerCrc(ByteBuffer header, int length) {
        CRC32C crc = new CRC32C();
        crc.update(header.slice(0, length));
        return (int) crc.getValue();
    }

    ByteBuffer trailer(long contentBytes, int checksum) throws StorageException {
        ByteBuffer trailer = buffer(trailerBytes());
        trailer.putLong(END_MAGIC).putLong(contentBytes).putInt(checksum);
        if (encryption != null) { // it says something about the content
            cipher.encrypt(encryption, TRAILER, trailer.slice(0, CHECKSUM_AT), trailer, CHECKSUM_AT, 4);
        }
        int crcAt = trailerBytes() - CRC_BYTES;
        return trailer.putInt(crcAt, crc(TRAILER, trailer, crcAt)).clear();
    }

    /**
     * Reads what is around the content.
     *
     * @param file the file
     * @param path for messages
     * @return whose it is
     * @throws StorageException if it is damaged, not whole, of an unknown version or of another cluster, or its key is not there
     */
    SnapshotStore.Id read(DiskFile file, String path) throws StorageException {
        ByteBuffer trailer = readAround(file, path);
        long contentBytes = trailer.getLong(8);
        ByteBuffer checksum = buffer(4);
        if (encryption == null) {
            checksum.putInt(trailer.getInt(CHECKSUM_AT));
        } else if (!cipher.decrypt(
                encryption,
                TRAILER,
                trailer.slice(0, CHECKSUM_AT),
                trailer.slice(CHECKSUM_AT, 4 + ContentCipher.TAG_BYTES),
                checksum)) {
            throw Failures.forgedSnapshot(path, trailerPlace(contentBytes));
        }
        return new SnapshotStore.Id(name.group(), name.slot(), contentBytes, checksum.getInt(0));
    }

    /** Reads the same without a key. {@return how much content there is} */
    long readWithoutKey(DiskFile file, String path) throws StorageException {
        return readAround(file, path).getLong(8);
    }

    /** {@return how the file is encrypted that was read; null if it is not} */
    @Nullable
    Encryption encryption() {
        return encryption;
    }

    /** {@return the layout that the header of a snapshot describes; null if it cannot be read, which others find out} */
    static @Nullable SnapshotLayout ofHeader(Disk disk, SnapshotName name, long cluster) {
        SnapshotLayout layout = new SnapshotLayout(cluster, name, Keyring.NONE, null);
        try (DiskFile file = disk.open(name.file(), false)) {
            layout.readHeader(file, disk.describe(name.file()));
            return layout;
        } catch (IOException e) {
            return null;
        }
    }

    private ByteBuffer readAround(DiskFile file, String path) throws StorageException {
        readHeader(file, path);
        return readTrailer(file, path);
    }

    private void readHeader(DiskFile file, String path) throws StorageException {
        ByteBuffer header = buffer(HEADER_BYTES);
        if (!fill(file, header, 0, path)
                || header.getLong(0) != MAGIC
                || header.getInt(HEADER_CRC_AT) != headerCrc(header, HEADER_CRC_AT)) {
            throw Failures.damagedSnapshot(path, 0, "the header is not what was written", null);
        }
        int minimumReader = header.getShort(10) & 0xFFFF;
        if (minimumReader > FORMAT) {
            throw Failures.unknownVersion(path, minimumReader, FORMAT);
        }
        if (header.getLong(16) != cluster) {
            throw Failures.foreignSnapshot(path, header.getLong(16), cluster);
        }
        encryption = minimumReader == FORMAT_PLAIN ? null : readEncryption(file, path);
        if (encryption == null && encryptionRequired) { // it was replaced after the start had checked it
            throw Failures.forgedSnapshot(path, 0);
        }
        if (!header.equals(header().limit(HEADER_BYTES))) {
            throw Failures.damagedSnapshot(path, 0, "it is not the file that had this name", null);
        }
    }

    private static Encryption readEncryption(DiskFile file, String path) throws StorageException {
        ByteBuffer page = buffer(ENCRYPTED_HEADER_BYTES);
        Encryption how = null;
        if (fill(file, page, 0, path) && page.getInt(PAGE_CRC_AT) == headerCrc(page, PAGE_CRC_AT)) {
            try {
                how = Encryption.read(page.position(HEADER_BYTES).limit(PAGE_CRC_AT));
            } catch (BufferUnderflowException e) {
                throw Failures.damagedSnapshot(path, HEADER_BYTES, "the header ends before it should", e);
            }
        }
        if (how == null) {
            throw Failures.damagedSnapshot(path, HEADER_BYTES, "the header is not what was written", null);
        }
        return how;
    }

    private ByteBuffer readTrailer(DiskFile file, String path) throws StorageException {
        long size;
        try {
            size = file.size();
        } catch (IOException e) {
            throw Failures.unreadSnapshot(path, 0, e);
        }
        long place = size - trailerBytes();
        int crcAt = trailerBytes() - CRC_BYTES;
        ByteBuffer trailer = buffer(trailerBytes());
        if (place < headerBytes()
                || !fill(file, trailer, place, path)
                || trailer.getLong(0) != END_MAGIC
                || trailer.getInt(crcAt) != crc(TRAILER, trailer, crcAt)
                || trailerPlace(trailer.getLong(8)) != place) {
            throw Failures.damagedSnapshot(path, Math.max(place, 0), "the end is not what was written", null);
        }
        return trailer;
    }

    /** Reads a whole buffer. {@return false if the file ends before; the buffer is cleared} */
    static boolean fill(DiskFile file, ByteBuffer target, long place, String path) throws StorageException {
        int wanted = target.remaining();
        try {
            for (int done = 0; done < wanted; ) {
                int count = file.read(target, place + done);
                if (count <= 0) {
                    return false;
                }
                done += count;
            }
            return true;
        } catch (IOException e) {
            throw Failures.unreadSnapshot(path, place, e);
        } finally {
            target.clear();
        }
    }
}
