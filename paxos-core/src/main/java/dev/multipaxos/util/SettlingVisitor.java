package dev.multipaxos.util;

import dev.multipaxos.core.SlotRanges;
import dev.multipaxos.spi.DurableStorage;

/**
 * A visitor that helps {@link DurableStorage#replay} to limit a loss whose slots are unknown. A storage that ignores
 * this interface reports more slots as lost, which is always safe.
 */
public interface SettlingVisitor extends DurableStorage.RecordVisitor {

    /** {@return the slots whose chosen value is in the records visited so far, so that no later record is needed} */
    SlotRanges settled(int group);
}
