package dev.multipaxos.runtime.base.memory;

import java.lang.ref.SoftReference;
import org.jspecify.annotations.Nullable;

/** The memory that all nodes and hosts of a process set aside to detect a full heap and to shut down. Thread-safe. */
final class HeapReserve {
    static final int FOR_SHUTDOWN = 0;
    static final int FOR_LISTENER = 1;

    /**
     * The reserve has two parts: one for the shutdown, and one for notifying the listener. Each part is large enough to
     * get its own region in the G1 collector. Releasing a smaller part would not help, because G1 allocates new objects
     * only in empty regions.
     */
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
     * Throws an {@link OutOfMemoryError} if the heap is full. This method keeps a softly referenced test allocation,
     * and repeats the allocation only if the reference was cleared. That is enough, because the JVM clears soft
     * references before it throws an {@code OutOfMemoryError} on any thread.
     */
    static void probe() {
        if (probe.get() == null) {
            probe = new SoftReference<>(new byte[PROBE_CHUNKS][PROBE_CHUNK_BYTES]);
        }
    }
}
