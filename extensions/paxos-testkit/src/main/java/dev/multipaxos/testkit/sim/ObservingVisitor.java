package dev.multipaxos.testkit.sim;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.DurableStorage.RecordVisitor;
import dev.multipaxos.util.SettlingVisitor;
import dev.multipaxos.util.SkippingVisitor;
import java.io.IOException;

/** Observes a replay for another visitor, and gives the storage that visitor's answers about skipping and losses. */
abstract class ObservingVisitor implements SkippingVisitor, SettlingVisitor {

    private final RecordVisitor observed;

    ObservingVisitor(RecordVisitor observed) {
        this.observed = observed;
    }

    @Override
    public long coveredUpTo(int group) {
        return observed instanceof SkippingVisitor skipping ? skipping.coveredUpTo(group) : NEEDS_ALL;
    }

    @Override
    public Slots settled(int group) {
        return observed instanceof SettlingVisitor settling ? settling.settled(group) : Slots.NONE;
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
