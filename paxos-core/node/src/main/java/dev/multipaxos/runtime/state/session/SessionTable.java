package dev.multipaxos.runtime.state.session;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.stored.SnapshotCodec;
import dev.multipaxos.wire.stored.SnapshotPart;
import java.io.IOException;
import java.io.OutputStream;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A view of the sessions, taken after one slot was executed and before the next. Later commands do not affect the view.
 * Results are shared, not copied.
 *
 * @param logTimeMillis the log time
 * @param sessions the sessions, least recently used first
 */
public record SessionTable(long logTimeMillis, List<Entry> sessions) {

    /** One session. Its results are indexed by sequence modulo the array length, which is a power of two. */
    static final class Entry {
        private final long id;
        private final long lastUseMillis;
        private final long floor;
        private final @Nullable Bytes[] results;

        Entry(long id, long lastUseMillis, long floor, @Nullable Bytes[] results) {
            this.id = id;
            this.lastUseMillis = lastUseMillis;
            this.floor = floor;
            this.results = results;
        }

        private void writeTo(OutputStream out) throws IOException {
            int count = 0;
            for (Bytes result : results) {
                count += result == null ? 0 : 1;
            }
            write(new SnapshotPart.Session(id, lastUseMillis, floor, count), out);
            for (int place = 0; place < results.length; place++) {
                long sequence = floor + place;
                Bytes result = results[(int) (sequence & (results.length - 1))];
                if (result != null) {
                    write(new SnapshotPart.CachedResult(sequence, result), out);
                }
            }
        }
    }

    /**
     * Writes the sessions one by one.
     *
     * @throws IOException if {@code out} fails
     */
    public void writeTo(OutputStream out) throws IOException {
        for (Entry session : sessions) {
            session.writeTo(out);
        }
    }

    /** Writes a length-prefixed part of a snapshot. */
    public static void write(SnapshotPart part, OutputStream out) throws IOException {
        Bytes encoded = SnapshotCodec.encode(part);
        out.write(encoded.array(), encoded.offset(), encoded.length());
    }
}
