package dev.multipaxos.runtime.startup;

/**
 * Keeps a member out of the protocol while checks that belong to its start are in progress. Owned by the event loop.
 */
public interface Participation {
    /** The participation of a member without such checks. */
    Participation FULL = new Participation() {};

    /** {@return whether the node must not respond to protocol messages yet, unless it is a member} */
    default boolean isPending() {
        return false;
    }

    /** {@return whether the node is the only member, and must not elect itself or serve reads yet} */
    default boolean holdsSoleMember() {
        return false;
    }
}
