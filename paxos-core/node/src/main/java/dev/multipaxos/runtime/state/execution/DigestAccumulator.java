package dev.multipaxos.runtime.state.execution;

import dev.multipaxos.StateMachine;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.base.loop.NodeLog;
import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.wire.HistoryDigest;
import dev.multipaxos.wire.peer.ControlMessage.ReplicaDigest;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * Divides the log into intervals, and computes digests (hashes) of the state machine's results and state for each
 * interval. Members compare these digests to detect divergence ({@code docs/decisions/0043-copies-that-differ.md}). The
 * boundaries of the intervals follow from log time, and so are the same on every member.
 *
 * <p>Owned by the apply thread.
 */
public final class DigestAccumulator {
    private static final OneLineLog LOG = NodeLog.of(DigestAccumulator.class);

    /**
     * The application's digest may use at most 1 / {@code DIGEST_SHARE} of the apply thread's time, so that computing
     * digests does not keep a lagging member from making progress.
     */
    private static final int DIGEST_SHARE = 10;

    private final StateMachine<?, ?> machine;
    private final long millis;
    private final TimeSource time;
    private final Consumer<IntervalDigest> ended;

    private boolean isComplete; // this node has executed every slot of the current interval
    private long from;
    private long commands;
    private long resultsDigest;
    private boolean hasUnknown; // a result of the current interval has no hash

    private short[] marks = new short[1];
    private long[] slots = new long[1];
    private long[] sessions = new long[1];
    private long[] sequences = new long[1];
    private int marksMax = ReplicaDigest.MARKS_MAX;
    private int marked;
    private long between = 1; // the number of commands per mark (a sample of the running hash); a power of two

    private long digestedNanos; // when the state was digested last
    private long digestNanos; // the duration of the last state digest
    private boolean warned;

    /**
     * Creates the accumulator. The results of the interval that is already in progress are not compared.
     *
     * @param millis the length of an interval, in log time
     * @param time measures the duration of the application's digest
     * @param ended receives each completed interval
     */
    public DigestAccumulator(StateMachine<?, ?> machine, long millis, TimeSource time, Consumer<IntervalDigest> ended) {
        this.machine = machine;
        this.millis = millis;
        this.time = time;
        this.ended = ended;
        this.digestedNanos = time.nanoTime();
    }

    /** {@return whether a batch with this timestamp begins a new interval} */
    boolean endBefore(long logTimeMillis, long stampMillis) {
        return stampMillis > logTimeMillis && stampMillis / millis != logTimeMillis / millis;
    }

    /** Ends the current interval at the given position. The next slot begins a new interval. */
    void end(StateMachine.Context last, HistoryDigest history) {
        boolean hasResults =
                isComplete && commands > 0 && !(machine instanceof Stateless); // A witness has only a history.
        if (last.slot() > 0) {
            ended.accept(new IntervalDigest(
                    from,
                    last.slot(),
                    hasResults ? commands : 0,
                    hasResults ? resultsDigest : 0,
                    hasUnknown,
                    hasResults ? marks() : Bytes.EMPTY,
                    hasResults ? marked() : List.of(),
                    digest(last),
                    history));
        }
        isComplete = true;
        from = last.slot() + 1;
        commands = 0;
        resultsDigest = 0;
        hasUnknown = false;
        marked = 0;
        between = 1;
    }

    /** Records that slots were skipped because a snapshot was restored. */
    void skipped() {
        isComplete = false;
    }

    /** Adds the result of an executed command, given its hash from {@link ResponseHasher}. */
    void addResult(long slot, long session, long sequence, long hash) {
        resultsDigest = mix(resultsDigest + slot + hash);
        hasUnknown |= hash == ResponseHasher.UNKNOWN;
        commands++;
        if (commands % between == 0) {
            marks[marked] = (short) resultsDigest;
            slots[marked] = slot;
            sessions[marked] = session;
            sequences[marked] = sequence;
            if (++marked == marksMax) {
                thinOut();
            } else if (marked == marks.length) {
                grow();
            }
        }
    }

    private void grow() {
        marks = Arrays.copyOf(marks, 2 * marked);
        slots = Arrays.copyOf(slots, 2 * marked);
        sessions = Arrays.copyOf(sessions, 2 * marked);
        sequences = Arrays.copyOf(sequences, 2 * marked);
    }

    private void thinOut() {
        marked /= 2;
        for (int i = 0; i < marked; i++) {
            int kept = 2 * i + 1;
            marks[i] = marks[kept];
            slots[i] = slots[kept];
            sessions[i] = sessions[kept];
            sequences[i] = sequences[kept];
        }
        between *= 2;
    }

    /**
     * Lowers the maximum number of marks. A mark is a sample of the running hash, and is used to locate the first
     * result that differs between members. Call this method before the first command.
     *
     * @param most the maximum, which must be a power of two, at least 2, and equal on all members
     */
    public void keepMarks(int most) {
        marksMax = most;
    }

    /** Mixes the bits with the finalizer of SplitMix64. */
    static long mix(long bits) {
        long mixed = (bits ^ bits >>> 30) * 0xbf58476d1ce4e5b9L;
        mixed = (mixed ^ mixed >>> 27) * 0x94d049bb133111ebL;
        return mixed ^ mixed >>> 31;
    }

    private Bytes marks() {
        ByteBuffer bytes = ByteBuffer.allocate(marked * Short.BYTES);
        for (int i = 0; i < marked; i++) {
            bytes.putShort(marks[i]);
        }
        return Bytes.wrap(bytes.array());
    }

    private List<IntervalDigest.ExecutedCommand> marked() {
        return IntStream.range(0, marked)
                .mapToObj(i -> new IntervalDigest.ExecutedCommand(slots[i], sessions[i], sequences[i]))
                .toList();
    }

    /** If the application's digest method throws, one comparison is skipped and the node keeps running. */
    private OptionalLong digest(StateMachine.Context at) {
        long startNanos = time.nanoTime();
        if (startNanos - digestedNanos < (DIGEST_SHARE - 1) * digestNanos) {
            return OptionalLong.empty();
        }
        OptionalLong digest;
        try {
            digest = machine.digest(at);
        } catch (Throwable thrown) {
            digest = OptionalLong.empty();
            if (!warned) {
                warned = true;
                LOG.warn(
                        "`digest` of the state machine threw after slot {}; the node continues, but its"
                                + " state is not compared with the other members' state. This is logged once",
                        at.slot(),
                        thrown);
            }
        }
        Thread.interrupted();
        digestedNanos = time.nanoTime();
        digestNanos = digestedNanos - startNanos;
        return digest;
    }
}
