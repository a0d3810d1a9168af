package dev.multipaxos.operator.restore;

import dev.multipaxos.core.Record;
import dev.multipaxos.core.Value;
import dev.multipaxos.operator.BackupKeys;
import dev.multipaxos.operator.RestoredGroup;
import dev.multipaxos.operator.RestoredGroup.State;
import dev.multipaxos.operator.format.BackupDirectory;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.catalog.BackupEntry;
import dev.multipaxos.wire.catalog.BackupEntryCodec;
import dev.multipaxos.wire.catalog.GroupEntry;
import dev.multipaxos.wire.catalog.HostEntry;
import dev.multipaxos.wire.stored.LogPart;
import dev.multipaxos.wire.stored.SnapshotPart;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Reads the backup of a host cluster. {@link BackupSource} selects and verifies the files as it does for nodes. For
 * hosts, the files hold {@link BackupEntry entries}, each of which is a piece of one group's data or a change to the
 * list of groups. The entries of a full backup take the place of a node's snapshot, and each later batch of entries
 * takes the place of one slot of a node's log. The entries are read once to plan the restore, and again to copy the
 * groups.
 */
public final class HostBackupSource implements HostSource {
    /**
     * If a group's copy lags behind the rest of a continuous backup by more than this, the group is reported as
     * unconfirmed.
     */
    private static final long LAG_MILLIS_MAX = 10_000;

    private interface EntryVisitor {
        void accept(BackupEntry entry) throws IOException;
    }

    private final BackupSource files;
    private final long upToSlot;
    private final long upToMillis;
    private final BackupScan scan;
    private final long lastBatch;
    private final String missing;
    private final List<String> warnings;

    /** Plans the restore. The slot limit applies to each group. */
    public HostBackupSource(BackupSource files, long upToSlot, long upToMillis) throws IOException {
        this.files = files;
        this.upToSlot = upToSlot;
        this.upToMillis = upToMillis;
        this.scan = new BackupScan(upToSlot, upToMillis);
        this.lastBatch = read(files, RestorePoint.UNLIMITED, scan::accept);
        if (!scan.hasFullBackup()) {
            throw new IOException("the backup has no complete list of groups");
        }
        this.missing = files.missing();
        this.warnings = List.copyOf(files.warnings());
    }

    /**
     * Opens the newest full backup in which no selected group is past the requested slot or time. The start time of a
     * backup does not suffice to decide this. Groups are copied one after another, so a backup that began before the
     * requested time may still contain later commands.
     */
    public static HostBackupSource open(
            Path place, long upToSlot, long upToMillis, @Nullable BackupKeys keys, Predicate<GroupEntry> selected)
            throws IOException {
        long newestBatch = RestorePoint.UNLIMITED;
        while (true) {
            BackupSource files = BackupSource.open(place, newestBatch, upToMillis, keys);
            HostBackupSource source = new HostBackupSource(files, upToSlot, upToMillis);
            if (!source.scan.isTooNew(selected)) {
                return source;
            } else if (!Files.isDirectory(place)
                    || BackupDirectory.slotOf(
                                    new BackupDirectory(place).backups().get(0))
                            >= files.snapshotSlot()) {
                throw new IOException("the oldest full backup in " + place
                        + " already contains later commands, so that point cannot be restored");
            }
            newestBatch = files.snapshotSlot() - 1;
        }
    }

    /** Visits the full backup and the following batches. {@return the number of the last batch that was read} */
    private static long read(BackupSource files, long upToBatch, EntryVisitor visitor) throws IOException {
        try (InputStream in = files.snapshot()) {
            read(in, visitor);
        }
        long[] last = {files.snapshotSlot()};
        if (last[0] < upToBatch) {
            files.log(batch -> {
                if (batch.value() instanceof Value.Batch entries) {
                    read(BackupScan.stream(entries.commands()), visitor);
                }
                last[0] = batch.slot();
                return last[0] < upToBatch;
            });
        }
        return last[0];
    }

    private static void read(InputStream in, EntryVisitor visitor) throws IOException {
        for (BackupEntry entry = BackupEntryCodec.read(in); entry != null; entry = BackupEntryCodec.read(in)) {
            visitor.accept(entry);
        }
    }

    public BackupScan scan() {
        return scan;
    }

    public long lastBatch() {
        return lastBatch;
    }

    /** {@return the time up to which a group or the catalog is known to be complete} */
    public long completeMillis(int id) {
        // The directory records the time up to which it is complete (BackupProgress). That time cannot be trusted if
        // batches are missing.
        long fullMillis = files.header().isStale() ? 0 : files.header().writtenMillis();
        return Math.max(fullMillis, scan.completeMillis(id, missing.isEmpty() ? files.completeMillis() : fullMillis));
    }

    @Override
    public BootstrapConfig bootstrapConfig() {
        return files.bootstrapConfig();
    }

    @Override
    public SnapshotPart.Header catalog() {
        return scan.catalog();
    }

    @Override
    public int lastNumber() {
        return scan.lastNumber();
    }

    @Override
    public Collection<HostEntry> hosts() {
        return scan.hosts();
    }

    @Override
    public List<Group> groups() {
        return scan.groups().stream()
                .map(found -> new Group(found.entry(), report(found), 0))
                .toList();
    }

    private RestoredGroup report(BackupScan.Found found) {
        RestorePoint end = found.end();
        long complete = Math.max(completeMillis(found.entry().id()), end.timeMillis());
        State state = State.COMPLETE;
        String remark = "";
        if (!end.isReached()) {
            if (upToSlot != RestorePoint.UNLIMITED) {
                state = State.INCOMPLETE;
                remark = "the backup has its slots up to " + end.slot() + ", but not slot " + upToSlot;
            } else if (upToMillis != RestorePoint.UNLIMITED) {
                state = upToMillis > complete ? State.INCOMPLETE : state;
                remark = upToMillis > complete ? "it is " + RestorePlan.completeOnlyUpTo(complete, upToMillis) : "";
            } else if (found.isCutOff()) {
                state = State.INCOMPLETE;
                remark = "its log has a gap after slot " + end.slot();
            } else if (missing.isEmpty() && lags(found.entry().id())) {
                state = State.UNCONFIRMED;
                remark = "no quorum confirmed its log after " + Instant.ofEpochMilli(complete);
            }
        }
        GroupEntry entry = found.entry();
        return new RestoredGroup(
                entry.name(), entry.type(), state, end.slot(), Instant.ofEpochMilli(end.timeMillis()), remark);
    }

    private boolean lags(int id) {
        return files.completeMillis() - completeMillis(id) > LAG_MILLIS_MAX;
    }

    @Override
    public boolean isRescued() {
        return false;
    }

    @Override
    public boolean isConsistent() {
        return scan.isConsistent();
    }

    @Override
    public String missing() {
        long complete = completeMillis(BootstrapConfig.CATALOG);
        if (upToSlot != RestorePoint.UNLIMITED) {
            return "";
        } else if (upToMillis == RestorePoint.UNLIMITED) {
            return missing;
        } else if (scan.isListingFinal() || upToMillis <= complete) {
            return scan.unknownListing();
        }
        return missing.isEmpty() ? "the backup is " + RestorePlan.completeOnlyUpTo(complete, upToMillis) : missing;
    }

    @Override
    public List<String> warnings() {
        return warnings;
    }

    @Override
    public void copyTo(Destinations destinations) throws IOException {
        Map<Integer, Long> snapshots = new HashMap<>();
        scan.groups().forEach(found -> snapshots.put(found.entry().id(), found.snapshot()));
        Set<Integer> writing = new HashSet<>(); // The groups whose snapshot is being written.
        long[] position = {0};
        read(files, lastBatch, entry -> {
            position[0]++;
            if (entry instanceof BackupEntry.Chunk chunk) {
                Destination replica = destinations.of(chunk.group());
                if (replica != null && position[0] == snapshots.getOrDefault(chunk.group(), -1L)) {
                    writing.add(chunk.group());
                    replica.beginSnapshot(BackupScan.stream(chunk.content()));
                } else if (replica != null && writing.contains(chunk.group())) {
                    replica.continueSnapshot(chunk.content());
                }
                if (replica != null && chunk.isLast() && writing.remove(chunk.group())) {
                    replica.commitSnapshot();
                }
            } else if (entry instanceof BackupEntry.Slots slots) {
                Destination replica = destinations.of(slots.group());
                if (replica != null && position[0] > snapshots.getOrDefault(slots.group(), -1L)) {
                    for (Record.Chosen slot : LogPart.decode(slots.logPart())) {
                        replica.chosen(slot);
                    }
                }
            }
        });
    }

    @Override
    public void close() {
        files.close();
    }
}
