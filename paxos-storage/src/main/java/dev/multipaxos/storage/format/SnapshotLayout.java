package dev.multipaxos.storage.format;

import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.storage.crypto.ContentCipher;
import dev.multipaxos.storage.crypto.Encryption;
import dev.multipaxos.storage.crypto.Keyring;
import dev.multipaxos.storage.disk.Disk;
import dev.multipaxos.storage.disk.DiskFile;
import dev.multipaxos.storage.io.StorageErrors;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The layout of a snapshot file: a header, the content in chunks of {@link #CHUNK_BYTES}, and a trailer. The last chunk
 * may be shorter. Each chunk is followed by its CRC.
 *
 * <p>The CRCs of the chunks and the trailer are seeded with the cluster id, the file's name and the chunk number. A
 * chunk or trailer is therefore valid only at the location where it was written. The header's CRC is not seeded, so
 * that a file from another cluster can be distinguished from a corrupt file.
 *
 * <p>If the content is encrypted, the header is a full page that holds the encryption parameters. An authentication tag
 * then follows each chunk, and one more tag follows the content's checksum in the trailer. The CRCs are computed over
 * the encrypted bytes, so the CRCs can be checked without the key.
 *
 * <p>Not thread-safe.
 */
public final class SnapshotLayout {
    /** The highest supported format, used for encrypted snapshots. Unencrypted snapshots use format 1. */
    static final int FORMAT = 2;

    public static final int CHUNK_BYTES = 64 * 1024;
    static final int CRC_BYTES = 4;
    static final int HEADER_BYTES = 64;
    static final int ENCRYPTED_HEADER_BYTES = 4096;
    static final int TRAILER_BYTES = 24;

    private static final int FORMAT_PLAIN = 1;
    private static final long MAGIC = 0x3150414E5358504DL; // "MPXSNAP1" in the file
    private static final long END_MAGIC = 0x444E455350414E53L; // "SNAPSEND" in the file
    private static final int HEADER_CRC_AT = HEADER_BYTES - CRC_BYTES;
    private static final int PAGE_CRC_AT = ENCRYPTED_HEADER_BYTES - CRC_BYTES;
    private static final int CHECKSUM_AT = 16; // The offset in the trailer.
    private static final long TRAILER = -1; // Used instead of a chunk number.

    private final long cluster;
    private final SnapshotName name;
    private final ContentCipher cipher;
    private final boolean encryptionRequired;
    private final CRC32C crc = new CRC32C();
    private final ByteBuffer seed = buffer(36);
    private @Nullable Encryption encryption; // For an existing file, this is set when its header is read.

    /**
     * Creates the layout of a file.
     *
     * @param cluster the cluster id
     * @param name the file's name
     * @param keys supplies the key if the file is encrypted
     * @param encryption the parameters with which to write the file; null for no encryption
     */
    public SnapshotLayout(long cluster, SnapshotName name, Keyring keys, @Nullable Encryption encryption) {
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

    /** {@return a buffer for the largest chunk, including its authentication tag and CRC} */
    public static ByteBuffer chunkBuffer() {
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

    /** {@return the file offset of the trailer, for content of the given size} */
    public long trailerPlace(long contentBytes) {
        long chunks = (contentBytes + CHUNK_BYTES - 1) / CHUNK_BYTES;
        return headerBytes() + contentBytes + chunks * (tagBytes() + CRC_BYTES);
    }

    /** {@return the file offset of a chunk} */
    public long place(long chunk) {
        return headerBytes() + chunk * (CHUNK_BYTES + tagBytes() + CRC_BYTES);
    }

    // ---- chunks ----

    /**
     * Prepares a chunk for writing: encrypts it if necessary, and appends its CRC. The content ends at the buffer's
     * position.
     */
    public void finish(long number, ByteBuffer chunk) throws StorageException {
        int length = chunk.position();
        Encryption how = encryption;
        if (how != null) {
            cipher.encrypt(how, number, seed(number), chunk, 0, length);
            length += ContentCipher.TAG_BYTES;
        }
        chunk.putInt(length, crc(number, chunk, length)).position(0).limit(length + CRC_BYTES);
    }

    /** Reads the stored form of a chunk with the given content length, and returns whether it is intact. */
    public boolean fetch(DiskFile file, long number, int length, ByteBuffer chunk, String path)
            throws StorageException {
        int stored = length + tagBytes();
        chunk.clear().limit(stored + CRC_BYTES);
        return fill(file, chunk, place(number), path) && chunk.getInt(stored) == crc(number, chunk, stored);
    }

    /** Decrypts a fetched chunk in place, if it is encrypted. Returns false if it fails authentication. */
    public boolean decrypt(long number, int length, ByteBuffer chunk) throws StorageException {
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

    /** {@return the CRC of a chunk that starts at the first byte of the buffer} */
    private int crc(long chunk, ByteBuffer content, int length) {
        crc.reset();
        crc.update(seed(chunk));
        crc.update(content.slice(0, length));
        return (int) crc.getValue();
    }

    // ---- header and trailer ----

    public ByteBuffer header() {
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

    public ByteBuffer trailer(long contentBytes, int checksum) throws StorageException {
        ByteBuffer trailer = buffer(trailerBytes());
        trailer.putLong(END_MAGIC).putLong(contentBytes).putInt(checksum);
        if (encryption != null) { // Encrypt the checksum, because it reveals information about the content.
            cipher.encrypt(encryption, TRAILER, trailer.slice(0, CHECKSUM_AT), trailer, CHECKSUM_AT, 4);
        }
        int crcAt = trailerBytes() - CRC_BYTES;
        return trailer.putInt(crcAt, crc(TRAILER, trailer, crcAt)).clear();
    }

    /**
     * Reads the header and the trailer.
     *
     * @param path the file's path, for messages
     * @return the snapshot's id
     * @throws StorageException if the file is corrupt, incomplete, of an unknown version or from another cluster, or if
     *     its key is missing
     */
    public SnapshotStore.Id read(DiskFile file, String path) throws StorageException {
        ByteBuffer trailer = readHeaderAndTrailer(file, path);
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
            throw StorageErrors.forgedSnapshot(path, trailerPlace(contentBytes));
        }
        return new SnapshotStore.Id(name.group(), name.slot(), contentBytes, checksum.getInt(0));
    }

    /** Reads the header and the trailer without a key, and returns the size of the content. */
    public long readWithoutKey(DiskFile file, String path) throws StorageException {
        return readHeaderAndTrailer(file, path).getLong(8);
    }

    /** {@return the encryption parameters from the header that was read; null if the file is not encrypted} */
    public @Nullable Encryption encryption() {
        return encryption;
    }

    /**
     * {@return the layout that a snapshot's header describes; null if the header cannot be read} In that case, the
     * error is reported later, when the snapshot is read.
     */
    public static @Nullable SnapshotLayout ofHeader(Disk disk, SnapshotName name, long cluster) {
        SnapshotLayout layout = new SnapshotLayout(cluster, name, Keyring.NONE, null);
        try (DiskFile file = disk.open(name.file(), false)) {
            layout.readHeader(file, disk.describe(name.file()));
            return layout;
        } catch (IOException e) {
            return null;
        }
    }

    private ByteBuffer readHeaderAndTrailer(DiskFile file, String path) throws StorageException {
        readHeader(file, path);
        return readTrailer(file, path);
    }

    private void readHeader(DiskFile file, String path) throws StorageException {
        ByteBuffer header = buffer(HEADER_BYTES);
        if (!fill(file, header, 0, path)
                || header.getLong(0) != MAGIC
                || header.getInt(HEADER_CRC_AT) != headerCrc(header, HEADER_CRC_AT)) {
            throw StorageErrors.damagedSnapshot(path, 0, "the header differs from what was written", null);
        }
        int minimumReader = header.getShort(10) & 0xFFFF;
        if (minimumReader > FORMAT) {
            throw StorageErrors.unknownVersion(path, minimumReader, FORMAT);
        }
        if (header.getLong(16) != cluster) {
            throw StorageErrors.foreignSnapshot(path, header.getLong(16), cluster);
        }
        encryption = minimumReader == FORMAT_PLAIN ? null : readEncryption(file, path);
        if (encryption == null && encryptionRequired) { // The file was replaced after the check at startup.
            throw StorageErrors.forgedSnapshot(path, 0);
        }
        if (!header.equals(header().limit(HEADER_BYTES))) {
            throw StorageErrors.damagedSnapshot(
                    path, 0, "the file was replaced: its header does not match its name", null);
        }
    }

    private static Encryption readEncryption(DiskFile file, String path) throws StorageException {
        ByteBuffer page = buffer(ENCRYPTED_HEADER_BYTES);
        Encryption how = null;
        if (fill(file, page, 0, path) && page.getInt(PAGE_CRC_AT) == headerCrc(page, PAGE_CRC_AT)) {
            try {
                how = Encryption.read(page.position(HEADER_BYTES).limit(PAGE_CRC_AT));
            } catch (BufferUnderflowException e) {
                throw StorageErrors.damagedSnapshot(path, HEADER_BYTES, "the header ends too early", e);
            }
        }
        if (how == null) {
            throw StorageErrors.damagedSnapshot(path, HEADER_BYTES, "the header differs from what was written", null);
        }
        return how;
    }

    private ByteBuffer readTrailer(DiskFile file, String path) throws StorageException {
        long size;
        try {
            size = file.size();
        } catch (IOException e) {
            throw StorageErrors.unreadSnapshot(path, 0, e);
        }
        long place = size - trailerBytes();
        int crcAt = trailerBytes() - CRC_BYTES;
        ByteBuffer trailer = buffer(trailerBytes());
        if (place < headerBytes()
                || !fill(file, trailer, place, path)
                || trailer.getLong(0) != END_MAGIC
                || trailer.getInt(crcAt) != crc(TRAILER, trailer, crcAt)
                || trailerPlace(trailer.getLong(8)) != place) {
            throw StorageErrors.damagedSnapshot(
                    path, Math.max(place, 0), "the trailer differs from what was written", null);
        }
        return trailer;
    }

    /**
     * Fills a buffer from the file, and then resets the buffer's position and limit.
     *
     * @return false if the file ends too early
     */
    public static boolean fill(DiskFile file, ByteBuffer target, long place, String path) throws StorageException {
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
            throw StorageErrors.unreadSnapshot(path, place, e);
        } finally {
            target.clear();
        }
    }
}
