package dev.multipaxos.core;

/** The state of a slot on one replica. */
public enum SlotState {
    /** The replica holds no value. */
    EMPTY,
    /** The replica has voted for a value. */
    ACCEPTED,
    /** The replica knows the chosen value. */
    CHOSEN,
    /** The slot is chosen, executed and held by every member, and has been evicted from memory. */
    CLEARED
}
