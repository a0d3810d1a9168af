package dev.multipaxos.testkit.stored;

import dev.multipaxos.DurableStateMachine;
import dev.multipaxos.Snapshot;
import dev.multipaxos.bytes.Bytes;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Counts the occurrences of each number. The counts are stored in one file, which each transaction rewrites. This state
 * machine reports transactions as durable only periodically, like a database that fsyncs several transactions together.
 */
class Tally implements DurableStateMachine<Integer, Long>, AutoCloseable {

    final Path file;
    final SortedMap<Integer, Long> counts = new TreeMap<>();
    // Entries that the library asks the state machine to store, such as client sessions.
    final Map<Bytes, Bytes> entries = new HashMap<>();
    private final int slotsInTransaction;
    private final int slotsForcedAtOnce;
    private @Nullable FileChannel channel; // null until the first write
    long slot;
    long durable;

    Tally(Path directory, int slotsInTransaction, int slotsForcedAtOnce) {
        this.file = directory.resolve("counts");
        this.slotsInTransaction = slotsInTransaction;
        this.slotsForcedAtOnce = slotsForcedAtOnce;
    }

    @Override
    public long open(Consumer<Entry> found) throws IOException {
        if (!Files.exists(file)) {
            // A missing file may mean that the store is new or that it was lost. LOST is correct in both cases.
            return LOST;
        }
        DataInputStream in = new DataInputStream(new ByteArrayInputStream(Files.readAllBytes(file)));
        slot = in.readLong();
        readCounts(in);
        for (int left = in.readInt(); left > 0; left--) {
            Bytes key = Bytes.wrap(in.readNBytes(in.readInt()));
            entries.put(key, Bytes.wrap(in.readNBytes(in.readInt())));
        }
        entries.forEach((key, value) -> found.accept(new Entry(key, value)));
        durable = slot; // a real database would fsync the recovered state here
        return slot;
    }

    @Override
    public Long apply(Context at, Integer number) {
        return counts.merge(number, 1L, Long::sum);
    }

    @Override
    public void executed(long executed, List<Entry> changed) {
        slot = executed;
        keep(changed);
        if (slot % slotsInTransaction == 0) {
            commit();
            if (slot - durable >= slotsForcedAtOnce) {
                durable = slot;
            }
        }
    }

    void keep(List<Entry> changed) {
        for (Entry entry : changed) {
            Bytes value = entry.value();
            if (value == null) {
                entries.remove(entry.key());
            } else {
                entries.put(entry.key(), value);
            }
        }
    }

    void commit() {
        try {
            ByteArrayOutputStream transaction = new ByteArrayOutputStream();
            DataOutputStream out = new DataOutputStream(transaction);
            out.writeLong(slot);
            writeCounts(out, counts);
            out.writeInt(entries.size());
            for (Map.Entry<Bytes, Bytes> entry : entries.entrySet()) {
                out.writeInt(entry.getKey().length());
                out.write(entry.getKey().toArray());
                out.writeInt(entry.getValue().length());
                out.write(entry.getValue().toArray());
            }
            FileChannel open = channel == null
                    ? FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE)
                    : channel;
            channel = open;
            open.write(ByteBuffer.wrap(transaction.toByteArray()), 0);
            open.truncate(transaction.size());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public long durableSlot() {
        return durable;
    }

    @Override
    public Long query(Integer number) {
        return counts.getOrDefault(-1 - number, 0L); // queries are negative numbers
    }

    @Override
    public Snapshot snapshot() {
        SortedMap<Integer, Long> captured = new TreeMap<>(counts);
        return out -> writeCounts(new DataOutputStream(out), captured);
    }

    @Override
    public void install(long installed, List<Entry> all, InputStream in) throws IOException {
        slot = installed;
        counts.clear();
        readCounts(new DataInputStream(in));
        entries.clear();
        keep(all);
        commit();
        durable = slot;
    }

    @Override
    public void close() throws IOException {
        if (channel != null) {
            channel.close();
        }
    }

    private static void writeCounts(DataOutputStream out, Map<Integer, Long> counts) throws IOException {
        out.writeInt(counts.size());
        for (Map.Entry<Integer, Long> count : counts.entrySet()) {
            out.writeInt(count.getKey());
            out.writeLong(count.getValue());
        }
    }

    void readCounts(DataInputStream in) throws IOException {
        for (int left = in.readInt(); left > 0; left--) {
            counts.put(in.readInt(), in.readLong());
        }
    }
}
