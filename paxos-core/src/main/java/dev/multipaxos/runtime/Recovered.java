package dev.multipaxos.runtime;

import dev.multipaxos.core.Durable;
import dev.multipaxos.core.SlotRanges;
import dev.multipaxos.runtime.journal.Standing;
import dev.multipaxos.runtime.peer.NodeIdentity;
import dev.multipaxos.runtime.snapshot.Past;

/**
 * The state that a node recovers from its storage ({@link StorageStart}).
 *
 * @param durable the acceptor's durable state; all slots up to its {@code executed} have been executed
 * @param lost the slots whose records the journal has lost
 * @param standing the journal state that belongs to no slot
 * @param past the initial state for snapshot management
 * @param confirmed whether this storage may vote without confirmation from the other initial members
 */
record Recovered(
        NodeIdentity identity, Durable durable, SlotRanges lost, Standing standing, Past past, boolean confirmed) {

    /**
     * {@return the slot up to which chosen values must not be read from the journal} An installed snapshot supersedes
     * them. If records are lost, the record of such a snapshot may be among them.
     */
    long silentUpTo() {
        return past.isDamaged() ? Math.max(standing.installed(), past.trimmedUpTo()) : standing.installed();
    }
}
