package dev.multipaxos.operator.format;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Record;
import dev.multipaxos.operator.BackupKeys;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.stored.BackupHeader;
import dev.multipaxos.wire.stored.LogPart;
import java.io.BufferedInputStream;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Reads a file written by {@link BackupOutput}. The file is a sequence of checksummed parts, and every part is verified
 * before it is returned.
 */
public final class BackupInput implements Closeable {
    static final long MAGIC =
            ByteBuffer.wrap("MPXBACK1".getBytes(StandardCharsets.US_ASCII)).getLong();
    public static final int NO_CHECKSUM = 0;

    /** The maximum size of a part. A larger length indicates corruption. */
    private static final int PART_BYTES_MAX = 256 << 20;

    private static final int BUFFER_BYTES = 256 << 10;

    private final Path file;
    private final DataInputStream in;
    private final Bytes encodedHeader;
    private final BackupHeader header;
    private @Nullable BackupCipher cipher;
    private int checksum = NO_CHECKSUM;
    private long offset = Long.BYTES; // The offset of the next part.
    private long partOffset;
    private long lastSlot;
    private boolean isEnded;

    private BackupInput(Path file, InputStream in) throws IOException {
        this.file = file;
        this.in = new DataInputStream(new BufferedInputStream(in, BUFFER_BYTES));
        byte[] magic = this.in.readNBytes(Long.BYTES);
        if (magic.length < Long.BYTES) {
            throw cut();
        } else if (ByteBuffer.wrap(magic).getLong() != MAGIC) {
            throw new IOException(file + " is not a backup, or its first bytes are damaged");
        }
        encodedHeader = frame();
        try {
            header = BackupHeader.decode(encodedHeader);
        } catch (WireException e) {
            throw new IOException(file + ": " + e.getMessage(), e);
        }
        lastSlot = header.slot() - 1;
    }

    /** Opens a file and reads its header. */
    public static BackupInput open(Path file) throws IOException {
        InputStream in = Files.newInputStream(file);
        try {
            return new BackupInput(file, in);
        } catch (Throwable failure) {
            in.close();
            throw failure;
        }
    }

    /**
     * {@return the checksum that is stored after a part} The checksum covers the part and {@code before}, which is the
     * checksum of the previous part.
     */
    public static int checksum(int before, Bytes part) {
        CRC32C crc = new CRC32C();
        crc.update(ByteBuffer.allocate(2 * Integer.BYTES)
                .putInt(before)
                .putInt(part.length())
                .flip());
        crc.update(part.array(), part.offset(), part.length());
        return (int) crc.getValue();
    }

    public BackupHeader header() {
        return header;
    }

    /**
     * Enables authentication and decryption of the following parts. Without keys, encrypted parts are verified only
     * against their checksums.
     */
    void unlock(@Nullable BackupKeys keys) throws IOException {
        BackupHeader.Encryption encryption = header.encryption();
        if (keys != null && encryption != null) {
            cipher = new BackupCipher(BackupCipher.Key.of(file, encryption, keys), encodedHeader);
        } else if (keys != null && keys.requiresEncryption()) {
            throw new IOException(file + " is not encrypted, and encryption is required");
        }
    }

    /** Works like {@link #unlock}, but fails if the content cannot be decrypted. */
    public void requireUnlocked(@Nullable BackupKeys keys) throws IOException {
        unlock(keys);
        if (!isReadable()) {
            throw new IOException(needsKey(file, header));
        }
    }

    public static String needsKey(Path file, BackupHeader header) {
        return file + " is encrypted with key '" + header.keyId() + "': specify the key file with --keys";
    }

    boolean isReadable() {
        return header.encryption() == null || cipher != null;
    }

    /**
     * {@return the next part, or null after the last part} The part is still encrypted unless {@link #isReadable} is
     * true.
     *
     * @throws EOFException if the file ends early
     * @throws IOException if the file is corrupt
     */
    private @Nullable Bytes next() throws IOException {
        if (isEnded) {
            return null;
        }
        Bytes part = frame();
        if (header.encryption() == null) {
            return part.length() == 0 ? end() : part;
        } else if (part.length() < BackupCipher.OVERHEAD_BYTES) {
            throw damaged("the authenticated end marker is missing");
        }
        Bytes content = cipher == null ? part : cipher.decrypt(part);
        if (content == null) {
            throw damaged("a part fails authentication, so the file was altered");
        } else if (part.length() > BackupCipher.OVERHEAD_BYTES) {
            return content;
        } else if (frame().length() > 0) {
            throw damaged("there is a part after the end marker");
        }
        return end();
    }

    private @Nullable Bytes end() throws IOException {
        isEnded = true;
        partOffset = offset;
        if (in.read() >= 0) {
            throw damaged("there are bytes after the end marker");
        }
        return null;
    }

    private Bytes frame() throws IOException {
        partOffset = offset;
        try {
            int length = in.readInt();
            if (length < 0 || length > PART_BYTES_MAX) {
                throw damaged("a part has an impossible length");
            }
            Bytes part = Bytes.wrap(in.readNBytes(length));
            checksum = checksum(checksum, part);
            if (in.readInt() != checksum) {
                throw damaged("a part does not match its checksum");
            }
            offset += length + 2L * Integer.BYTES;
            return part;
        } catch (EOFException e) {
            throw cut();
        }
    }

    /** Verifies all remaining parts and the marker at the end of the file. */
    void readToEnd() throws IOException {
        while (!isEnded) {
            next();
        }
    }

    /**
     * {@return the slots in the next part of a log, or null at the end of the file} The list is empty unless {@link
     * #isReadable} is true.
     *
     * @throws EOFException if the file ends inside a part
     * @throws IOException if the file is corrupt
     */
    @Nullable
    public List<Record.Chosen> nextOfLog() throws IOException {
        in.mark(1);
        boolean isAtEnd = in.read() < 0;
        in.reset();
        Bytes part = isAtEnd ? null : next();
        if (part == null) {
            return null;
        } else if (!isReadable()) {
            lastSlot = part.toByteBuffer().getLong();
            return List.of();
        }
        List<Record.Chosen> slots;
        try {
            slots = LogPart.decode(part);
        } catch (WireException e) {
            throw new IOException(file + ": " + e.getMessage(), e);
        }
        if (slots.get(0).slot() != lastSlot + 1) {
            throw damaged("slot " + slots.get(0).slot() + " follows slot " + lastSlot);
        }
        lastSlot += slots.size();
        return slots;
    }

    /** {@return the last slot of the part that {@link #nextOfLog} read most recently} */
    public long lastSlot() {
        return lastSlot;
    }

    private IOException damaged(String how) {
        return new IOException(file + " is damaged at offset " + partOffset + ": " + how);
    }

    private EOFException cut() {
        return new EOFException(file + " is truncated: it is damaged, or was not written or copied completely");
    }

    /** {@return the remaining content as one stream, which does not need to be closed} */
    public InputStream content() {
        return new InputStream() {
            private Bytes part = Bytes.EMPTY;
            private int at;
            private boolean ended;

            private boolean fill() throws IOException {
                while (at == part.length() && !ended) {
                    Bytes next = next();
                    ended = next == null;
                    part = next == null ? Bytes.EMPTY : next;
                    at = 0;
                }
                return !ended;
            }

            @Override
            public int read() throws IOException {
                return fill() ? part.get(at++) & 0xff : -1;
            }

            @Override
            public int read(byte[] target, int offset, int length) throws IOException {
                if (length == 0) {
                    return 0;
                } else if (!fill()) {
                    return -1;
                }
                int count = Math.min(length, part.length() - at);
                System.arraycopy(part.array(), part.offset() + at, target, offset, count);
                at += count;
                return count;
            }
        };
    }

    @Override
    public void close() throws IOException {
        in.close();
    }
}
