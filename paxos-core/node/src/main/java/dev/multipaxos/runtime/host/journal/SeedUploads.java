package dev.multipaxos.runtime.host.journal;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Record;
import dev.multipaxos.core.RestoreGap;
import dev.multipaxos.runtime.replication.journal.HistoryWriter;
import dev.multipaxos.spi.DiskSpace;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.catalog.BackupEntry;
import dev.multipaxos.wire.catalog.SeedPart;
import dev.multipaxos.wire.stored.LogPart;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Writes the data that operators upload to the replicas of restored groups. The record that marks the log as chosen is
 * written last, so a replica whose upload was interrupted counts as having no data. The writes run on the storage
 * thread.
 */
public final class SeedUploads {

    /** An attempt to upload one replica's data. */
    private static final class Upload {
        private final long id;
        private final HistoryWriter writer;
        private long index;

        Upload(long id, HistoryWriter writer) {
            this.id = id;
            this.writer = writer;
        }
    }

    private final SharedJournal journal;
    private final Map<GroupStorage, Upload> uploads = new HashMap<>(); // Owned by the storage thread.

    public SeedUploads(SharedJournal journal) {
        this.journal = journal;
    }

    /**
     * Queues a part of the data for a replica that is not running yet. Any thread may call this.
     *
     * @param bootstrapConfig the group's bootstrap configuration
     * @param slot the slot of the group's seed
     * @param then receives the reason for a failure, or an empty string; it runs on the storage thread
     */
    public void add(
            GroupStorage replica, BootstrapConfig bootstrapConfig, long slot, SeedPart part, Consumer<String> then) {
        journal.later(() -> {
            List.copyOf(uploads.keySet()).stream()
                    .filter(other -> !journal.has(other.number()))
                    .forEach(this::abandon);
            try {
                write(replica, bootstrapConfig, slot, part);
                then.accept("");
            } catch (IOException | RuntimeException e) { // If the journal has failed, its next write stops the host.
                then.accept(String.valueOf(e.getMessage()));
            }
        });
    }

    private void abandon(GroupStorage replica) {
        Upload upload = uploads.remove(replica);
        if (upload != null) {
            upload.writer.close();
        }
    }

    private void write(GroupStorage replica, BootstrapConfig bootstrapConfig, long slot, SeedPart part)
            throws IOException {
        if (!journal.has(replica.number()) || replica.isSeeded(slot)) {
            throw new IOException("the group was removed, or another restore has completed it");
        } else if (journal.space().level() != DiskSpace.Level.PLENTY) {
            abandon(replica);
            throw new IOException("the disk of " + journal.storage() + " is nearly full");
        } else if (part.index() == 0) {
            abandon(replica);
            replica.openedOffline();
            uploads.put(
                    replica,
                    new Upload(part.upload(), new HistoryWriter(replica, bootstrapConfig, new HistoryWriter.Syncer())));
            return;
        }
        Upload upload = uploads.get(replica);
        if (upload == null || upload.id != part.upload() || upload.index + 1 != part.index()) {
            throw new IOException("the host has restarted, or another restore of the group has begun");
        }
        try {
            write(replica, upload.writer, slot, part.entry());
            upload.index++;
        } catch (IOException | RuntimeException e) {
            abandon(replica);
            throw e;
        }
    }

    private void write(GroupStorage replica, HistoryWriter writer, long slot, @Nullable BackupEntry entry)
            throws IOException {
        if (entry instanceof BackupEntry.Chunk chunk && writer.lastSlot() == 0) {
            Bytes content = chunk.content();
            if (chunk.isFirst()) {
                writer.beginSnapshot(new ByteArrayInputStream(content.array(), content.offset(), content.length()));
            } else {
                writer.continueSnapshot(content);
            }
            if (chunk.isLast()) {
                writer.commitSnapshot();
                writer.trim();
            }
        } else if (entry instanceof BackupEntry.Slots slots) {
            for (Record.Chosen next : LogPart.decode(slots.logPart())) {
                if (!RestoreGap.follows(writer.lastSlot(), next.slot())) {
                    throw new IOException("slot " + next.slot() + " follows slot " + writer.lastSlot());
                }
                writer.append(next);
            }
        } else if (entry instanceof BackupEntry.End && writer.lastSlot() + RestoreGap.MIN == slot) {
            finish(replica, writer, writer.hostedGap());
        } else if (entry instanceof BackupEntry.End && writer.lastSlot() == slot) {
            finish(replica, writer, 0); // Hosts of the operator's earlier version append no gap, and all must agree.
        } else {
            throw new IOException("the data ends with slot " + writer.lastSlot() + " instead of slot " + slot);
        }
    }

    private void finish(GroupStorage replica, HistoryWriter writer, long gap) throws IOException {
        long covered = replica.trimmedUpTo(replica.number());
        journal.sync();
        journal.storage()
                .trimGroups(List.of(new DurableStorage.GroupTrim(replica.number(), covered, 0, 0)), Long.MAX_VALUE);
        replica.trimmed(covered);
        writer.finish(List.of(), gap);
        journal.sync();
        replica.closedOffline();
        abandon(replica);
    }
}
