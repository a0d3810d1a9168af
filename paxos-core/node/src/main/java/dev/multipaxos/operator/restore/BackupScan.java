package dev.multipaxos.operator.restore;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Record;
import dev.multipaxos.wire.catalog.BackupEntry;
import dev.multipaxos.wire.catalog.GroupEntry;
import dev.multipaxos.wire.catalog.HostEntry;
import dev.multipaxos.wire.stored.LogPart;
import dev.multipaxos.wire.stored.SnapshotCodec;
import dev.multipaxos.wire.stored.SnapshotPart;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Scans a backup of hosts, which is one sequence of entries for all groups. The sequence starts with a full backup, and
 * may continue with a log of later changes. The scan determines the groups that exist at the requested time. For each
 * group, it finds the snapshot to start from and the last slot to restore.
 */
public final class BackupScan {

    /** The data that the backup has for one group. */
    public static final class Found {
        private final RestorePoint end;
        private GroupEntry entry;
        private long snapshot = -1; // The position of the snapshot's first chunk among all entries.
        // The time up to which the backup has all of the group's commands, according to the latest BackupEntry.Gap.
        private long gapMillis;
        private boolean isCutOff; // Whether the log ends at a gap or a removal, so that later entries do not apply.

        Found(GroupEntry entry, RestorePoint end) {
            this.entry = entry;
            this.end = end;
        }

        public GroupEntry entry() {
            return entry;
        }

        public RestorePoint end() {
            return end;
        }

        /** {@return the position of the first chunk of the snapshot to start from; negative if there is none} */
        long snapshot() {
            return snapshot;
        }

        public boolean isCutOff() {
            return isCutOff;
        }
    }

    /** A snapshot whose last chunk has not been read yet. */
    private record PartialSnapshot(long position, SnapshotPart.Header header) {}

    private final long upToSlot;
    private final long upToMillis;
    private final Map<Integer, Found> groups = new TreeMap<>();
    private final Map<Integer, PartialSnapshot> partialSnapshots = new HashMap<>();
    private final Set<Integer> tooNew = new HashSet<>(); // Groups whose full backup is past the requested slot or time.
    private Map<Integer, Long> behind = Map.of();
    private SnapshotPart.@Nullable Header catalog;
    private int lastNumber;
    private final Map<Integer, HostEntry> hosts = new TreeMap<>();
    private long position;
    private boolean isInLog; // Whether the end of the full backup has been read.
    private boolean isConsistent;
    // Whether the list of groups is final. It is final once the scan finds that the list was changed after the
    // requested time.
    private boolean isListingFinal;
    private boolean isListingTooNew; // Whether the full backup's list of groups is newer than the requested time.
    private String unknownListing = "";

    /** Creates a scan. The slot limit applies to each group. */
    BackupScan(long upToSlot, long upToMillis) {
        this.upToSlot = upToSlot;
        this.upToMillis = upToMillis;
    }

    void accept(BackupEntry entry) throws IOException {
        position++;
        switch (entry) {
            case BackupEntry.Listing listing -> onListing(listing);
            case BackupEntry.Chunk chunk -> onChunk(chunk);
            case BackupEntry.Slots slots -> onSlots(slots);
            case BackupEntry.Gap gap -> {
                Found group = open(gap.group());
                if (group != null) {
                    group.gapMillis = gap.completeMillis();
                }
            }
            case BackupEntry.Behind lagging -> behind = lagging.completeMillis();
            case BackupEntry.End end -> {
                isInLog = true;
                isConsistent = end.isConsistent()
                        && groups.values().stream().noneMatch(group -> group.isCutOff || group.end.isReached());
            }
        }
    }

    private void onListing(BackupEntry.Listing listing) {
        if (catalog != null && listing.at().slot() < catalog.slot()) {
            return; // The full backup already includes this change.
        }
        boolean isLate = listing.at().logTimeMillis() > upToMillis;
        isListingTooNew |= isLate && !isInLog;
        if (!isListingFinal && isLate && isInLog) {
            isListingFinal = true;
            boolean changes = !listing.removed().isEmpty() || listing.changed().lastNumber() > lastNumber;
            if (changes && listing.unknownSinceMillis() != 0 && listing.unknownSinceMillis() < upToMillis) {
                unknownListing = "the backup does not show which groups were created or removed between "
                        + Instant.ofEpochMilli(listing.unknownSinceMillis()) + " and "
                        + Instant.ofEpochMilli(listing.at().logTimeMillis()) + ", because it was interrupted";
            }
        }
        if (isListingFinal) {
            listing.removed().stream()
                    .map(groups::get)
                    .filter(Objects::nonNull)
                    .forEach(group -> group.isCutOff = true);
            return;
        }
        catalog = listing.at();
        listing.changed().hosts().forEach(host -> hosts.put(host.id(), host));
        lastNumber = Math.max(lastNumber, listing.changed().lastNumber());
        for (int id : listing.removed()) {
            isConsistent &= groups.remove(id) == null;
        }
        for (GroupEntry entry : listing.changed().groups()) {
            isConsistent &= groups.containsKey(entry.id());
            groups.computeIfAbsent(entry.id(), id -> new Found(entry, new RestorePoint(upToSlot, upToMillis))).entry =
                    entry;
        }
    }

    /** {@return the group; null if the group is unknown or needs no more data} */
    private @Nullable Found open(int id) {
        Found group = groups.get(id);
        return group == null || group.isCutOff || group.end.isReached() ? null : group;
    }

    private void onChunk(BackupEntry.Chunk chunk) throws IOException {
        if (chunk.isFirst()) {
            partialSnapshots.put(
                    chunk.group(), new PartialSnapshot(position, SnapshotCodec.readHeader(stream(chunk.content()))));
        }
        PartialSnapshot snapshot = chunk.isLast() ? partialSnapshots.remove(chunk.group()) : null;
        Found group = open(chunk.group());
        if (snapshot == null || group == null || snapshot.header().slot() <= group.end.slot()) {
            return;
        }
        if (group.end.includes(snapshot.header().slot(), snapshot.header().logTimeMillis())) {
            group.snapshot = snapshot.position();
            group.end.startAfter(snapshot.header().slot(), snapshot.header().logTimeMillis());
            isConsistent = false;
        } else {
            group.isCutOff = true;
            if (!isInLog) {
                tooNew.add(chunk.group());
            }
        }
    }

    private void onSlots(BackupEntry.Slots slots) throws IOException {
        Found group = open(slots.group());
        if (group == null) {
            return;
        }
        long before = group.end.slot();
        for (Record.Chosen slot : LogPart.decode(slots.logPart())) {
            if (slot.slot() > group.end.slot() + 1) {
                group.isCutOff = true;
                break;
            } else if (slot.slot() > group.end.slot() && !group.end.chosen(slot)) {
                break;
            }
        }
        isConsistent &= group.end.slot() == before;
    }

    static InputStream stream(Bytes bytes) {
        return new ByteArrayInputStream(bytes.array(), bytes.offset(), bytes.length());
    }

    /** {@return whether the full backup has ended, and includes a list of groups} */
    boolean hasFullBackup() {
        return isInLog && catalog != null;
    }

    /**
     * {@return whether the full backup's list of groups, or its copy of a selected group, is past the requested slot or
     * time}
     */
    boolean isTooNew(Predicate<GroupEntry> selected) {
        return isListingTooNew
                || tooNew.stream().map(groups::get).anyMatch(group -> group != null && selected.test(group.entry));
    }

    SnapshotPart.Header catalog() {
        return Objects.requireNonNull(catalog);
    }

    Collection<HostEntry> hosts() {
        return hosts.values();
    }

    int lastNumber() {
        return lastNumber;
    }

    /** {@return the groups, in ascending order of id} */
    public Collection<Found> groups() {
        return groups.values();
    }

    /**
     * {@return whether the state to restore is exactly that of a full backup that captured all groups at one moment}
     */
    boolean isConsistent() {
        return isConsistent;
    }

    /** {@return why the list of groups is uncertain at the requested time, or an empty string} */
    String unknownListing() {
        return unknownListing;
    }

    /**
     * {@return the time up to which the backup has all commands of a group or the catalog} The backup as a whole is
     * complete up to {@code backupMillis}. The result is that time, unless the group lags or its log was cut off.
     */
    long completeMillis(int id, long backupMillis) {
        Found group = groups.get(id);
        return group != null && group.isCutOff ? group.gapMillis : behind.getOrDefault(id, backupMillis);
    }

    boolean isListingFinal() {
        return isListingFinal;
    }
}
