package dev.multipaxos.compatibility;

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
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * A variant of the state machine {@link Lanes} that keeps its state in its own store. The store is one file, which is
 * replaced after each slot. There is no fsync, because the tests kill processes and never the machine.
 */
final class StoredLanes implements DurableStateMachine<String, String> {

    private final Lanes lanes = new Lanes();
    private final Map<Bytes, Bytes> entries = new HashMap<>();
    private final Path file;
    private long slot;
    private int installs;

    StoredLanes(Path file) {
        this.file = file;
    }

    String text() {
        return lanes.text();
    }

    /** {@return how many snapshots were installed since this object was created} */
    int installs() {
        return installs;
    }

    @Override
    public long open(Consumer<Entry> found) throws IOException {
        if (Files.exists(file)) {
            DataInputStream in = new DataInputStream(new ByteArrayInputStream(Files.readAllBytes(file)));
            slot = in.readLong();
            for (int left = in.readInt(); left > 0; left--) {
                entries.put(readBytes(in), readBytes(in));
            }
            lanes.restore(in);
        }
        entries.forEach((key, value) -> found.accept(new Entry(key, value)));
        return slot;
    }

    @Override
    public String apply(Context at, String command) {
        return lanes.apply(at, command);
    }

    @Override
    public String query(String lane) {
        return lanes.query(lane);
    }

    @Override
    public void executed(long executed, List<Entry> changed) {
        try {
            save(executed, changed);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public long durableSlot() {
        return slot;
    }

    @Override
    public Snapshot snapshot() {
        return lanes.snapshot();
    }

    @Override
    public void install(long installed, List<Entry> all, InputStream in) throws IOException {
        lanes.restore(in);
        entries.clear();
        save(installed, all);
        installs++;
    }

    private void save(long upTo, List<Entry> changed) throws IOException {
        for (Entry entry : changed) {
            Bytes value = entry.value();
            if (value == null) {
                entries.remove(entry.key());
            } else {
                entries.put(Bytes.wrap(entry.key().toArray()), Bytes.wrap(value.toArray()));
            }
        }
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(bytes);
        out.writeLong(upTo);
        out.writeInt(entries.size());
        for (Map.Entry<Bytes, Bytes> entry : entries.entrySet()) {
            writeBytes(out, entry.getKey());
            writeBytes(out, entry.getValue());
        }
        lanes.snapshot().writeTo(out);
        Files.createDirectories(file.getParent());
        Path next = file.resolveSibling(file.getFileName() + ".new");
        Files.write(next, bytes.toByteArray());
        Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
        slot = upTo;
    }

    private static Bytes readBytes(DataInputStream in) throws IOException {
        return Bytes.wrap(in.readNBytes(in.readInt()));
    }

    private static void writeBytes(DataOutputStream out, Bytes bytes) throws IOException {
        out.writeInt(bytes.length());
        out.write(bytes.toArray());
    }
}
