package dev.multipaxos.tools;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.state.checkpoint.SavedSnapshots;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.storage.inspect.DirectoryVisitor;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.BootstrapConfigCodec;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.stored.PeerStorageRecord;
import dev.multipaxos.wire.stored.SaveRecord;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Aggregates the contents of a storage directory. */
final class Summary implements DirectoryVisitor {

    /**
     * The owner of the directory.
     *
     * @param node the node id
     * @param bootstrapConfig the cluster's bootstrap configuration, or null if it cannot be decoded
     */
    record Identity(int node, long storageId, @Nullable BootstrapConfig bootstrapConfig) {}

    /**
     * The contents of the manifest, the file that lists the journal's files.
     *
     * @param durable a journal position below which all records were durable
     * @param segments the files of the journal
     */
    record Listed(long bootCount, long durable, List<String> segments) {}

    static final class Segment {
        final String file;
        final int bytes;
        final long position;
        final long firstBatch;
        long batches;
        long records;
        long slotFrom;
        long slotTo;
        long end;
        long tail;

        Segment(String file, int bytes, long position, long firstBatch) {
            this.file = file;
            this.bytes = bytes;
            this.position = position;
            this.firstBatch = firstBatch;
        }
    }

    static final class Group {
        long promisedRound;
        int promisedNode;
        long records;
        long slotFrom;
        long slotTo;
        long chosenUpTo;
        long trimmedUpTo;
        final SortedMap<Integer, PeerStorageRecord> pinned = new TreeMap<>();
    }

    /**
     * A snapshot.
     *
     * @param file its name
     * @param slot the last slot whose effects are in it
     * @param bytes the size of its content
     */
    record Snapshot(String file, int group, long slot, long bytes) {}

    /**
     * A file that is neither a segment nor a snapshot.
     *
     * @param file its name
     * @param bytes its size
     */
    record Other(String file, long bytes) {}

    private @Nullable Identity identity;
    private @Nullable Listed listed;
    private final List<Segment> segments = new ArrayList<>();
    private final SortedMap<Integer, Group> groups = new TreeMap<>();
    private final List<Snapshot> snapshots = new ArrayList<>();
    private final Map<Snapshot, SaveRecord> saves = new LinkedHashMap<>();
    private final List<Other> others = new ArrayList<>();
    private final SortedMap<String, List<String>> keys = new TreeMap<>();
    private final List<Damage> damage = new ArrayList<>();
    private long mark;

    @Override
    public void identity(int node, long storageId, Bytes bootstrapRecord) {
        BootstrapConfig bootstrapConfig = null;
        try {
            bootstrapConfig = BootstrapConfigCodec.decode(bootstrapRecord);
        } catch (WireException e) {
            damage("IDENTITY", 0, "the bootstrap configuration is intact but cannot be decoded: " + e.getMessage());
        }
        identity = new Identity(node, storageId, bootstrapConfig);
    }

    @Override
    public void manifest(long bootCount, long durable, List<String> files) {
        listed = new Listed(bootCount, durable, files);
        mark = durable;
    }

    @Override
    public void trimmed(int group, long upTo) {
        group(group).trimmedUpTo = upTo;
    }

    @Override
    public void segment(String file, int bytes, long position, long firstBatch) {
        segments.add(new Segment(file, bytes, position, firstBatch));
        mark = Math.max(mark, position);
    }

    @Override
    public void batch(String file, long offset, long number, long bytes, long synced) {
        last().batches++;
        mark = Math.max(mark, synced);
    }

    @Override
    public void promised(int id, long round, int node) {
        Group group = group(id);
        group.promisedRound = round;
        group.promisedNode = node;
    }

    @Override
    public void record(String file, long offset, int id, int kind, long slotFrom, long slotTo, Bytes body) {
        Group group = count(id, slotFrom, slotTo);
        try {
            RecordText text = RecordText.of(kind, body);
            group.chosenUpTo = Math.max(group.chosenUpTo, text.chosenUpTo());
            PeerStorageRecord peerStorageRecord = text.peerStorageRecord();
            if (peerStorageRecord != null) {
                group.pinned.put(peerStorageRecord.node(), peerStorageRecord);
            }
        } catch (WireException e) {
            damage(file, offset, "the record is intact but cannot be decoded: " + e.getMessage());
        }
    }

    @Override
    public void encryptedRecord(
            String file, long offset, int id, int kind, long slotFrom, long slotTo, int bodyBytes, String keyId) {
        count(id, slotFrom, slotTo);
    }

    @Override
    public void encrypted(String file, String keyId) {
        keys.computeIfAbsent(keyId, none -> new ArrayList<>()).add(file);
    }

    private Group count(int id, long slotFrom, long slotTo) {
        Segment segment = last();
        Group group = group(id);
        segment.records++;
        group.records++;
        if (slotTo > 0) {
            segment.slotFrom = lowest(segment.slotFrom, slotFrom);
            segment.slotTo = Math.max(segment.slotTo, slotTo);
            group.slotFrom = lowest(group.slotFrom, slotFrom);
            group.slotTo = Math.max(group.slotTo, slotTo);
        }
        return group;
    }

    private static long lowest(long soFar, long slot) {
        return soFar == 0 ? slot : Math.min(soFar, slot);
    }

    @Override
    public void end(String file, long end, long tail) {
        last().end = end;
        last().tail = tail;
    }

    @Override
    public void snapshot(String file, int group, long slot, long bytes) {
        snapshots.add(new Snapshot(file, group, slot, bytes));
    }

    @Override
    public void smallSnapshot(Bytes content) {
        int magic = SaveRecord.MAGIC.length();
        if (content.length() >= magic && content.slice(0, magic).equals(SaveRecord.MAGIC)) {
            try {
                saves.put(snapshots.getLast(), SaveRecord.read(new ByteArrayInputStream(content.toArray())));
            } catch (IOException e) {
                damage(snapshots.getLast().file(), 0, "the record of a save is intact but cannot be decoded: " + e);
            }
        }
    }

    /** {@return the record of the saved directory that a snapshot stands for; null if it is no current save} */
    @Nullable
    SaveRecord save(Snapshot snapshot) {
        return saves.get(snapshot);
    }

    /** Reads the saves that a start may load. */
    void verifySaves() {
        saves.forEach((snapshot, record) -> {
            try {
                SavedSnapshots.verify(snapshot.group(), snapshot.slot(), record);
            } catch (StorageException e) {
                damage(snapshot.file(), 0, String.valueOf(e.getMessage()));
            }
        });
    }

    @Override
    public void other(String file, long bytes) {
        others.add(new Other(file, bytes));
    }

    @Override
    public void damage(String file, long offset, String what) {
        damage.add(new Damage(file, offset, what));
    }

    private Segment last() {
        return segments.get(segments.size() - 1);
    }

    private Group group(int id) {
        return groups.computeIfAbsent(id, none -> new Group());
    }

    @Nullable
    Identity identity() {
        return identity;
    }

    @Nullable
    Listed listed() {
        return listed;
    }

    List<Segment> segments() {
        return segments;
    }

    SortedMap<Integer, Group> groups() {
        return groups;
    }

    List<Snapshot> snapshots() {
        return snapshots;
    }

    List<Other> others() {
        return others;
    }

    /** {@return the encrypted files by key id} */
    SortedMap<String, List<String>> keys() {
        return keys;
    }

    List<Damage> damage() {
        return damage;
    }

    /** {@return the highest journal position that any file in the directory records as durable} */
    long mark() {
        return mark;
    }

    long batches() {
        return segments.stream().mapToLong(segment -> segment.batches).sum();
    }

    long records() {
        return segments.stream().mapToLong(segment -> segment.records).sum();
    }

    long tail() {
        return segments.stream().mapToLong(segment -> segment.tail).sum();
    }
}
