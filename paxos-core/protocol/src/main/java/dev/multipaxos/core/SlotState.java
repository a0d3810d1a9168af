package dev.multipaxos.core;

/** The state of a slot on one replica. */
public enum SlotState {
    /** The replica holds no value. */
    EMPTY,
    /** The replica has voted for a value. */
    ACCEPTED,
    /** The replica knows the chosen value. */
    CHOSEN,
    /** The slot is chosen, every member has executed it and stored it durably, and it has been evicted from memory. */
    CLEARED
}
