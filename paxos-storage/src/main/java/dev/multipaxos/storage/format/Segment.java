package dev.multipaxos.storage.format;

import dev.multipaxos.storage.disk.Disk;
import dev.multipaxos.storage.disk.DiskFile;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.HexFormat;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** One file of the journal. */
public final class Segment {

    /** The minimum size of a segment file. */
    public static final int BYTES_MIN = 16 * 1024;

    private static final String PREFIX = "journal-";
    private static final String SUFFIX = ".log";
    private static final Pattern NAME = Pattern.compile(PREFIX + "[0-9a-f]{16}" + Pattern.quote(SUFFIX));

    public final SegmentHeader header;
    public final String name;

    /**
     * Whether this process wrote all records in the segment. If another process wrote some of them, an fsync may have
     * failed in that process. The page cache may then hold pages that are marked clean but are not on disk.
     */
    public final boolean startedHere;

    /** Whether the file was found to be missing or incomplete. Owned by the storage thread. */
    public boolean isLost;

    /** Whether the file was no longer the one being written when it was sealed. Owned by the storage thread. */
    public boolean wasReplaced;

    public Segment(SegmentHeader header) {
        this(header, false);
    }

    private Segment(SegmentHeader header, boolean startedHere) {
        this.header = header;
        this.name = name(header.segment());
        this.startedHere = startedHere;
        this.isLost = header.isSubstitute();
    }

    /** {@return a new, empty segment} */
    public static Segment begin(SegmentHeader header) {
        return new Segment(header, true);
    }

    /** Opens a file for reading. A missing file reads as an empty one. */
    public static DiskFile open(Disk disk, String name) throws IOException {
        try {
            return disk.open(name, false);
        } catch (NoSuchFileException e) {
            return new AbsentFile();
        }
    }

    /** Opens the segment for reading. It reads as empty if its file is missing, or had no header at startup. */
    public DiskFile open(Disk disk) throws IOException {
        return header.isSubstitute() ? new AbsentFile() : open(disk, name);
    }

    /** Opens the segment like {@link #open(Disk)}, but for direct reads. Returns null if they are not supported. */
    public @Nullable DiskFile openPastCache(Disk disk) throws IOException {
        try {
            return header.isSubstitute() ? new AbsentFile() : disk.openPastCache(name);
        } catch (NoSuchFileException e) {
            return new AbsentFile();
        }
    }

    public static String name(long segment) {
        return PREFIX + HexFormat.of().toHexDigits(segment) + SUFFIX;
    }

    public static boolean isName(String name) {
        return NAME.matcher(name).matches();
    }

    /** {@return the journal position of a file offset} */
    public long position(long offset) {
        return header.logicalStart() + offset - SegmentHeader.BYTES;
    }
}
