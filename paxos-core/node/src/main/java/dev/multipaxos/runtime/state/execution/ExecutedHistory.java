package dev.multipaxos.runtime.state.execution;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Value;
import dev.multipaxos.wire.HistoryDigest;
import dev.multipaxos.wire.WireException;
import java.util.zip.CRC32C;

/**
 * Maintains the {@link HistoryDigest} of all slots that have led to this replica's state. The digest is a sum with one
 * term for each batch of commands, so the sum for earlier slots can be {@linkplain #extend added later}. It depends
 * only on the log, and not on the application's code.
 *
 * <p>The thread that applies the log adds slots and restores the digest. Any thread may read or extend it.
 */
public final class ExecutedHistory {
    private final CRC32C crc = new CRC32C();
    private long from = 1;
    private long upTo;
    private long hash;

    /** Adds the next slot. */
    public void add(long slot, Value value) {
        long term = value instanceof Value.Batch batch ? term(slot, batch) : 0;
        synchronized (this) {
            upTo = slot;
            hash += term;
        }
    }

    private long term(long slot, Value.Batch batch) {
        Bytes commands = batch.commands();
        crc.reset();
        crc.update(commands.array(), commands.offset(), commands.length());
        return DigestAccumulator.mix(
                DigestAccumulator.mix(slot << Integer.SIZE ^ crc.getValue()) + batch.stampMillis());
    }

    /** Continues from the metadata that was stored with the state after a slot. */
    public synchronized void restore(long slot, Bytes metadata) throws WireException {
        HistoryDigest stored = HistoryDigest.decode(slot, metadata);
        from = stored.from();
        upTo = stored.upTo();
        hash = stored.hash();
    }

    public synchronized HistoryDigest digest() {
        return new HistoryDigest(from, upTo, hash);
    }

    /**
     * Extends the range to earlier slots, unless a snapshot has changed the range's start in the meantime.
     *
     * @param own an earlier result of {@link #digest}
     * @param longer another member's digest that begins before {@code own} and ends at the same slot
     */
    public synchronized void extend(HistoryDigest own, HistoryDigest longer) {
        if (from == own.from()) {
            from = longer.from();
            hash += longer.hash() - own.hash();
        }
    }
}
