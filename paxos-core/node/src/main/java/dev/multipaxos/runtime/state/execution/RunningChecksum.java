package dev.multipaxos.runtime.state.execution;

import static dev.multipaxos.runtime.state.execution.DigestAccumulator.mix;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.ResponseChecksum;
import dev.multipaxos.wire.WireException;
import org.jspecify.annotations.Nullable;

/**
 * Sums up the responses that this member computes, so that a later replay can be checked against them (decision 118). A
 * new series begins at each start, after each restored snapshot, and after a slot with a response that has no hash.
 * Owned by the thread that executes the log; any thread may call {@link #latest}.
 */
public final class RunningChecksum {
    private int format; // 0 if this member keeps no checksum
    private int run;
    private int build;
    private long from = 1;
    private long hash; // of the finished slots of this series
    private long slotHash;
    private boolean slotHasResponses;
    private boolean slotHasUnknown;
    private @Nullable ResponseChecksum restored;
    private volatile @Nullable ResponseChecksum latest;

    /** Enables the checksum before the first slot or snapshot. {@link ResponseChecksum} describes the parameters. */
    public void enable(int format, int run, int build) {
        this.format = format;
        this.run = run;
        this.build = build;
    }

    public boolean isEnabled() {
        return format != 0;
    }

    /** Adds the next response of the current slot. */
    void add(long responseHash) {
        slotHash = mix(slotHash + responseHash);
        slotHasResponses = true;
        slotHasUnknown |= responseHash == ResponseHasher.UNKNOWN;
    }

    /** Completes a slot. A slot in which {@code apply} throws is therefore never covered. */
    void endSlot(long slot) {
        if (slotHasUnknown) {
            beginAfter(slot);
        } else if (slotHasResponses && isEnabled()) {
            hash += mix(slotHash + slot);
            latest = at(slot);
        }
        slotHash = 0;
        slotHasResponses = false;
        slotHasUnknown = false;
    }

    private void beginAfter(long slot) {
        from = slot + 1;
        hash = 0;
    }

    /** {@return the checksum of the current series} The argument must be the last executed slot. */
    public ResponseChecksum at(long slot) {
        return new ResponseChecksum(format, run, build, from, slot, hash);
    }

    /** {@return the checksum up to the last slot with a response; null if there was none since the start} */
    public @Nullable ResponseChecksum latest() {
        return latest;
    }

    /** {@return the metadata for a snapshot of the last executed slot, with the checksum} */
    Bytes appendTo(Bytes metadata, long slot) {
        return isEnabled() ? at(slot).appendTo(metadata) : metadata;
    }

    /** Handles a restored snapshot. Its checksum is not continued, because it may be another member's. */
    void restore(long slot, Bytes metadata) throws WireException {
        restored = ResponseChecksum.inMetadata(metadata);
        beginAfter(slot);
    }

    /** {@return the checksum in the last restored snapshot; null if there is none} */
    public @Nullable ResponseChecksum restored() {
        return restored;
    }
}
