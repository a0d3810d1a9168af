package dev.multipaxos;

import java.util.ArrayList;
import java.util.List;

/**
 * The resource limits of a node. Every part of the node that can grow is bounded by these limits. Change a limit with
 * the {@code with} methods. {@link PaxosNode.Builder#start} validates all limits together.
 *
 * <p>{@code alpha}, {@code valueBytes} and {@code frameBytes} are part of the cluster's bootstrap configuration and
 * must be the same on every member. {@code alpha} never changes. To raise {@code valueBytes} or {@code frameBytes},
 * restart each member with the larger value. The larger value takes effect once all members have been restarted with
 * it.
 *
 * @param alpha the pipeline window: the maximum number of slots that are proposed but not yet chosen (committed). 1 to
 *     65,536, default 1,024. A larger window hides latency. A smaller window limits the number of slots that a new
 *     leader must recover during an election
 * @param ring the number of slots kept in memory. 2 × alpha to 1,048,576, default 2,048. Keeping more slots helps
 *     lagging members to catch up, but each slot's value occupies memory
 * @param batchBytes the size at which a batch is closed. 1 KiB to 16 MiB, default 64 KiB. Larger batches use fewer
 *     slots under load, but the first command in each batch waits longer. On distant links, the batches of a
 *     host's group may grow up to {@code valueBytes}
 * @param valueBytes the maximum size of an encoded command, in bytes. At most 64 MiB, default 1 MiB. The larger a
 *     command is, the longer it delays the commands that follow it
 * @param frameBytes the maximum size of a frame (one network message) that nodes and clients exchange, in bytes. 16 KiB
 *     to 128 MiB, default 4 MiB. A frame must be large enough for the largest command or batch, plus 4 KiB. Larger
 *     frames require more {@code memoryBytes}
 * @param pendingCalls the maximum number of pending requests on this node, including those of its clients. Default
 *     65,536. Further requests fail with {@link PaxosException.Overloaded}. A higher limit absorbs longer bursts, but
 *     the last requests of a burst then wait longer. If some callers fill the limit, those with few pending requests
 *     may exceed it by an eighth together. The same limit applies separately to the watches of clients, and to the
 *     application's observed locks and waiting reads of the change feed
 * @param memoryBytes the maximum total payload that a node holds, in bytes. At most three quarters of the heap, default
 *     256 MiB (see {@link #defaults}). This memory is divided among {@link #pendingBytes}, {@link #arrivingBytes},
 *     {@link #inFlightBytes}, {@link #retainedBytes} and the results that client sessions cache for retried commands.
 *     With a higher limit, the node absorbs longer bursts and serves lagging members from memory for longer. With a
 *     lower limit, the node rejects requests and drops frames sooner
 */
public record Limits(
        int alpha, int ring, int batchBytes, int valueBytes, int frameBytes, int pendingCalls, long memoryBytes) {

    /**
     * The maximum distance between a client session's newest command and its oldest pending command. A session numbers
     * its commands consecutively, and the distance is the difference between those numbers. The limit affects the
     * replicated state and must be the same on every member, so it is not configurable.
     */
    public static final int SESSION_WINDOW = 4_096;

    /**
     * The maximum number of sessions in a cluster. At this limit, opening another session evicts the session that has
     * been idle longest. The limit affects the replicated state and must be the same on every member, so it is not
     * configurable.
     */
    public static final int SESSIONS_MAX = 16_384;

    /**
     * The maximum total size of the results that are cached for all sessions, counting 64 bytes of overhead per result.
     * Commands wait while their results might not fit. If the size is still exceeded, the session whose cached results
     * take the most space is evicted, and its client gets {@link PaxosException.SessionExpired}; see {@code
     * docs/guide/calling.md}. The limit affects the replicated state and must be the same on every member, so it is not
     * configurable.
     */
    public static final long SESSION_ANSWERS_BYTES_MAX = 32L << 20;

    /**
     * The memory that is reserved for the cached results of sessions. A snapshot that is being written keeps the
     * results as they were at the snapshot's slot, so the results may be in memory twice.
     */
    private static final long RESULTS_SHARE_BYTES = 2 * SESSION_ANSWERS_BYTES_MAX;

    /**
     * After memory has been reserved for the cached results, the remaining memory is divided into this many equal
     * parts.
     */
    private static final int PARTS = 7;

    /** The space that a frame or a batch needs in addition to its largest command. */
    static final int FRAME_OVERHEAD_BYTES = 4_096;

    private static final long MEMORY_BYTES_DEFAULT = 256L << 20;

    /**
     * {@return the default limits} Only {@code memoryBytes} depends on the environment. Its default is 256 MiB, or half
     * of the heap if the heap is smaller than 512 MiB. The default is never less than 120 MiB, which is the minimum
     * that the default maximum frame size requires.
     */
    public static Limits defaults() {
        return new Limits(1_024, 2_048, 64 << 10, 1 << 20, 4 << 20, 65_536, MEMORY_BYTES_DEFAULT).inHeap(heapBytes());
    }

    private static long heapBytes() {
        return Runtime.getRuntime().maxMemory();
    }

    /** {@return a copy with the default memory limit for a heap of the given size} */
    Limits inHeap(long heapBytes) {
        return withMemoryBytes(Math.min(MEMORY_BYTES_DEFAULT, Math.max(heapBytes / 2, memoryBytesMin())));
    }

    /**
     * Returns the smallest valid memory limit. The incoming frames from one client may use only a fixed fraction of the
     * memory, and the largest frame must fit into that fraction; see {@link #problems}.
     */
    private long memoryBytesMin() {
        return RESULTS_SHARE_BYTES + 2L * PARTS * frameBytes;
    }

    /**
     * Sets the pipeline window. If {@code ring} is less than twice the new window, {@code ring} is raised to twice the
     * window.
     *
     * @param alpha the window, in slots
     */
    public Limits withAlpha(int alpha) {
        int fitting = (int) Math.min(Integer.MAX_VALUE, Math.max(ring, 2L * alpha));
        return new Limits(alpha, fitting, batchBytes, valueBytes, frameBytes, pendingCalls, memoryBytes);
    }

    /**
     * Sets the number of slots kept in memory.
     *
     * @param ring the size of the ring, in slots
     */
    public Limits withRing(int ring) {
        return new Limits(alpha, ring, batchBytes, valueBytes, frameBytes, pendingCalls, memoryBytes);
    }

    /**
     * Sets the size at which a batch is closed.
     *
     * @param batchBytes the size, in bytes
     */
    public Limits withBatchBytes(int batchBytes) {
        return new Limits(alpha, ring, batchBytes, valueBytes, frameBytes, pendingCalls, memoryBytes);
    }

    /**
     * Sets the maximum size of a command.
     *
     * @param valueBytes the size, in bytes
     */
    public Limits withValueBytes(int valueBytes) {
        return new Limits(alpha, ring, batchBytes, valueBytes, frameBytes, pendingCalls, memoryBytes);
    }

    /**
     * Sets the maximum size of a frame. If the memory limit still has its default value for this JVM's heap, that
     * default is recomputed for the new frame size.
     *
     * @param frameBytes the size, in bytes
     */
    public Limits withFrameBytes(int frameBytes) {
        return withFrameBytes(frameBytes, heapBytes());
    }

    Limits withFrameBytes(int frameBytes, long heapBytes) {
        Limits limits = new Limits(alpha, ring, batchBytes, valueBytes, frameBytes, pendingCalls, memoryBytes);
        return equals(inHeap(heapBytes)) ? limits.inHeap(heapBytes) : limits;
    }

    /**
     * Sets the maximum number of pending requests.
     *
     * @param pendingCalls the number of requests
     */
    public Limits withPendingCalls(int pendingCalls) {
        return new Limits(alpha, ring, batchBytes, valueBytes, frameBytes, pendingCalls, memoryBytes);
    }

    /**
     * Sets the maximum total payload that a node holds.
     *
     * @param memoryBytes the limit, in bytes
     */
    public Limits withMemoryBytes(long memoryBytes) {
        return new Limits(alpha, ring, batchBytes, valueBytes, frameBytes, pendingCalls, memoryBytes);
    }

    /** {@return the maximum total size of the pending commands and queries on this node, in bytes} */
    public long pendingBytes() {
        return parts(2);
    }

    /** {@return the maximum bytes of incoming frames and outgoing responses that are queued for the event loop} */
    public long arrivingBytes() {
        return parts(2);
    }

    /** {@return the maximum total size of the values that a leader has proposed and that are not yet chosen} */
    public long inFlightBytes() {
        return parts(1);
    }

    /**
     * {@return the maximum total size of the chosen and applied slots that stay in memory for lagging members} Older
     * slots are read from the journal.
     */
    public long retainedBytes() {
        return parts(2);
    }

    private long parts(int count) {
        return Math.max(0, memoryBytes - RESULTS_SHARE_BYTES) / PARTS * count;
    }

    /**
     * Validates the limits. This includes checking that the memory limit fits into the heap of this process.
     *
     * @return one sentence per problem, or an empty list if the limits are valid
     */
    public List<String> problems() {
        return problems(heapBytes());
    }

    List<String> problems(long heapBytes) {
        List<String> problems = new ArrayList<>();
        range(problems, "alpha", alpha, 1, 1 << 16);
        range(problems, "ring", ring, 2, 1 << 20);
        range(problems, "batchBytes", batchBytes, 1_024, 16 << 20);
        range(problems, "valueBytes", valueBytes, 1, 64 << 20);
        range(problems, "frameBytes", frameBytes, 16 << 10, 128 << 20);
        range(problems, "pendingCalls", pendingCalls, 1, 1 << 24);
        range(problems, "memoryBytes", memoryBytes, RESULTS_SHARE_BYTES + PARTS, 1L << 40);
        if (ring < 2L * alpha) {
            problems.add("ring " + ring + " must be at least 2 × alpha (" + 2L * alpha + ")");
        }
        if (valueBytes + (long) FRAME_OVERHEAD_BYTES > frameBytes) {
            problems.add("frameBytes " + frameBytes + " must hold the largest value, " + valueBytes + " bytes, plus "
                    + FRAME_OVERHEAD_BYTES
                    + " bytes of overhead: an entry too large for a frame would block every election");
        }
        if (batchBytes + (long) FRAME_OVERHEAD_BYTES > frameBytes) {
            problems.add("frameBytes " + frameBytes + " must hold a batch of " + batchBytes + " bytes plus "
                    + FRAME_OVERHEAD_BYTES + " bytes of overhead");
        }
        long slotBytes = Math.max(valueBytes, batchBytes) + (long) FRAME_OVERHEAD_BYTES;
        fits(problems, pendingBytes(), "pending commands", "the largest value", valueBytes);
        fits(problems, inFlightBytes(), "slots in flight", "the largest slot", slotBytes);
        fits(problems, arrivingBytes() / 4, "incoming frames from a client", "the largest frame", frameBytes);
        long most = Math.max(heapBytes / 4 * 3, memoryBytesMin());
        if (memoryBytes > most) {
            problems.add("memoryBytes " + memoryBytes + " does not fit into the heap of " + heapBytes
                    + " bytes: set at most " + most + ", or start Java with a larger heap (-Xmx)");
        }
        return problems;
    }

    private void fits(List<String> problems, long share, String holder, String largest, long bytes) {
        if (bytes > share) {
            problems.add("memoryBytes " + memoryBytes + " leaves " + share + " bytes for " + holder + ", but " + largest
                    + " needs " + bytes);
        }
    }

    private static void range(List<String> problems, String name, long value, long min, long max) {
        if (value < min || value > max) {
            problems.add(name + " " + value + " must be between " + min + " and " + max);
        }
    }
}
