package dev.multipaxos.ranges.backup;

import com.google.protobuf.ByteString;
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

    private long offset;

    public BackupReader(Path file) throws IOException {
        this.file = file;
        this.in = new DataInputStream(new BufferedInputStream(Files.newInputStream(file)));
    }

    /** Reads and checks a whole file. */
    public static Contents verify(Path file) throws IOException {
        try (BackupReader reader = new BackupReader(file)) {
            Header header = reader.begin();
            for (Chunk chunk = reader.next(); chunk != null; chunk = reader.next()) {
                int section = chunk.getSection();
                reader.sectionBytes.set(section, reader.sectionBytes.get(section) + chunk.getSerializedSize());
            }
            return new Contents(header, reader.sections, reader.sectionBytes, reader.totals.build());
        }
    }

    /** Reads everything that precedes the first chunk. */
    public Header begin() throws IOException {
        checkFormat();
        Header header = read().getHeader();
        check(header.getSections() > 0, "the header is missing");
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
        return header;
    }

    private void checkFormat() throws IOException {
        try {
            if (in.readLong() != BackupWriter.MAGIC) {
                throw new IOException(file + " is not a backup of ranges: specify a file that was written by"
                        + " Ranges.backup or 'paxos ranges backup'");
            }
            int format = in.readInt();
            if (format != BackupWriter.FORMAT) {
                throw new IOException(file + " has format " + format + ", but this version reads only format "
                        + BackupWriter.FORMAT + ": use the version that wrote the file, or a later one");
            }
            offset = Long.BYTES + Integer.BYTES;
        } catch (EOFException e) {
            throw damaged("the file is truncated");
        }
    }

    /** {@return the next chunk, which is never empty, or null at the end of a complete file} */
    public @Nullable Chunk next() throws IOException {
        BackupRecord record = read();
        if (record.hasTrailer()) {
            check(record.getTrailer().equals(totals.build()), "the totals do not match the data");
            check(in.read() < 0, "data follows the end of the backup");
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

    private BackupRecord read() throws IOException {
        try {
            int length = in.readInt();
            check(length > 0 && length <= RECORD_BYTES_MAX, "a record has an invalid length");
            byte[] bytes = new byte[length];
            in.readFully(bytes);
            checksum.update(bytes);
            check(in.readInt() == (int) checksum.getValue(), "a checksum does not match");
            offset += length + 2L * Integer.BYTES;
            return BackupRecord.parseFrom(bytes);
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
