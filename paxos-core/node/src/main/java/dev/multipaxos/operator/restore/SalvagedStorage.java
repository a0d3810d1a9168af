package dev.multipaxos.operator.restore;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.ForwardingStorage;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.util.SettlingVisitor;
import java.io.IOException;

/** The storage of a surviving node or host. It observes whether the journal has lost its end. Owned by one thread. */
final class SalvagedStorage extends ForwardingStorage {
    private boolean lacksEnd = true;

    SalvagedStorage(DurableStorage storage) {
        super(storage);
    }

    /** {@return whether the replay did not end with an intact record} Any group may then have lost later slots. */
    boolean lacksEnd() {
        return lacksEnd;
    }

    @Override
    public void replay(RecordVisitor visitor) throws StorageException {
        super.replay(new SettlingVisitor() {
            @Override
            public void record(int group, int kind, long slotFrom, long slotTo, Bytes body) throws IOException {
                lacksEnd = false;
                visitor.record(group, kind, slotFrom, slotTo, body);
            }

            @Override
            public void damaged(int group, long slotFrom, long slotTo, long promisedRound, int promisedNode)
                    throws IOException {
                lacksEnd = true;
                visitor.damaged(group, slotFrom, slotTo, promisedRound, promisedNode);
            }

            @Override
            public Slots settled(int group) {
                return visitor instanceof SettlingVisitor settling ? settling.settled(group) : Slots.NONE;
            }
        });
    }
}
