package dev.multipaxos.storage.io;

import dev.multipaxos.spi.StorageException;
import dev.multipaxos.storage.disk.Disk;
import dev.multipaxos.storage.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.NoSuchFileException;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * A small file that holds two copies of its content, each with a CRC, so that one bad sector does not destroy it. The
 * file is replaced atomically: a crash leaves either the old or the new version. Each copy has this layout:
 *
 * <pre>
 * 0 magic u64   8 format u16   10 minimum reader u16   12 payload length u32   16 payload …   CRC u32
 * </pre>
 *
 * <p>The first copy starts at offset 0. The second copy starts in the middle of the file, at an offset that is a
 * multiple of 4,096. The header has the same layout in every format, so that a file in a later format is not mistaken
 * for a corrupt file.
 */
public final class RedundantFile {
    public static final String TEMPORARY = ".new";

    private static final int PAGE_BYTES = 4096;
    private static final int HEAD_BYTES = 16;
    private static final int BYTES_MAX = 64 * 1024 * 1024;

    private final Disk disk;
    private final String name;
    private final long magic;
    private final int knownFormat;

    public RedundantFile(Disk disk, String name, long magic, int knownFormat) {
        this.disk = disk;
        this.name = name;
        this.magic = magic;
        this.knownFormat = knownFormat;
    }

    /**
     * The content of the file.
     *
     * @param path the file, for messages
     * @param payload the payload, from its position to its limit
     * @param whole false if one of the copies is corrupt
     * @param format the format in which the file was written
     */
    public record Content(String path, ByteBuffer payload, boolean whole, int format) {}

    public Content read() throws IOException {
        String path = disk.describe(name);
        try (DiskFile file = disk.open(name, false)) {
            long size = file.size();
            ReadBuffer readBuffer = new ReadBuffer(file, PAGE_BYTES);
            if (size < 2 * PAGE_BYTES
                    || size % (2 * PAGE_BYTES) != 0
                    || size > BYTES_MAX
                    || !readBuffer.holds(0, (int) size)) {
                throw StorageErrors.damaged(path, "its size, " + size + " bytes, is not valid for this file");
            }
            ByteBuffer pages = readBuffer.buffer();
            int half = (int) size / 2;
            boolean first = isValid(pages, 0, half);
            boolean second = isValid(pages, half, half);
            if (!first && !second) {
                throw StorageErrors.damaged(path, "both copies of its content are corrupt");
            }
            if (first && second && !meaning(pages, 0).equals(meaning(pages, half))) {
                throw StorageErrors.damaged(path, "its two copies are intact but differ, so one of them is stale");
            }
            int at = first ? 0 : half;
            int minimumReader = pages.getShort(at + 10) & 0xFFFF;
            if (minimumReader > knownFormat) {
                throw StorageErrors.unknownVersion(path, minimumReader, knownFormat);
            }
            int format = pages.getShort(at + 8) & 0xFFFF;
            pages.position(at + HEAD_BYTES).limit(at + HEAD_BYTES + pages.getInt(at + 12));
            return new Content(path, pages.slice().order(ByteOrder.LITTLE_ENDIAN), first && second, format);
        }
    }

    /** {@return the content; null if the file is missing or both copies are unusable} */
    public @Nullable Content readUnlessLost() throws IOException {
        try {
            return read();
        } catch (NoSuchFileException e) {
            return null;
        } catch (StorageException e) {
            if (e.code() != StorageException.Code.DAMAGED) {
                throw e;
            }
            return null;
        }
    }

    private boolean isValid(ByteBuffer pages, int at, int half) {
        int length = pages.getInt(at + 12);
        return pages.getLong(at) == magic
                && length >= 0
                && length <= half - HEAD_BYTES - 4
                && pages.getInt(at + HEAD_BYTES + length) == crc(pages, at, length);
    }

    private static ByteBuffer meaning(ByteBuffer pages, int at) {
        return pages.slice(at, HEAD_BYTES + pages.getInt(at + 12));
    }

    public void write(ByteBuffer payload) throws IOException {
        write(payload, null);
    }

    /** Replaces the file. If the disk is full, the space for the new version is taken from the given reserve. */
    public void write(ByteBuffer payload, @Nullable SpareSpace reserve) throws IOException {
        ByteBuffer pages = encode(payload);
        String temporary = name + TEMPORARY;
        if (reserve == null) {
            create(temporary, pages);
        } else {
            reserve.withSpaceFor(pages.capacity(), () -> create(temporary, pages));
        }
        disk.rename(temporary, name);
        disk.syncDirectory();
    }

    private ByteBuffer encode(ByteBuffer payload) {
        int length = payload.remaining();
        int half = (HEAD_BYTES + length + 4 + PAGE_BYTES - 1) / PAGE_BYTES * PAGE_BYTES;
        ByteBuffer pages = ByteBuffer.allocate(2 * half).order(ByteOrder.LITTLE_ENDIAN);
        for (int at = 0; at < pages.capacity(); at += half) {
            pages.position(at);
            pages.putLong(magic)
                    .putShort((short) knownFormat)
                    .putShort((short) knownFormat)
                    .putInt(length);
            pages.put(payload.duplicate());
            pages.putInt(crc(pages, at, length));
        }
        return pages;
    }

    private void create(String temporary, ByteBuffer pages) throws IOException {
        if (disk.list().contains(temporary)) {
            disk.delete(temporary);
        }
        try (DiskFile file = disk.create(temporary)) {
            Writes.all(file, pages.clear(), 0);
            file.sync(true);
        }
    }

    private static int crc(ByteBuffer pages, int at, int length) {
        CRC32C crc = new CRC32C();
        crc.update(pages.slice(at, HEAD_BYTES + length));
        return (int) crc.getValue();
    }
}
