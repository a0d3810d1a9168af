package dev.multipaxos.tools;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Record;
import dev.multipaxos.core.RestoreGap;
import dev.multipaxos.core.SlotRanges;
import dev.multipaxos.core.Value;
import dev.multipaxos.operator.Restoration;
import dev.multipaxos.runtime.replication.journal.LogExtent;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.storage.StorageKeys;
import dev.multipaxos.storage.directory.DiskReserve;
import dev.multipaxos.storage.directory.StorageDirectory;
import dev.multipaxos.storage.disk.FileSystemDisk;
import dev.multipaxos.storage.format.IdentityFile;
import dev.multipaxos.storage.inspect.DirectoryVisitor;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.BootstrapConfigCodec;
import dev.multipaxos.wire.Requirement;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.stored.PeerStorageRecord;
import dev.multipaxos.wire.stored.RecordCodec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Scans the data directory of a member that has survived the loss of its cluster. The directory is not modified. */
final class SurvivingReplica implements DirectoryVisitor {
    private static final int PAGE_BYTES = 4096;

    private final Path directory;
    private int node;
    private long cluster;
    private @Nullable BootstrapConfig bootstrapConfig;
    private long chosenUpTo;
    private long votedUpTo;
    private Ballot lastVote = Ballot.ZERO;
    private long lastMillis;
    private int damaged;
    private long storageId;
    private long snapshotSlot;
    private long trimmedUpTo;
    private long restoredSlot; // The result of opening the directory with its store; 0 if that was not done.
    private String refusal = "";
    private SlotRanges readable = SlotRanges.EMPTY;
    // The storage id that this member has recorded for each peer.
    private final Map<Integer, Long> peers = new HashMap<>();

    private SurvivingReplica(Path directory) {
        this.directory = directory;
    }

    static SurvivingReplica in(Path directory, @Nullable StorageKeys keys) throws IOException {
        FileSystemDisk disk = new FileSystemDisk(directory);
        if (FileStorage.isInUse(disk)) {
            throw new CommandFailed(CommandFailed.USAGE, directory + " is in use by a node: stop the node first");
        }
        SurvivingReplica survivingReplica = new SurvivingReplica(directory);
        boolean isStorage = keys == null
                ? FileStorage.inspect(disk, survivingReplica)
                : FileStorage.inspect(disk, keys, survivingReplica);
        if (!isStorage || survivingReplica.bootstrapConfig == null) {
            Path log = directory.resolve("log");
            throw new CommandFailed(
                    CommandFailed.USAGE,
                    directory + " is not a storage directory"
                            + (Files.isDirectory(log) ? ". For a SQL member, specify " + log : ""));
        }
        IdentityFile identity = Objects.requireNonNull(StorageDirectory.owner(disk));
        survivingReplica.refusal = Requirement.decode(identity.required()).refusal();
        return survivingReplica;
    }

    /** Adds what the directory yields together with its store, which may be ahead of the journal. */
    void opened(Restoration restoration) {
        restoredSlot = restoration.slot();
        chosenUpTo = restoredSlot > end() ? restoredSlot : chosenUpTo;
        lastMillis = restoration.time().toEpochMilli();
    }

    /** {@return why this member was rejected while its cluster was running; empty if it was not} */
    String refusal() {
        return refusal;
    }

    @Override
    public void identity(int id, long storage, Bytes bootstrapRecord) {
        storageId = storage;
        node = id;
        cluster = BootstrapConfigCodec.clusterId(bootstrapRecord);
        try {
            bootstrapConfig = BootstrapConfigCodec.decode(bootstrapRecord);
        } catch (WireException e) {
            damaged++;
        }
    }

    @Override
    public void record(String file, long offset, int group, int kind, long slotFrom, long slotTo, Bytes body) {
        if (kind == RecordCodec.STATE || kind == RecordCodec.REFUSAL) {
            return; // Only the groups of a host have these records.
        }
        try {
            if (RecordCodec.isRuntimes(kind)) {
                if (RecordCodec.decodeRuntimes(kind, body) instanceof PeerStorageRecord peer
                        && (peer.cluster() == 0 || peer.cluster() == cluster)) {
                    peers.put(peer.node(), peer.storageId());
                }
                return;
            }
            Record record = RecordCodec.decode(kind, body);
            if (record instanceof Record.Accepted vote) {
                lastVote = lastVote.max(vote.ballot());
                saw(vote.slot(), vote.value());
            } else if (record instanceof Record.Chosen choice) {
                saw(choice.slot(), choice.value());
            } else if (record instanceof Record.ChosenUpTo prefix) {
                chosenUpTo = Math.max(chosenUpTo, prefix.slot());
            } else if (record instanceof Record.Installed installed) {
                trimmed(group, installed.slot());
            }
        } catch (WireException e) {
            damaged++;
        }
    }

    @Override
    public void encryptedRecord(
            String file, long offset, int group, int kind, long slotFrom, long slotTo, int bodyBytes, String keyId) {
        throw new CommandFailed(
                CommandFailed.USAGE,
                directory + " is encrypted with key '" + keyId + "': specify the key file with --keys");
    }

    private void saw(long slot, Value value) {
        votedUpTo = Math.max(votedUpTo, slot);
        readable = readable.with(slot, slot);
        lastMillis = value instanceof Value.Batch batch ? Math.max(lastMillis, batch.stampMillis()) : lastMillis;
    }

    @Override
    public void snapshot(String file, int group, long slot, long bytes) {
        snapshotSlot = Math.max(snapshotSlot, slot);
        chosenUpTo = Math.max(chosenUpTo, slot);
    }

    @Override
    public void trimmed(int group, long upTo) {
        trimmedUpTo = Math.max(trimmedUpTo, upTo);
        chosenUpTo = Math.max(chosenUpTo, upTo);
    }

    /** {@return whether the log starts after the newest snapshot, so that a node's state must come from a store} */
    boolean needsStore() {
        return trimmedUpTo > snapshotSlot;
    }

    @Override
    public void damage(String file, long offset, String what) {
        damaged++;
    }

    Path directory() {
        return directory;
    }

    /**
     * {@return the segment size with which opening the directory leaves its reserve of disk space as it is} The
     * member's own setting is not stored, and the default may not fit on its volume.
     */
    int segmentBytes() throws IOException {
        Path reserve = directory.resolve(DiskReserve.FILE);
        long bytes = Files.exists(reserve) ? Files.size(reserve) - DiskReserve.SMALL_BYTES : 0;
        return (int) Math.max(
                FileStorage.SEGMENT_BYTES_MIN, Math.min(FileStorage.SEGMENT_BYTES_MAX, bytes - bytes % PAGE_BYTES));
    }

    boolean isHost() {
        return bootstrapConfig != null && bootstrapConfig.group() == BootstrapConfig.CATALOG;
    }

    int node() {
        return node;
    }

    /**
     * {@return whether this member and the other member are known to belong to different clusters} Two clusters that
     * were bootstrapped with the same configuration have the same cluster id. This method therefore also compares the
     * storage ids that the members have recorded for each other.
     */
    boolean isOfOtherClusterThan(SurvivingReplica other) {
        return cluster != other.cluster
                || peers.getOrDefault(other.node, other.storageId) != other.storageId
                || other.peers.getOrDefault(node, storageId) != storageId;
    }

    /** {@return the last slot before the first gap caused by corruption} */
    long restorableUpTo() {
        if (restoredSlot > 0) {
            return restoredSlot;
        }
        long slot = damaged == 0 ? end() : snapshotSlot;
        while (RestoreGap.follows(slot, readable.firstFrom(slot + 1))) {
            slot = readable.firstFrom(slot + 1);
        }
        return slot;
    }

    /** {@return the highest slot that this member has accepted or knows to be chosen} */
    long end() {
        return Math.max(chosenUpTo, votedUpTo);
    }

    long chosenUpTo() {
        return chosenUpTo;
    }

    Instant time() {
        return Instant.ofEpochMilli(lastMillis);
    }

    int damaged() {
        return damaged;
    }

    /** {@return whether this member is the better source for recovery} */
    boolean isBetterThan(SurvivingReplica other) {
        return extent().isBetterThan(other.extent());
    }

    private LogExtent extent() {
        return new LogExtent(restorableUpTo(), chosenUpTo, end(), lastVote, damaged);
    }
}
