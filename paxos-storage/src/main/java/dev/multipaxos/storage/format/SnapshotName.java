package dev.multipaxos.storage.format;

import dev.multipaxos.storage.io.RedundantFile;
import java.util.HexFormat;
import java.util.List;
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
 * @param zero the digit zero of the script in which the group and the slot are written. Earlier versions used the
 *     digits of the default locale. Such a file keeps its name until its kind changes. All new names are ASCII
 */
public record SnapshotName(int group, long slot, long id, Kind kind, char zero) {

    public SnapshotName(int group, long slot, long id, Kind kind) {
        this(group, slot, id, kind, '0');
    }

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
    private static final Pattern NAME = Pattern.compile("snapshot-(\\p{Nd}{1,10})-(\\p{Nd}{1,19})-([0-9a-f]{16})"
            + Pattern.quote(SUFFIX) + "(|\\.trial|\\.dismissed|\\.failed)");

    /** {@return the parsed name, or null if it is not a snapshot's name} */
    public static @Nullable SnapshotName parse(String name) {
        Matcher parts = NAME.matcher(name);
        if (!parts.matches()) {
            return null;
        }
        try {
            char digit = parts.group(1).charAt(0);
            SnapshotName parsed = new SnapshotName(
                    Integer.parseInt(parts.group(1)),
                    Long.parseLong(parts.group(2)),
                    Long.parseUnsignedLong(parts.group(3), 16),
                    kind(parts.group(4)),
                    (char) (digit - Character.digit(digit, 10)));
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

    /** {@return whether a start may load this snapshot, given the names of all snapshots of its group} */
    public boolean isCurrent(List<SnapshotName> all) {
        return (kind == Kind.COUNTS || kind == Kind.UNVERIFIED)
                && all.stream()
                        .noneMatch(other -> other.kind == kind
                                ? other.slot > slot
                                : other.kind == Kind.COUNTS && other.slot >= slot);
    }

    /** {@return the ASCII name of the same snapshot with the given kind} */
    public SnapshotName as(Kind other) {
        return new SnapshotName(group, slot, id, other);
    }

    public String file() {
        return "snapshot-" + digits(group) + "-" + digits(slot) + "-"
                + HexFormat.of().toHexDigits(id) + SUFFIX + kind.suffix;
    }

    private String digits(long number) {
        char[] digits = Long.toString(number).toCharArray();
        for (int i = 0; i < digits.length; i++) {
            digits[i] = (char) (digits[i] - '0' + zero);
        }
        return new String(digits);
    }

    /** {@return whether an earlier version wrote this name with digits that it could not parse} */
    public boolean hasLocalDigits() {
        return zero != '0';
    }

    /**
     * {@return the temporary name that the file has while it is being written or removed} This name does not depend on
     * the kind or the digits.
     */
    public String unfinishedFile() {
        return as(Kind.COUNTS).file() + RedundantFile.TEMPORARY;
    }
}
