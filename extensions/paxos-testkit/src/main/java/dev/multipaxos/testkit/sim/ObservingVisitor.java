package dev.multipaxos.testkit.sim;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.DurableStorage.RecordVisitor;
import dev.multipaxos.util.SkippingVisitor;
import java.io.IOException;

/** Observes a replay for another visitor, and lets the storage skip the records that this visitor does not need. */
abstract class ObservingVisitor implements SkippingVisitor {

    private final RecordVisitor observed;

    ObservingVisitor(RecordVisitor observed) {
        this.observed = observed;
    }

    @Override
    public long coveredUpTo(int group) {
        return observed instanceof SkippingVisitor skipping ? skipping.coveredUpTo(group) : NEEDS_ALL;
    }

    @Override
    public void at(long position) {
        if (observed instanceof SkippingVisitor skipping) {
            skipping.at(position);
        }
    }

    @Override
    public boolean allowsSkipping(int group, int kind, Bytes body) throws IOException {
        return observed instanceof SkippingVisitor skipping && skipping.allowsSkipping(group, kind, body);
    }
}
