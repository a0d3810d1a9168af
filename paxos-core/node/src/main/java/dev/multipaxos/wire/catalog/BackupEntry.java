package dev.multipaxos.wire.catalog;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.stored.SnapshotPart;
import java.util.List;
import java.util.Map;

/**
 * One entry in a backup of a cluster of hosts. The entries of all groups form a single sequence, in which a group's
 * data follows the {@link Listing} that adds the group. Groups are identified by their ids in the catalog.
 */
public sealed interface BackupEntry {

    /**
     * Changes the list of groups.
     *
     * @param at the catalog's slot, log time, feature levels and membership after the change
     * @param changed a catalog state with only the groups that were added or changed. If any host has changed, this
     *     state also lists all hosts
     * @param removed the ids of the groups that were removed
     * @param unknownSinceMillis 0 if the change happened at the log time in {@code at}. Otherwise the entry combines
     *     changes that happened at unknown moments between this time and the log time
     */
    record Listing(SnapshotPart.Header at, CatalogCodec.State changed, List<Integer> removed, long unknownSinceMillis)
            implements BackupEntry {}

    /**
     * A part of a group's snapshot. The first chunk includes the snapshot's header. A snapshot without a last chunk was
     * abandoned, and must be ignored.
     */
    record Chunk(int group, Bytes content, boolean isFirst, boolean isLast) implements BackupEntry {}

    /** Consecutive slots of a group's log, encoded as a {@link LogPart}. */
    record Slots(int group, Bytes logPart) implements BackupEntry {}

    /**
     * Marks a gap in the backup of a group's log. The gap is followed by a snapshot of the group or by the group's
     * removal. The earlier entries contain every command that the group acknowledged before {@code completeMillis}.
     */
    record Gap(int group, long completeMillis) implements BackupEntry {}

    /**
     * Lists the groups that are less up to date than the backup as a whole, and replaces the previous such list.
     *
     * @param completeMillis maps a group's id to a time. The earlier entries contain every command that the group
     *     acknowledged before that time
     */
    record Behind(Map<Integer, Long> completeMillis) implements BackupEntry {}

    /**
     * Ends a full backup.
     *
     * @param isConsistent whether there was a single moment at which every group had the state that the backup holds
     */
    record End(boolean isConsistent) implements BackupEntry {}
}
