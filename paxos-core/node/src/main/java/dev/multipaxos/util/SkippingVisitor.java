package dev.multipaxos.util;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.DurableStorage;
import java.io.IOException;

/**
 * A visitor that does not need the beginning of the journal. {@link DurableStorage#replay} may omit the records that it
 * would have deleted if each group had been trimmed up to {@link #coveredUpTo}. The omitted records stay in the journal
 * and can still be read. A storage that ignores this interface replays all records, which is always correct.
 */
public interface SkippingVisitor extends DurableStorage.RecordVisitor {

    /** The result of {@link #coveredUpTo} if the visitor needs all records of a group. */
    long NEEDS_ALL = -1;

    /** {@return the last slot whose records the visitor does not need, or {@link #NEEDS_ALL}} */
    long coveredUpTo(int group);

    /**
     * Inspects a record that belongs to no slot. Before the storage omits any record, it shows the visitor the copies
     * that were appended for the last trim. The replay delivers these records again.
     *
     * @return false if the record shows that the visitor needs the whole journal
     * @throws IOException if the record cannot be decoded
     */
    boolean allowsSkipping(int group, int kind, Bytes body) throws IOException;

    /** Announces the journal position at which the next records begin. A storage need not call this. */
    default void at(long position) {}
}
