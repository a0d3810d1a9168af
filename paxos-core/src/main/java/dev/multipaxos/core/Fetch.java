package dev.multipaxos.core;

/**
 * Tracks the fetch of one range of slots from other members: where it starts, which member was asked, and when to
 * retry.
 */
final class Fetch {

    /**
     * The complete state as an immutable value.
     *
     * @param asked the seat of the last request, or -1 before the first
     * @param askedFrom the first slot of the last request, or 0 if no slot is missing
     * @param patience the request timeout, in ticks
     * @param countdown the ticks until the next request
     * @param questions the number of requests for that first slot
     */
    record State(int asked, long askedFrom, int patience, int countdown, int questions) {}

    /**
     * After this number of requests, a member that is known to have the slot has been asked, and possibly a second
     * member.
     */
    private static final int QUESTIONS_IN_VAIN = 2;

    private final int patienceMin;
    private final int patienceMax;
    private int patience;
    private int asked = -1;
    private long askedFrom;
    private int countdown;
    private int questions;

    Fetch(int patienceMin, int patienceMax) {
        this.patienceMin = patienceMin;
        this.patienceMax = patienceMax;
        this.patience = patienceMin;
        this.countdown = patienceMin;
    }

    int asked() {
        return asked;
    }

    long askedFrom() {
        return askedFrom;
    }

    /** Returns whether the last request was served and no other has been sent since. */
    boolean isAnswered(long prefix) {
        return asked >= 0 && askedFrom != 0 && askedFrom <= prefix;
    }

    /** Returns whether the members that were asked for the first missing slot appear not to have it. */
    boolean isInVain() {
        return questions >= QUESTIONS_IN_VAIN;
    }

    /** Resets the fetch when no slot is missing. */
    void rest() {
        askedFrom = 0;
        questions = 0;
        patience = patienceMin;
        countdown = patience;
    }

    /** Advances by one tick, given the first missing slot, and returns whether it is time to request that slot. */
    boolean isDue(long next) {
        if (askedFrom != next) { // The fetch made progress, or this node has just started to lag.
            askedFrom = next;
            questions = 0;
            countdown = patience;
        }
        if (--countdown <= 0) {
            countdown = patience;
            return true;
        }
        return false;
    }

    /** Records a request to a member for the range that starts at this slot. */
    void ask(int seat, long next) {
        asked = seat;
        questions = Math.min(askedFrom == next ? questions + 1 : 1, QUESTIONS_IN_VAIN);
        askedFrom = next;
        countdown = patience;
    }

    /** Records that another part of the response, which starts at this slot, is in flight. */
    void goOn(long next) {
        askedFrom = next;
        questions = 1;
        countdown = patience;
    }

    /**
     * Doubles the timeout after a duplicate response, which shows that the request was retried before a round trip had
     * passed.
     */
    void onRepeated() {
        patience = Math.min(2 * patience, patienceMax);
    }

    State state() {
        return new State(asked, askedFrom, patience, countdown, questions);
    }

    void restore(State state) {
        asked = state.asked();
        askedFrom = state.askedFrom();
        patience = state.patience();
        countdown = state.countdown();
        questions = state.questions();
    }
}
