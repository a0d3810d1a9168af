package dev.multipaxos.runtime.cluster.startup;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Record;
import dev.multipaxos.core.Replay;
import dev.multipaxos.runtime.replication.journal.JournalGrowth;
import dev.multipaxos.runtime.replication.journal.JournalMetadata;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.util.SettlingVisitor;
import dev.multipaxos.util.SkippingVisitor;
import dev.multipaxos.wire.ResponseChecksum;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.stored.PeerStorageRecord;
import dev.multipaxos.wire.stored.RecordCodec;
import dev.multipaxos.wire.stored.RestartPoint;
import dev.multipaxos.wire.stored.RuntimeRecord;
import org.jspecify.annotations.Nullable;

/**
 * Reads the journal at startup. Protocol records are passed to the protocol core. All other records are collected in
 * this class.
 */
final class JournalAtStart implements SkippingVisitor, SettlingVisitor {

    private final long beginSlot;
    private final boolean needsAll;
    private final Replay replay;
    private final @Nullable StorageException refusal;
    private final boolean restored;
    private final StoreCheck store;
    private final ReplayCheck responses;
    private final JournalMetadata journalMetadata = new JournalMetadata();
    private final JournalGrowth growth = new JournalGrowth();
    private long damagedUpTo = -1;
    private @Nullable RestartPoint restartPoint;
    // Whether the journal shows that this node has voted, or has lost records that might be votes. A node is allowed to
    // vote only after its storage id is confirmed. The id is confirmed when enough of the other initial members have
    // recorded it. A vote therefore counts as a confirmation. That also covers the journals of earlier versions, which
    // voted without a confirmation.
    private boolean voted;

    /**
     * Creates the visitor.
     *
     * @param beginSlot the last slot whose effects the state machine holds
     * @param mayFallBack whether the node may yet have to rebuild its state from the slots up to {@code beginSlot}
     * @param replay receives the protocol records
     * @param refusal thrown at the first protocol record; null if the storage belongs to this cluster
     * @param restored whether the journal begins with another cluster's chosen values, which do not count as votes of
     *     this node
     * @param store compares the records with the state machine's own store
     * @param responses receives the checksums of responses
     */
    JournalAtStart(
            long beginSlot,
            boolean mayFallBack,
            Replay replay,
            @Nullable StorageException refusal,
            boolean restored,
            StoreCheck store,
            ReplayCheck responses) {
        this.responses = responses;
        this.store = store;
        this.beginSlot = beginSlot;
        this.needsAll = mayFallBack || refusal != null || store.needsWholeJournal();
        this.replay = replay;
        this.refusal = refusal;
        this.restored = restored;
    }

    @Override
    public long coveredUpTo(int group) {
        return needsAll ? NEEDS_ALL : beginSlot;
    }

    /**
     * If the state machine lacks an installed snapshot, the replay needs the original record of that snapshot. Only
     * that record explains why the following records mark slots as chosen for which the journal has no values.
     */
    @Override
    public boolean allowsSkipping(int group, int kind, Bytes body) throws WireException {
        return RecordCodec.isRuntimes(kind)
                || !(RecordCodec.decode(kind, body) instanceof Record.Installed snapshot)
                || snapshot.slot() <= beginSlot;
    }

    @Override
    public Slots settled(int group) {
        return journalMetadata.settled();
    }

    @Override
    public void at(long position) {
        growth.at(position);
    }

    @Override
    public void damaged(int group, long slotFrom, long slotTo, long promisedRound, int promisedNode) {
        Ballot promised = promisedRound == 0 ? Ballot.ZERO : new Ballot(promisedRound, promisedNode);
        store.damaged();
        restartPoint = null; // a later restart point may be among the lost records
        damagedUpTo = Math.max(damagedUpTo, slotTo);
        voted |= slotTo > 0; // the record that confirms the storage id may be among the lost records
        journalMetadata.note(new Record.Promised(promised));
        replay.damaged(slotFrom, slotTo, promised);
    }

    @Override
    public void record(int group, int kind, long slotFrom, long slotTo, Bytes body)
            throws WireException, StorageException {
        // A state machine with a store starts at the end of the journal, however long ago the last trim was.
        growth.add(body.length(), slotTo > (store.hasStore() ? store.trimmedUpTo() : beginSlot));
        if (RecordCodec.isRuntimes(kind)) {
            RuntimeRecord record = RecordCodec.decodeRuntimes(kind, body);
            journalMetadata.note(record);
            if (record instanceof PeerStorageRecord peer) {
                restartPoint = peer.ownRestartPoint();
            }
        } else {
            if (refusal != null) {
                throw refusal; // thrown before any command is executed
            }
            Record record = RecordCodec.decode(kind, body);
            store.check(record);
            voted |= !(record instanceof Record.Installed) && !(restored && isChoice(record));
            journalMetadata.note(record);
            replay.record(record);
            ResponseChecksum checksum = RecordCodec.responses(kind, body);
            if (checksum != null) {
                journalMetadata.note(checksum);
                responses.onStored(checksum);
            }
        }
    }

    private static boolean isChoice(Record record) {
        return record instanceof Record.Chosen || record instanceof Record.ChosenUpTo;
    }

    /** {@return the journal state that belongs to no slot} */
    JournalMetadata journalMetadata() {
        return journalMetadata;
    }

    /**
     * {@return the last {@link RestartPoint}; null if there is none, or if the journal shows a later contact with a
     * peer}
     */
    @Nullable
    RestartPoint restartPoint() {
        return restartPoint;
    }

    /** {@return how far the journal has grown since the last snapshot, or since a store last allowed a trim} */
    long bytes() {
        return growth.bytes();
    }

    /**
     * {@return the last slot with lost records; 0 if the lost records belong to no slot, negative if no record was
     * lost}
     */
    long damagedUpTo() {
        return damagedUpTo;
    }

    /**
     * {@return whether this data directory must be treated as having voted} That is the case if the journal contains a
     * vote, or has lost records that may have been votes. It is also the case if the journal shows that the storage id
     * is confirmed, because the node was then allowed to vote. Finally, it is the case if the directory holds history
     * from a restore or an installed snapshot.
     */
    boolean hasVoted() {
        return restored
                || voted
                || damagedUpTo >= 0
                || journalMetadata.isConfirmed()
                || journalMetadata.installed() > 0;
    }

    /** {@return whether the node may vote without waiting for the other initial members to confirm its storage id} */
    boolean isConfirmed() {
        return voted || journalMetadata.isConfirmed();
    }
}
