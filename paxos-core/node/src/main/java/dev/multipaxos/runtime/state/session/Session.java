package dev.multipaxos.runtime.state.session;

import dev.multipaxos.bytes.Bytes;
import org.jspecify.annotations.Nullable;

/**
 * One client's entry in {@link Sessions}. The entry holds the floor, which is the lowest sequence number whose result
 * is still kept. It also holds the results at or above the floor, in an array that is indexed by sequence number modulo
 * the array's capacity.
 */
final class Session {
    private static final int CAPACITY_MIN = 16;

    final long id;
    long lastUseMillis;
    long place;

    /**
     * The number of times that a leader has renewed the session after an outage, counted since the client last used the
     * session. The count is not replicated. It affects only the proposals that this member makes as a leader.
     */
    int graces;

    /**
     * How long the client was inactive before the renewals that are counted in {@link #graces}. Only time in which the
     * cluster was available is included. Not replicated.
     */
    long silentMillis;

    /** The neighbors of this session in {@link SessionsByUse}. */
    @Nullable
    Session older;

    @Nullable
    Session newer;

    long floor = 1;

    /** The total size of the results, counting an additional {@link Sessions#RESULT_OVERHEAD_BYTES} for each result. */
    long bytes;

    @Nullable
    Bytes[] results = new @Nullable Bytes[CAPACITY_MIN];

    Session(long id, long nowMillis) {
        this.id = id;
        this.lastUseMillis = nowMillis;
    }

    void noteTo(SessionEntries entries) {
        entries.session(id, lastUseMillis, floor, place);
    }

    void noteResultsGone(long below, SessionEntries entries) {
        noteGone(placesBelow(below), entries);
    }

    /** {@return how many places in the array an acknowledgement frees; 0 if it does not raise the floor} */
    private int placesBelow(long acknowledged) {
        return (int)
                // compared as long, because the acknowledged number may be far below the floor
                Math.max(0, Math.min(acknowledged - floor, results.length));
    }

    private void noteGone(int places, SessionEntries entries) {
        for (int place = 0; place < places; place++) {
            if (results[index(floor + place)] != null) {
                entries.removeResult(id, floor + place);
            }
        }
    }

    /** Records the removal of the session and all its results. */
    void noteGone(SessionEntries entries) {
        entries.sessionGone(id);
        noteGone(results.length, entries);
    }

    /** Discards the acknowledged results. If no result remains, the array shrinks to its minimum size. */
    void raiseFloor(long acknowledgedBelow) {
        for (int place = 0; place < placesBelow(acknowledgedBelow); place++) {
            long sequence = floor + place;
            Bytes result = results[index(sequence)];
            if (result != null) {
                bytes -= result.length() + Sessions.RESULT_OVERHEAD_BYTES;
                results[index(sequence)] = null;
            }
        }
        floor = Math.max(floor, acknowledgedBelow);
        if (bytes == 0 && results.length > CAPACITY_MIN) {
            results = new @Nullable Bytes[CAPACITY_MIN];
        }
    }

    @Nullable
    Bytes result(long sequence) {
        return sequence - floor < results.length ? results[index(sequence)] : null;
    }

    void put(long sequence, Bytes result) {
        if (sequence - floor >= results.length) {
            grow(sequence - floor + 1);
        }
        results[index(sequence)] = own(result);
        bytes += result.length() + Sessions.RESULT_OVERHEAD_BYTES;
    }

    /**
     * Copies a result if it is a slice of a larger array, such as the array that holds the command. Otherwise a few
     * bytes would keep the whole array in memory.
     */
    private static Bytes own(Bytes result) {
        return result.length() == result.array().length ? result : Bytes.wrap(result.toArray());
    }

    private void grow(long needed) {
        int capacity = results.length;
        while (capacity < needed) {
            capacity *= 2;
        }
        @Nullable Bytes[] grown = new @Nullable Bytes[capacity];
        for (int place = 0; place < results.length; place++) {
            long sequence = floor + place;
            grown[(int) (sequence & (capacity - 1))] = results[index(sequence)];
        }
        results = grown;
    }

    private int index(long sequence) {
        return (int) (sequence & (results.length - 1));
    }
}
