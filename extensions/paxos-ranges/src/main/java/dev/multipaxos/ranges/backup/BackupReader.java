package dev.multipaxos.ranges.backup;

import com.google.protobuf.ByteString;
import dev.multipaxos.operator.BackupKeys;
import dev.multipaxos.ranges.proto.BackupProto.BackupRecord;
import dev.multipaxos.ranges.proto.BackupProto.Chunk;
import dev.multipaxos.ranges.proto.BackupProto.Header;
import dev.multipaxos.ranges.proto.BackupProto.KeyValue;
import dev.multipaxos.ranges.proto.BackupProto.Section;
import dev.multipaxos.ranges.proto.BackupProto.Trailer;
import dev.multipaxos.ranges.wire.Span;
import java.io.BufferedInputStream;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/** Reads a backup one chunk at a time, and checks its checksums, key order and totals. Not thread-safe. */
public final class BackupReader implements Closeable {

    /**
     * The description of a complete backup.
     *
     * @param sectionBytes the stored size of each section's chunks. A section holds the keys of one range of the
     *     backed-up cluster
     */
    public record Contents(Header header, List<Section> sections, List<Long> sectionBytes, Trailer totals) {}

    private static final int RECORD_BYTES_MAX = 1 << 20;

    private final Path file;
    private final DataInputStream in;
    private final CRC32C checksum = new CRC32C();
    private final Trailer.Builder totals = Trailer.newBuilder();
    private final List<Section> sections = new ArrayList<>();
    private final List<Long> sectionBytes = new ArrayList<>();

    /** For each section, the keys that later chunks may contain. */
    private final List<Span> remaining = new ArrayList<>();

    private final @Nullable BackupKeys keys;
    private @Nullable RecordCipher cipher;
    private long offset;

    public BackupReader(Path file, @Nullable BackupKeys keys) throws IOException {
        this.file = file;
        this.keys = keys;
        this.in = new DataInputStream(new BufferedInputStream(Files.newInputStream(file)));
    }

    /**
     * Reads and checks a whole file. If the file is encrypted and there are no keys, only the checksums are checked,
     * and the result lists no sections.
     *
     * @param onRead receives the number of bytes that have been read so far
     */
    public static Contents verify(Path file, @Nullable BackupKeys keys, LongConsumer onRead) throws IOException {
        try (BackupReader reader = new BackupReader(file, keys)) {
            Header header = reader.readHeader();
            if (header.hasEncryption() && keys == null) {
                return new Contents(header, List.of(), List.of(), reader.skipEncrypted());
            }
            reader.readSections(header);
            for (Chunk chunk = reader.next(); chunk != null; chunk = reader.next()) {
                int section = chunk.getSection();
                reader.sectionBytes.set(section, reader.sectionBytes.get(section) + chunk.getSerializedSize());
                onRead.accept(reader.offset);
            }
            return new Contents(header, reader.sections, reader.sectionBytes, reader.totals.build());
        }
    }

    /** {@return the header of a file, which is never encrypted} */
    public static Header header(Path file) throws IOException {
        try (BackupReader reader = new BackupReader(file, null)) {
            return reader.readHeader();
        }
    }

    /** {@return the unencrypted trailer that follows the encrypted records} */
    private Trailer skipEncrypted() throws IOException {
        BackupRecord record = read();
        while (record.hasEncrypted()) {
            record = read();
        }
        check(record.hasTrailer(), "a record is not encrypted");
        checkEnd();
        return record.getTrailer();
    }

    /** Reads everything that precedes the first chunk. An encrypted file needs its key. */
    public Header begin() throws IOException {
        Header header = readHeader();
        if (header.hasEncryption() && keys == null) {
            throw new IOException(
                    file + " is encrypted with key '" + header.getEncryption().getKeyId()
                            + "': specify the key file with --keys, or pass the keys to Ranges.restore");
        }
        readSections(header);
        return header;
    }

    private void readSections(Header header) throws IOException {
        for (int i = 0; i < header.getSections(); i++) {
            BackupRecord record = read();
            ByteString start = record.getSection().getStart();
            check(record.hasSection() && (i == 0) == start.isEmpty(), "a section is missing");
            if (i > 0) {
                check(remaining.get(i - 1).contains(start), "the sections are out of order");
                remaining.set(i - 1, remaining.get(i - 1).below(start));
            }
            sections.add(record.getSection());
            sectionBytes.add(0L);
            remaining.add(Span.ALL.from(start));
        }
    }

    private Header readHeader() throws IOException {
        boolean isEncrypted = readFormat() == BackupWriter.FORMAT_ENCRYPTED;
        byte[] stored = readFrame();
        Header header = BackupRecord.parseFrom(stored).getHeader();
        check(header.getSections() > 0, "the header is missing");
        check(header.hasEncryption() == isEncrypted, "the header does not match the format");
        if (keys != null && isEncrypted) {
            cipher = new RecordCipher(RecordCipher.keyOf(file, header.getEncryption(), keys), stored);
        } else if (keys != null && keys.requiresEncryption()) {
            throw new IOException(file + " is not encrypted, and encryption is required");
        }
        return header;
    }

    private int readFormat() throws IOException {
        try {
            if (in.readLong() != BackupWriter.MAGIC) {
                throw new IOException(file + " is not a backup of ranges: specify a file that was written by"
                        + " Ranges.backup or 'paxos ranges backup'");
            }
            int format = in.readInt();
            if (format != BackupWriter.FORMAT_PLAIN && format != BackupWriter.FORMAT_ENCRYPTED) {
                throw new IOException(file + " has format " + format + ", but this version reads only formats 1 and 2:"
                        + " use the version that wrote the file, or a later one");
            }
            offset = Long.BYTES + Integer.BYTES;
            return format;
        } catch (EOFException e) {
            throw damaged("the file is truncated");
        }
    }

    /** {@return the next chunk, which is never empty, or null at the end of a complete file} */
    public @Nullable Chunk next() throws IOException {
        BackupRecord record = read();
        if (record.hasTrailer()) {
            check(record.getTrailer().equals(totals.build()), "the totals do not match the data");
            check(cipher == null || record.equals(BackupRecord.parseFrom(readFrame())), "the two trailers differ");
            checkEnd();
            return null;
        }
        Chunk chunk = record.getChunk();
        int section = chunk.getSection();
        check(chunk.getEntriesCount() > 0 && section >= 0 && section < sections.size(), "a chunk is invalid");
        Span allowed = remaining.get(section);
        for (KeyValue entry : chunk.getEntriesList()) {
            check(allowed.contains(entry.getKey()), "the keys are out of order");
            allowed = allowed.from(Span.of(entry.getKey()).end());
        }
        remaining.set(section, allowed);
        BackupWriter.count(chunk, totals);
        return chunk;
    }

    /** {@return the size of the keys and values that have been read so far} */
    public long bytes() {
        return totals.getBytes();
    }

    private void checkEnd() throws IOException {
        check(in.read() < 0, "data follows the end of the backup");
    }

    private BackupRecord read() throws IOException {
        BackupRecord stored = BackupRecord.parseFrom(readFrame());
        BackupRecord record = cipher == null ? stored : cipher.decrypt(stored);
        if (record == null) {
            throw damaged("a record fails authentication, so the file was altered");
        }
        return record;
    }

    private byte[] readFrame() throws IOException {
        try {
            int length = in.readInt();
            check(length > 0 && length <= RECORD_BYTES_MAX, "a record has an invalid length");
            byte[] bytes = new byte[length];
            in.readFully(bytes);
            checksum.update(bytes);
            check(in.readInt() == (int) checksum.getValue(), "a checksum does not match");
            offset += length + 2L * Integer.BYTES;
            return bytes;
        } catch (EOFException e) {
            throw damaged("the file is truncated");
        }
    }

    private void check(boolean isValid, String problem) throws IOException {
        if (!isValid) {
            throw damaged(problem);
        }
    }

    private IOException damaged(String problem) {
        return new IOException(
                file + " is damaged near byte " + offset + ": " + problem + ". Use another copy or backup");
    }

    @Override
    public void close() throws IOException {
        in.close();
    }
}
