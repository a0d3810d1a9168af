package dev.multipaxos.testkit.sim;

import dev.multipaxos.PaxosException.StorageRefused.Reason;

/**
 * An impostor: a process that uses a node's id without that node's current storage. It must be refused, must stop, and
 * must never vote.
 */
enum Impostor {
    /** The node itself, whose disk was wiped. */
    WIPED(Reason.LOST_MEMORY, Situation.WIPED_NODE_REFUSED),
    /** The node itself, on an older copy of its disk. */
    OLD_COPY(Reason.OLD_COPY, Situation.OLD_COPY_REFUSED),
    /** A second process beside the node, with an empty directory. */
    EMPTY_TWIN(Reason.LOST_MEMORY, Situation.TWIN_REFUSED),
    /** A second process beside the node, on an older copy of its disk. */
    COPIED_TWIN(Reason.OLD_COPY, Situation.TWIN_REFUSED);

    private final Reason reason;
    private final Situation refused;

    Impostor(Reason reason, Situation refused) {
        this.reason = reason;
        this.refused = refused;
    }

    /** {@return the reason with which it must stop} */
    Reason reason() {
        return reason;
    }

    /** {@return the situation that is reached when it stops} */
    Situation refused() {
        return refused;
    }

    /** {@return whether it has a different storage, which may never vote, instead of an older copy} */
    boolean isEmpty() {
        return reason == Reason.LOST_MEMORY;
    }

    boolean isTwin() {
        return refused == Situation.TWIN_REFUSED;
    }
}
