package dev.multipaxos.testkit.sim;

import static java.util.Objects.requireNonNull;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Record;
import dev.multipaxos.core.Value;
import dev.multipaxos.spi.DurableStorage.RecordVisitor;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.stored.RecordCodec;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;

/** The highest ballot that each group has promised, according to journal records and reports of lost records. */
final class StoredPromises {
    private static final int PROMISE = RecordCodec.kind(new Record.Promised(new Ballot(1, 1)));
    private static final int VOTE = RecordCodec.kind(new Record.Accepted(1, new Ballot(1, 1), Value.NO_OP));

    private final Map<Integer, Ballot> promised = new TreeMap<>();

    /**
     * Replays a copy of a disk. A vote in a trimmed slot does not count, because a storage may delete it at any time.
     */
    static StoredPromises on(SimulatedDisk disk) throws StorageException {
        StoredPromises found = new StoredPromises();
        try (FileStorage files = FileStorage.on(disk.copy(), Runnable::run, new SplittableRandom(0)::nextLong)
                .withSegmentBytes(FileStorage.SEGMENT_BYTES_MIN)) {
            files.open(files.node(), requireNonNull(files.foundingRecord()));
            files.replay(new RecordVisitor() {
                @Override
                public void record(int group, int kind, long slotFrom, long slotTo, Bytes body) {
                    if (slotTo == 0 || slotTo > files.trimmedUpTo(group)) {
                        found.add(group, kind, body);
                    }
                }

                @Override
                public void damaged(int group, long slotFrom, long slotTo, long promisedRound, int promisedNode) {
                    found.addLost(group, promisedRound, promisedNode);
                }
            });
        }
        return found;
    }

    static Ballot ballot(long round, int node) {
        return round == 0 ? Ballot.ZERO : new Ballot(round, node);
    }

    void add(int group, int kind, Bytes body) {
        try {
            Record record = kind == PROMISE || kind == VOTE ? RecordCodec.decode(kind, body) : null;
            if (record instanceof Record.Promised promise) {
                promised.merge(group, promise.ballot(), Ballot::max);
            } else if (record instanceof Record.Accepted vote) {
                promised.merge(group, vote.ballot(), Ballot::max);
            }
        } catch (WireException e) {
            throw new AssertionError("codec: a record of kind " + kind + " cannot be read: " + body, e);
        }
    }

    void addLost(int group, long promisedRound, int promisedNode) {
        promised.merge(group, ballot(promisedRound, promisedNode), Ballot::max);
    }

    /** {@return a view of the groups that have made a promise} */
    Set<Integer> groups() {
        return promised.keySet();
    }

    Ballot of(int group) {
        return promised.getOrDefault(group, Ballot.ZERO);
    }
}
