package dev.multipaxos.storage.format;

import dev.multipaxos.storage.io.RedundantFile;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The fields in a snapshot's file name. The file's header repeats them, except for the kind (the verification state),
 * which can change.
 *
 * @param group the group id
 * @param slot the last slot that the snapshot covers
 * @param id a random number, so that no two files have the same name or checksums
 * @param kind the verification state
 */
public record SnapshotName(int group, long slot, long id, Kind kind) {

    /**
     * The verification state of a snapshot. If a library version knows only the kind {@code COUNTS}, it ignores
     * snapshots of the other kinds. This is safe, because the journal is complete without those snapshots.
     */
    public enum Kind {
        /** The snapshot is verified, and replaces the journal up to its slot. */
        COUNTS(""),
        /**
         * The snapshot is unverified. Its kind changes to {@code COUNTS} once a state machine has been restored from
         * it.
         */
        UNVERIFIED(".trial"),
        /** The snapshot was discarded, because a state machine left part of it unread when restoring from it. */
        DISMISSED(".dismissed"),
        /** The snapshot was discarded, because restoring a state machine from it failed. */
        FAILED(".failed");

        private final String suffix;

        Kind(String suffix) {
            this.suffix = suffix;
        }
    }

    private static final String SUFFIX = ".snap";
    private static final Pattern NAME = Pattern.compile("snapshot-([0-9]{1,10})-([0-9]{1,19})-([0-9a-f]{16})"
            + Pattern.quote(SUFFIX) + "(|\\.trial|\\.dismissed|\\.failed)");

    /** {@return the parsed name, or null if it is not a snapshot's name} */
    public static @Nullable SnapshotName parse(String name) {
        Matcher parts = NAME.matcher(name);
        if (!parts.matches()) {
            return null;
        }
        try {
            SnapshotName parsed = new SnapshotName(
                    Integer.parseInt(parts.group(1)),
                    Long.parseLong(parts.group(2)),
                    Long.parseUnsignedLong(parts.group(3), 16),
                    kind(parts.group(4)));
            return parsed.file().equals(name) ? parsed : null;
        } catch (NumberFormatException e) {
            return null; // The number is too large for a group or a slot.
        }
    }

    private static Kind kind(String suffix) {
        for (Kind kind : Kind.values()) {
            if (kind.suffix.equals(suffix)) {
                return kind;
            }
        }
        throw new AssertionError(suffix);
    }

    /** {@return whether a name belongs to an incomplete snapshot} */
    public static boolean isUnfinished(String name) {
        return name.endsWith(RedundantFile.TEMPORARY)
                && parse(name.substring(0, name.length() - RedundantFile.TEMPORARY.length())) != null;
    }

    /** {@return the name of the same snapshot with another kind} */
    public SnapshotName as(Kind other) {
        return new SnapshotName(group, slot, id, other);
    }

    public String file() {
        return String.format("snapshot-%d-%d-%016x" + SUFFIX, group, slot, id) + kind.suffix;
    }

    /**
     * {@return the temporary name that the file has while it is being written or removed} This name does not depend on
     * the kind.
     */
    public String unfinishedFile() {
        return as(Kind.COUNTS).file() + RedundantFile.TEMPORARY;
    }
}
