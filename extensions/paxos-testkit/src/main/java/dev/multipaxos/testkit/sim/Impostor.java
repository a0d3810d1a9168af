package dev.multipaxos.testkit.sim;

import dev.multipaxos.PaxosException.StorageRefused.Reason;

/**
 * An impostor: a process that uses a node's id but does not have that node's current data directory. The peers must
 * refuse the impostor. The impostor must then stop, and it must never vote.
 */
enum Impostor {
    /** The node itself, whose disk was wiped. */
    WIPED(Reason.LOST_MEMORY, Situation.WIPED_NODE_REFUSED),
    /** The node itself, on an older copy of its disk. */
    OLD_COPY(Reason.OLD_COPY, Situation.OLD_COPY_REFUSED),
    /** A second process that runs alongside the node and has an empty directory. */
    EMPTY_TWIN(Reason.LOST_MEMORY, Situation.TWIN_REFUSED),
    /** A second process that runs alongside the node and uses an older copy of the node's disk. */
    COPIED_TWIN(Reason.OLD_COPY, Situation.TWIN_REFUSED);

    private final Reason reason;
    private final Situation refused;

    Impostor(Reason reason, Situation refused) {
        this.reason = reason;
        this.refused = refused;
    }

    /** {@return the reason that the impostor must report when it stops} */
    Reason reason() {
        return reason;
    }

    /** {@return the situation that is reached when the impostor stops} */
    Situation refused() {
        return refused;
    }

    /**
     * {@return whether the impostor started on an empty disk rather than on an older copy; such an impostor has a
     * different storage id and must never vote}
     */
    boolean isEmpty() {
        return reason == Reason.LOST_MEMORY;
    }

    boolean isTwin() {
        return refused == Situation.TWIN_REFUSED;
    }
}
