package dev.multipaxos.testkit.guide;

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
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.zip.CRC32;

/**
 * The durable state machine of {@code docs/guide/durable-state.md}. It counts page visits and appends the counts to
 * its own file as a sequence of transactions. At startup, the state machine reads the file up to the first incomplete
 * transaction.
 */
class Visits implements DurableStateMachine<String, Long>, AutoCloseable {

    private static final int SLOTS_FORCED_AT_ONCE = 100;
    private static final int HEADER_BYTES = Integer.BYTES + Long.BYTES; // length and checksum

    private final Path file;
    private final SortedMap<String, Long> counts = new TreeMap<>();
    private final Map<Bytes, Bytes> entries = new HashMap<>(); // owned by the library
    private final SortedMap<String, Long> changedCounts = new TreeMap<>(); // since the last transaction
    private FileChannel store;
    private long slot;
    private long durableSlot;

    Visits(Path file) {
        this.file = file;
    }

    @Override
    public long open(Consumer<Entry> found) throws IOException {
        if (Files.exists(file)) {
            ByteBuffer all = ByteBuffer.wrap(Files.readAllBytes(file));
            while (readTransaction(all)) {}
        }
        replaceFile(); // drops an incomplete transaction and makes the rest durable
        entries.forEach((key, value) -> found.accept(new Entry(key, value)));
        return slot;
    }

    @Override
    public Long apply(Context at, String page) {
        long count = counts.merge(page, 1L, Long::sum);
        changedCounts.put(page, count);
        return count;
    }

    /** Writes one transaction with the changed counts, the library's entries and the slot. */
    @Override
    public void executed(long executed, List<Entry> changedEntries) {
        try {
            slot = executed;
            keep(changedEntries);
            write(transaction(changedCounts, changedEntries));
            changedCounts.clear();
            if (slot - durableSlot >= SLOTS_FORCED_AT_ONCE) {
                store.force(false);
                durableSlot = slot;
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e); // stops the node, because its state was not stored
        }
    }

    @Override
    public long durableSlot() {
        return durableSlot;
    }

    /** Captures the state for members that need a snapshot to catch up. */
    @Override
    public Snapshot snapshot() {
        SortedMap<String, Long> captured = new TreeMap<>(counts);
        return out -> writeCounts(new DataOutputStream(out), captured);
    }

    @Override
    public void install(long installed, List<Entry> all, InputStream in) throws IOException {
        slot = installed;
        counts.clear();
        readCounts(new DataInputStream(in));
        entries.clear();
        keep(all);
        replaceFile();
    }

    @Override
    public void close() throws IOException {
        store.close();
    }

    private void keep(List<Entry> changed) {
        for (Entry entry : changed) {
            Bytes value = entry.value();
            if (value == null) {
                entries.remove(entry.key());
            } else {
                entries.put(entry.key(), value);
            }
        }
    }

    /** Writes the entire state as one transaction to a new file, which atomically replaces the old file. */
    private void replaceFile() throws IOException {
        if (store != null) {
            store.close();
        }
        Path next = file.resolveSibling(file.getFileName() + ".next");
        Files.deleteIfExists(next);
        store = FileChannel.open(next, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
        write(transaction(
                counts,
                entries.entrySet().stream()
                        .map(entry -> new Entry(entry.getKey(), entry.getValue()))
                        .toList()));
        store.force(true);
        Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
        try (FileChannel directory = FileChannel.open(file.toAbsolutePath().getParent())) {
            directory.force(true); // Without this fsync, a crash could undo the rename.
        }
        durableSlot = slot;
    }

    // ---- transaction format: length, checksum, slot, counts, library entries

    private byte[] transaction(Map<String, Long> changedCounts, List<Entry> changedEntries) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(bytes);
        out.writeLong(slot);
        writeCounts(out, changedCounts);
        out.writeInt(changedEntries.size());
        for (Entry entry : changedEntries) {
            writeBytes(out, entry.key());
            out.writeBoolean(entry.value() != null);
            if (entry.value() != null) {
                writeBytes(out, entry.value());
            }
        }
        return bytes.toByteArray();
    }

    private void write(byte[] transaction) throws IOException {
        ByteBuffer buffer = ByteBuffer.allocate(HEADER_BYTES + transaction.length)
                .putInt(transaction.length)
                .putLong(checksum(transaction))
                .put(transaction)
                .flip();
        while (buffer.hasRemaining()) {
            store.write(buffer);
        }
    }

    /** {@return false if no complete transaction remains} */
    private boolean readTransaction(ByteBuffer from) throws IOException {
        if (from.remaining() < HEADER_BYTES) {
            return false;
        }
        int length = from.getInt();
        long checksum = from.getLong();
        if (length <= 0 || length > from.remaining()) {
            return false;
        }
        byte[] transaction = new byte[length];
        from.get(transaction);
        if (checksum(transaction) != checksum) {
            return false;
        }
        DataInputStream in = new DataInputStream(new ByteArrayInputStream(transaction));
        slot = in.readLong();
        readCounts(in);
        for (int left = in.readInt(); left > 0; left--) {
            Bytes key = readBytes(in);
            keep(List.of(new Entry(key, in.readBoolean() ? readBytes(in) : null)));
        }
        return true;
    }

    private static long checksum(byte[] transaction) {
        CRC32 crc = new CRC32();
        crc.update(transaction);
        return crc.getValue();
    }

    private static void writeCounts(DataOutputStream out, Map<String, Long> counts) throws IOException {
        out.writeInt(counts.size());
        for (Map.Entry<String, Long> page : counts.entrySet()) {
            out.writeUTF(page.getKey());
            out.writeLong(page.getValue());
        }
    }

    private void readCounts(DataInputStream in) throws IOException {
        for (int left = in.readInt(); left > 0; left--) {
            counts.put(in.readUTF(), in.readLong());
        }
    }

    private static void writeBytes(DataOutputStream out, Bytes bytes) throws IOException {
        out.writeInt(bytes.length());
        out.write(bytes.array(), bytes.offset(), bytes.length());
    }

    private static Bytes readBytes(DataInputStream in) throws IOException {
        return Bytes.wrap(in.readNBytes(in.readInt()));
    }
}
