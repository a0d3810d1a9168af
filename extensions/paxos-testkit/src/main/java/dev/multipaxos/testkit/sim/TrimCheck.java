package dev.multipaxos.testkit.sim;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.DurableStorage.GroupTrim;
import dev.multipaxos.spi.DurableStorage.RecordVisitor;
import dev.multipaxos.spi.ForwardingStorage;
import dev.multipaxos.spi.StorageException;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;

/**
 * Wraps the storage of a node or host, and checks after each trim that a restart would still learn every group's
 * promise, from a record or from the report of a loss. Without this check, only a crash just after the trim would
 * reveal a forgotten promise.
 */
final class TrimCheck extends ForwardingStorage {

    private final SimulatedDisk disk;
    private final Consumer<AssertionError> found;
    private final StoredPromises promised = new StoredPromises(); // All that this run has replayed or appended.

    TrimCheck(DurableStorage storage, SimulatedDisk disk, Consumer<AssertionError> found) {
        super(storage);
        this.disk = disk;
        this.found = found;
    }

    @Override
    public void replay(RecordVisitor visitor) throws StorageException {
        super.replay(new ObservingVisitor(visitor) {
            @Override
            public void record(int group, int kind, long slotFrom, long slotTo, Bytes body) throws IOException {
                promised.add(group, kind, body);
                visitor.record(group, kind, slotFrom, slotTo, body);
            }

            @Override
            public void damaged(int group, long slotFrom, long slotTo, long promisedRound, int promisedNode)
                    throws IOException {
                promised.addLost(group, promisedRound, promisedNode);
                visitor.damaged(group, slotFrom, slotTo, promisedRound, promisedNode);
            }
        });
    }

    @Override
    public void append(
            int group,
            int kind,
            long slotFrom,
            long slotTo,
            long promisedRound,
            int promisedNode,
            Bytes head,
            Bytes body)
            throws StorageException {
        super.append(group, kind, slotFrom, slotTo, promisedRound, promisedNode, head, body);
        if (promised.of(group).isBelow(StoredPromises.ballot(promisedRound, promisedNode))) {
            promised.add(group, kind, SimulatedTransport.frame(head, body));
        }
    }

    @Override
    public void trim(int group, long upTo, long restatedFrom, long keepBytes) throws StorageException {
        super.trim(group, upTo, restatedFrom, keepBytes);
        check();
    }

    @Override
    public void trimGroups(List<GroupTrim> trims, long keepBytes) throws StorageException {
        super.trimGroups(trims, keepBytes);
        check();
    }

    private void check() {
        promised.groups().removeIf(group -> trimmedUpTo(group) == GroupTrim.GONE);
        StoredPromises kept;
        try {
            kept = StoredPromises.on(disk);
        } catch (StorageException e) {
            if (!disk.isDamaged()) { // A member that cannot start breaks no promise.
                found.accept(new AssertionError("trimming: the journal cannot be replayed after a trim: " + e, e));
            }
            return;
        }
        for (int group : promised.groups()) {
            Ballot ballot = promised.of(group);
            if (kept.of(group).isBelow(ballot)) {
                found.accept(new AssertionError("trimming: after a trim, " + disk.describe("") + " has neither the"
                        + " promise " + ballot + " of group " + group + " nor the evidence of its loss"));
            }
        }
    }
}
