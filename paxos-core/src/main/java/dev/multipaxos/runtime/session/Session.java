package dev.multipaxos.runtime.session;

import dev.multipaxos.bytes.Bytes;
import org.jspecify.annotations.Nullable;

/**
 * One client's entry in {@link Sessions}. It holds a floor and the results at or above the floor, indexed by sequence
 * number modulo the capacity.
 */
final class Session {
    private static final int CAPACITY_MIN = 16;

    final long id;
    long lastUseMillis;
    long place;

    /**
     * How often a leader has renewed the session after an outage since its client last used it. Not replicated: it only
     * guides what this member proposes as a leader.
     */
    int graces;

    /** How long the client was inactive before those renewals while the cluster was available. Not replicated. */
    long silentMillis;

    /** The neighbors of this session in {@link SessionsByUse}. */
    @Nullable
    Session older;

    @Nullable
    Session newer;

    long floor = 1;

    /** The accounted size of the results, including {@link Sessions#ANSWER_OVERHEAD_BYTES} for each. */
    long bytes;

    @Nullable
    Bytes[] answers = new @Nullable Bytes[CAPACITY_MIN];

    Session(long id, long nowMillis) {
        this.id = id;
        this.lastUseMillis = nowMillis;
    }

    void noteTo(SessionEntries entries) {
        entries.session(id, lastUseMillis, floor, place);
    }

    void noteAnswersGone(long below, SessionEntries entries) {
        noteGone(placesBelow(below), entries);
    }

    /** {@return how many entries an acknowledgement frees; 0 if it is older than an earlier acknowledgement} */
    private int placesBelow(long acknowledged) {
        return (int)
                // compared as long, because it may be far below the floor
                Math.max(0, Math.min(acknowledged - floor, answers.length));
    }

    private void noteGone(int places, SessionEntries entries) {
        for (int place = 0; place < places; place++) {
            if (answers[index(floor + place)] != null) {
                entries.answerGone(id, floor + place);
            }
        }
    }

    /** Records the removal of the session and all its results. */
    void noteGone(SessionEntries entries) {
        entries.sessionGone(id);
        noteGone(answers.length, entries);
    }

    /** Discards the acknowledged results. If no result remains, the array shrinks to its minimum size. */
    void raiseFloor(long acknowledgedBelow) {
        for (int place = 0; place < placesBelow(acknowledgedBelow); place++) {
            long sequence = floor + place;
            Bytes answer = answers[index(sequence)];
            if (answer != null) {
                bytes -= answer.length() + Sessions.ANSWER_OVERHEAD_BYTES;
                answers[index(sequence)] = null;
            }
        }
        floor = Math.max(floor, acknowledgedBelow);
        if (bytes == 0 && answers.length > CAPACITY_MIN) {
            answers = new @Nullable Bytes[CAPACITY_MIN];
        }
    }

    @Nullable
    Bytes answer(long sequence) {
        return sequence - floor < answers.length ? answers[index(sequence)] : null;
    }

    void put(long sequence, Bytes answer) {
        if (sequence - floor >= answers.length) {
            grow(sequence - floor + 1);
        }
        answers[index(sequence)] = own(answer);
        bytes += answer.length() + Sessions.ANSWER_OVERHEAD_BYTES;
    }

    /** Copies a result that is a slice, so that a few bytes do not retain a large array such as the command's. */
    private static Bytes own(Bytes answer) {
        return answer.length() == answer.array().length ? answer : Bytes.wrap(answer.toArray());
    }

    private void grow(long needed) {
        int capacity = answers.length;
        while (capacity < needed) {
            capacity *= 2;
        }
        @Nullable Bytes[] grown = new @Nullable Bytes[capacity];
        for (int place = 0; place < answers.length; place++) {
            long sequence = floor + place;
            grown[(int) (sequence & (capacity - 1))] = answers[index(sequence)];
        }
        answers = grown;
    }

    private int index(long sequence) {
        return (int) (sequence & (answers.length - 1));
    }
}
