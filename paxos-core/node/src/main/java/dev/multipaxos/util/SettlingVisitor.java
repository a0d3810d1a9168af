package dev.multipaxos.util;

import dev.multipaxos.spi.DurableStorage;

/**
 * A visitor that helps {@link DurableStorage#replay} to limit a loss whose slots are unknown. A storage that ignores
 * this interface reports more slots as lost, which is always safe.
 */
public interface SettlingVisitor extends DurableStorage.RecordVisitor {

    /** Consecutive slots. There are none if {@code last} is below {@code first}. */
    record Slots(long first, long last) {
        public static final Slots NONE = new Slots(1, 0);
    }

    /** {@return slots whose chosen value is in the records visited so far, so that no later record is needed} */
    Slots settled(int group);
}
