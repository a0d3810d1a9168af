package dev.multipaxos.runtime.cluster.startup;

/**
 * Keeps a node out of the protocol until its startup checks, such as {@link SeedCheck}, have finished. Owned by the
 * event loop.
 */
public interface Participation {
    /** The instance for a node that has no such checks, and so takes part in the protocol immediately. */
    Participation FULL = new Participation() {};

    /**
     * {@return whether the checks are still running} Meanwhile, a node that is not a member does not respond to
     * protocol messages.
     */
    default boolean isPending() {
        return false;
    }

    /** {@return whether the node is the only member, and must not elect itself or serve reads yet} */
    default boolean holdsSoleMember() {
        return false;
    }
}
