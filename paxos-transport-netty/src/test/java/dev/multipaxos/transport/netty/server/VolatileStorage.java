package dev.multipaxos.transport.netty.server;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.SnapshotStore;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The storage of a single-threaded member that never restarts. The testkit's storage would make the build of this
 * module wait for two other modules.
 */
final class VolatileStorage implements DurableStorage, SnapshotStore {

    private record Entry(int group, int kind, long from, long to, Bytes body) {}

    private record Stored(Id id, Bytes content) implements Reader {
        @Override
        public Bytes read(long offset, int maxBytes) {
            int end = (int) Math.min(content.length(), offset + maxBytes);
            return Bytes.wrap(Arrays.copyOfRange(content.array(), (int) offset, end));
        }

        @Override
        public void close() {}
    }

    private final List<Entry> entries = new ArrayList<>();
    private final Map<Integer, Stored> snapshots = new HashMap<>(); // by group
    private final Map<Integer, Long> trimmedUpTo = new HashMap<>();
    private long position;

    @Override
    public Identity open(int node, Bytes bootstrapRecord) {
        return new Identity(node, 1, true);
    }

    @Override
    public void replay(RecordVisitor visitor) {}

    @Override
    public void append(int group, int kind, long from, long to, long round, int node, Bytes head, Bytes body) {
        byte[] joined = Arrays.copyOf(head.toArray(), head.length() + body.length());
        System.arraycopy(body.array(), body.offset(), joined, head.length(), body.length());
        position += joined.length;
        entries.add(new Entry(group, kind, from, to, Bytes.wrap(joined)));
    }

    @Override
    public void sync() {}

    @Override
    public void idle() {}

    @Override
    public long durablePosition() {
        return position;
    }

    @Override
    public long read(int group, long from, long to, long maxBytes, RecordVisitor visitor) {
        if (from <= trimmedUpTo(group)) {
            return from - 1;
        }
        try {
            for (Entry entry : entries) {
                if (entry.group == group && entry.to >= from && entry.from <= to) {
                    visitor.record(group, entry.kind, entry.from, entry.to, entry.body);
                }
            }
            return to;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void trim(int group, long upTo, long restatedFrom, long keepBytes) {
        trimmedUpTo.merge(group, upTo, Math::max);
    }

    @Override
    public long trimmedUpTo(int group) {
        return trimmedUpTo.getOrDefault(group, 0L);
    }

    @Override
    public SnapshotStore snapshots() {
        return this;
    }

    @Override
    public Writer create(int group, long slot) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        CRC32C checksum = new CRC32C();
        return new Writer() {
            @Override
            public void write(byte[] source, int offset, int length) {
                out.write(source, offset, length);
                checksum.update(source, offset, length);
            }

            @Override
            public long position() {
                return out.size();
            }

            @Override
            public Id commit() {
                Id id = new Id(group, slot, out.size(), (int) checksum.getValue());
                snapshots.put(group, new Stored(id, Bytes.wrap(out.toByteArray())));
                return id;
            }

            @Override
            public void close() {}
        };
    }

    @Override
    public @Nullable Id latest(int group) {
        Stored snapshot = snapshots.get(group);
        return snapshot == null ? null : snapshot.id;
    }

    @Override
    public @Nullable Id readAgain(int group) {
        return latest(group);
    }

    @Override
    public @Nullable Reader open(Id id) {
        return id.equals(latest(id.group())) ? snapshots.get(id.group()) : null;
    }

    @Override
    public void close() {}
}
