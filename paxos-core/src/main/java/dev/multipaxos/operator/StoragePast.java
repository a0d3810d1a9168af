package dev.multipaxos.operator;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Record;
import dev.multipaxos.core.SlotRanges;
import dev.multipaxos.core.Value;
import dev.multipaxos.runtime.execution.SnapshotInput;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.wire.FoundingRecord;
import dev.multipaxos.wire.FoundingRecordCodec;
import dev.multipaxos.wire.RecordCodec;
import dev.multipaxos.wire.Requirement;
import dev.multipaxos.wire.SnapshotCodec;
import dev.multipaxos.wire.WireException;
import java.io.IOException;
import java.io.InputStream;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The past that the storage of a member holds which is the best that is left. What it has voted for counts as chosen,
 * up to the first slot without a vote: a majority may have voted for the same, and told a client.
 */
final class StoragePast implements Past {
    /** So much of the log is read at once. */
    private static final int READ_BYTES = 4 << 20;

    private final DurableStorage storage;
    private final FoundingRecord founding;
    private final int node;
    private final int group;
    private final SnapshotStore.@Nullable Id snapshot;
    private final long snapshotTimeMillis;
    private final long last;
    private final long chosenUpTo;
    private final String refusal;

    /**
     * Opens a storage as a start of the member would, so nobody else may use it.
     *
     * @throws IOException if it cannot be read, or lacks what is needed
     */
    StoragePast(DurableStorage storage) throws IOException {
        this.storage = storage;
        Bytes stored = storage.foundingRecord();
        if (stored == null || stored.length() == 0) {
            throw new IOException(storage + " holds nothing");
        }
        try {
            this.founding = FoundingRecordCodec.decode(stored);
        } catch (WireException e) {
            throw new IOException(storage + ": " + e.getMessage(), e);
        }
        if (founding.group() == FoundingRecord.CATALOG) {
            throw new IOException(storage + " belongs to a PaxosHost: only that of a PaxosNode can be recovered");
        }
        this.node = storage.node();
        this.group = founding.group();
        storage.open(node, stored);
        try {
            this.refusal = refusal(storage);
            Votes votes = new Votes();
            storage.replay(votes);
            long needed = Math.max(storage.trimmedUpTo(group), votes.installed);
            this.snapshot = newest(storage.snapshots(), needed, votes);
            if (snapshotSlot() < needed) {
                throw new IOException(
                        storage + " holds the log from slot " + (needed + 1)
                                + " on and no snapshot of what was before: that is in the state machine's own store, or lost. Take another member, or a backup");
            }
            this.snapshotTimeMillis = snapshot == null ? 0 : timeOf(snapshot);
            this.last = votes.lastFrom(snapshotSlot());
            this.chosenUpTo = Math.max(votes.chosenUpTo, snapshotSlot());
        } catch (Throwable failure) {
            storage.close();
            throw failure;
        }
    }

    /**
     * One on trial counts if the log does not lead there: it came from a member that was further, and what this one has
     * voted for before may have come to nothing.
     */
    private SnapshotStore.@Nullable Id newest(SnapshotStore snapshots, long needed, Votes votes) throws IOException {
        SnapshotStore.Id counts = snapshots.latest(group);
        SnapshotStore.Id onTrial = snapshots.onTrial(group);
        long slot = counts == null ? 0 : counts.slot();
        boolean isLess =
                slot < needed || (onTrial != null && onTrial.slot() > Math.min(votes.chosenUpTo, votes.lastFrom(slot)));
        return isLess && onTrial != null ? onTrial : counts;
    }

    private static String refusal(DurableStorage storage) throws IOException {
        String why = Requirement.decode(storage.required()).refusal();
        return why.isEmpty()
                ? ""
                : storage + " was refused while its cluster ran, and another member or a backup may be better: " + why;
    }

    /** What the journal speaks of. */
    private final class Votes implements DurableStorage.RecordVisitor {
        private SlotRanges slots = SlotRanges.EMPTY;
        private SlotRanges lost = SlotRanges.EMPTY;
        private long chosenUpTo;
        private long installed; // a snapshot stood for the slots up to here, and hid what was chosen there

        @Override
        public void record(int of, int kind, long slotFrom, long slotTo, Bytes body) throws WireException {
            if (of != group || RecordCodec.isRuntimes(kind)) {
                return;
            }
            Record record = RecordCodec.decode(kind, body);
            if (record instanceof Record.Accepted || record instanceof Record.Chosen) {
                slots = slots.with(slotTo, slotTo);
            } else if (record instanceof Record.ChosenUpTo prefix) {
                chosenUpTo = Math.max(chosenUpTo, prefix.slot());
            } else if (record instanceof Record.Installed other) {
                installed = Math.max(installed, other.slot());
            }
        }

        @Override
        public void damaged(int of, long slotFrom, long slotTo, long promisedRound, int promisedNode) {
            if (of == group && slotTo > 0) {
                lost = lost.with(Math.max(1, slotFrom), slotTo); // the last vote there may be among it
            }
        }

        long lastFrom(long base) {
            long slot = base;
            while (slots.containsAll(slot + 1, slot + 1) && !lost.containsAll(slot + 1, slot + 1)) {
                slot++;
            }
            return slot;
        }
    }

    private long timeOf(SnapshotStore.Id id) throws IOException {
        try (InputStream in = open(id)) {
            return SnapshotCodec.readHeader(in).logTimeMillis();
        }
    }

    private InputStream open(SnapshotStore.Id id) throws IOException {
        SnapshotStore.Reader reader = storage.snapshots().open(id);
        if (reader == null) {
            throw new StorageException(
                    StorageException.Code.MISSING_FILE, "the snapshot of slot " + id.slot() + " is gone", null);
        }
        try {
            SnapshotStore.verify(reader);
        } catch (Throwable failure) {
            reader.close();
            throw failure;
        }
        return Past.closing(new SnapshotInput(reader), reader);
    }

    @Override
    public FoundingRecord founding() {
        return founding;
    }

    @Override
    public int node() {
        return node;
    }

    @Override
    public boolean isRescued() {
        return true;
    }

    @Override
    public long snapshotSlot() {
        return snapshot == null ? 0 : snapshot.slot();
    }

    @Override
    public long snapshotTimeMillis() {
        return snapshotTimeMillis;
    }

    @Override
    public List<String> warnings() {
        return refusal.isEmpty() ? List.of() : List.of(refusal);
    }

    @Override
    public String missing() {
        return last >= chosenUpTo
                ? ""
                : "slots up to " + chosenUpTo + " were chosen, but " + storage + " has lost slot " + (last + 1);
    }

    @Override
    public @Nullable InputStream snapshot() throws IOException {
        return snapshot == null ? null : open(snapshot);
    }

    @Override
    public void log(Visitor visitor) throws IOException {
        long next = snapshotSlot() + 1;
        while (next <= last) {
            Map<Long, Value> values = new HashMap<>(); // the last record of each slot counts
            long readTo =
                    Math.min(last, storage.read(group, next, last, READ_BYTES, new DurableStorage.RecordVisitor() {
                        @Override
                        public void record(int of, int kind, long slotFrom, long slotTo, Bytes body)
                                throws WireException {
                            Record record = RecordCodec.decode(kind, body);
                            if (record instanceof Record.Accepted vote) {
                                values.put(vote.slot(), vote.value());
                            } else if (record instanceof Record.Chosen choice) {
                                values.put(choice.slot(), choice.value());
                            }
                        }

                        @Override
                        public void damaged(int of, long slotFrom, long slotTo, long promisedRound, int promisedNode) {}
                    }));
            if (readTo < next) {
                throw new IOException(storage + " has lost slot " + next + " meanwhile");
            }
            for (; next <= readTo; next++) {
                Value value = values.get(next);
                if (value == null) {
                    throw new IOException(storage + " has lost slot " + next + " meanwhile");
                } else if (!visitor.chosen(new Record.Chosen(next, value))) {
                    return;
                }
            }
        }
    }

    @Override
    public void close() {
        storage.close();
    }
}
