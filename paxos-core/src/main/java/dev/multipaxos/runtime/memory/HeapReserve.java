package dev.multipaxos.runtime.memory;

import java.lang.ref.SoftReference;
import org.jspecify.annotations.Nullable;

/** The memory that all nodes and hosts of a process set aside to detect a full heap and to shut down. Thread-safe. */
final class HeapReserve {
    static final int FOR_SHUTDOWN = 0;
    static final int FOR_LISTENER = 1;

    /** A part is large enough to get its own region in G1, which allocates new objects only in empty regions. */
    private static final int PART_BYTES =
            (int) Math.min(24 << 20, Math.max(768 << 10, Runtime.getRuntime().maxMemory() / 2_048));

    private static final int PROBE_CHUNKS = 16;
    private static final int PROBE_CHUNK_BYTES = 64 << 10;

    private static final @Nullable Object[] PARTS = new Object[2];
    private static volatile SoftReference<byte[][]> probe = new SoftReference<>(null);

    private HeapReserve() {}

    static synchronized void fill() {
        for (int i = 0; i < PARTS.length; i++) {
            if (PARTS[i] == null) {
                PARTS[i] = new byte[PART_BYTES];
            }
        }
    }

    static synchronized void release(int part) {
        PARTS[part] = null;
    }

    /**
     * Throws an {@link OutOfMemoryError} if the heap is full. The JVM clears soft references before it throws that
     * error on any thread, so this method needs to allocate only after a shortage.
     */
    static void probe() {
        if (probe.get() == null) {
            probe = new SoftReference<>(new byte[PROBE_CHUNKS][PROBE_CHUNK_BYTES]);
        }
    }
}
