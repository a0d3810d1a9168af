package dev.multipaxos.storage.format;

/**
 * The byte offsets of a record's fields. Records are little-endian and 8-byte aligned. In the layout of a batch header,
 * the marks are the entries of a {@link BatchSummary}, one for each group.
 *
 * <pre>
 *  0 length u32   4 type u8   5 format u8   6 flags u16   8 batch u64   16 group u32   20 body length u32
 *    appended:      24 first slot u64   32 last slot u64   40 body …, then a 16-byte tag if the body is encrypted
 *    batch header:  24 synced up to u64   32 batch bytes u64   40 records u32   44 previous CRC u32
 *                   48 groups u32   52 groups of the batch before u32   56 marks, 32 bytes for each group …
 *                   then the boot count u32, 0 if an earlier version wrote the header
 *  padding to 4 bytes below the next multiple of 8, then the CRC u32
 * </pre>
 */
public final class RecordLayout {

    /** The maximum combined size of the two parts, head and body, that the caller passes to {@code append}. */
    public static final int RECORD_BYTES_MAX = 512 * 1024 * 1024;

    public static final byte FORMAT_VERSION = 1;

    static final int LENGTH = 0;
    static final int TYPE = 4;
    static final int FORMAT = 5;
    public static final int FLAGS = 6;
    public static final int BATCH = 8;
    static final int GROUP = 16;
    public static final int BODY_LENGTH = 20;
    public static final int HEAD_BYTES = 24;

    static final int SLOT_FROM = 24;
    public static final int SLOT_TO = 32;
    public static final int BODY = 40;

    static final int SYNCED_UP_TO = 24;
    static final int BATCH_BYTES = 32;
    static final int RECORDS = 40;
    public static final int PREVIOUS_CRC = 44;
    static final int GROUPS = 48;
    static final int PREVIOUS_GROUPS = 52;
    static final int MARKS = 56;
    static final int MARK_BYTES = 32;

    /** The offset of the boot count in a batch header, counted back from its end. */
    public static final int BOOT_COUNT_FROM_END = 8;

    public static final int CRC_BYTES = 4;
    static final int LENGTH_MIN = 48;

    /**
     * The flag that identifies the journal's internal records. The type field of an internal record holds one of the
     * constants below. In all other records, the type field holds the kind that the caller passed to {@code append}.
     */
    public static final short OWN = 1;

    /** The first record of a batch. */
    public static final byte BATCH_HEADER = 1;

    /** A {@link SegmentSummary}, which lies outside all batches. */
    static final byte SEGMENT_SUMMARY = 2;

    private RecordLayout() {}

    /** Validates a record's fields before the record is written. */
    public static void check(int group, int kind, long slotFrom, long slotTo, long bytes) {
        if (group <= 0
                || kind < 1
                || kind > 255
                || slotFrom < 0
                || slotTo < slotFrom
                || (slotFrom == 0) != (slotTo == 0)) {
            throw new IllegalArgumentException(
                    "group " + group + " must be positive, kind " + kind + " must be from 1 to 255, and slots "
                            + slotFrom + " to " + slotTo + " must be either ascending and positive, or both 0");
        }
        if (bytes > RECORD_BYTES_MAX) {
            throw new IllegalArgumentException("a record of " + bytes + " bytes is larger than " + RECORD_BYTES_MAX);
        }
    }

    /**
     * {@return the on-disk size of a record with this body size} The body size must be at most 2⁶², to avoid overflow.
     */
    public static long length(long bodyBytes) {
        return align(BODY + bodyBytes + CRC_BYTES);
    }

    /** {@return the size of a batch header with the given number of group entries (marks)} */
    public static long headerLength(long marks) {
        return align(MARKS + MARK_BYTES * marks + CRC_BYTES);
    }

    /** Returns whether a record length is plausible. Called before allocating memory for the record. */
    static boolean isPossible(int length, long remaining) {
        return length >= LENGTH_MIN && (length & 7) == 0 && length <= remaining;
    }

    private static long align(long bytes) {
        return (bytes + 7) & ~7L;
    }
}
