package dev.multipaxos.runtime.calls;

/**
 * The read index of a leader that is alone: it is the only member, and no other node is connected to it. Such a leader
 * keeps its first read index, because only its own apply thread can reveal a later command. Owned by the event loop,
 * except for {@link #isReachedBy}.
 */
final class LoneReadIndex {
    private static final long NONE = Long.MAX_VALUE;

    private volatile long slot = NONE;
    private long firstToken = NONE; // of the requests that were made since the leader has been alone

    /** Called in each turn, before the turn's messages are sent. */
    void setAlone(boolean isAlone, long nextToken) {
        if (isAlone) {
            firstToken = Math.min(firstToken, nextToken);
        } else if (firstToken != NONE) {
            firstToken = NONE;
            slot = NONE;
        }
    }

    void onConfirmed(long token, long index) {
        if (token >= firstToken && slot == NONE) {
            slot = index;
        }
    }

    /** {@return whether the leader is alone, and a state after that slot has every command that anyone has seen} */
    boolean isReachedBy(long executed) {
        return executed >= slot;
    }
}
