package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.Checks.check;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.stored.PeerStorageRecord;
import dev.multipaxos.wire.stored.RecordCodec;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Tracks what one node's disk should contain, across all restarts of the node. This class holds the appended records,
 * the number of those records that were synced, and the state that the records imply.
 */
final class DurableFacts {

    private final int node;
    private final List<JournalMatch.Appended> appended = new ArrayList<>(); // oldest first
    private int durable; // the number of those records that were synced
    private int first; // The index of the first record found at the last start. Earlier records were obsolete.
    private long position;
    private final TreeMap<Long, Integer> durableAt =
            new TreeMap<>(); // The number of durable records, by journal position.
    private int lost; // the number of appended records that the last start did not find
    private int keptUnsynced; // the number of unsynced records that the last start found
    private boolean corruptionReported; // whether the last start reported corruption
    private int bootCount; // the number of starts that read the disk

    private Ballot promised = Ballot.ZERO;
    private long chosenUpTo;
    private final SnapshotFacts snapshots;
    private long installed; // the highest snapshot slot that the journal records as installed
    private long trimmedUpTo; // the durable trim point
    private long trimsUpTo; // the requested trim point, which may be higher than the durable trim point
    private long skipsUpTo; // the last slot that the current replay may skip
    private long skippedUpTo; // the last slot that the last replay was allowed to skip
    private boolean hasSkipped; // whether the last start skipped slots that were not trimmed
    // Before this index, the records that belong to no slot are obsolete, because newer copies have been appended.
    private int restated;
    private final Map<Integer, PeerStorageRecord> pinned =
            // For each peer: the journal's record of that peer's highest boot count.
            new TreeMap<>();
    // by slot: whether the journal has held a value for the slot since the node last started
    private final BitSet valued = new BitSet();
    private final List<Ballot> votes = new ArrayList<>(); // the ballot of the last vote in each slot, from slot 1

    DurableFacts(int node) {
        this.node = node;
        this.snapshots = new SnapshotFacts(node);
    }

    int node() {
        return node;
    }

    Ballot promised() {
        return promised;
    }

    long chosenUpTo() {
        return chosenUpTo;
    }

    long lastVoted() {
        return votes.size();
    }

    /** {@return the ballot of the last vote for a slot, or zero} */
    Ballot vote(long slot) {
        return votes.get((int) slot - 1);
    }

    int lost() {
        return lost;
    }

    int keptUnsynced() {
        return keptUnsynced;
    }

    // ---- the journal ----

    void append(JournalMatch.Appended record) {
        appended.add(record);
    }

    /** Notes that the last append has synced the records before it, which end at this journal position. */
    void appendedAt(long synced) {
        durableAt.put(synced, appended.size() - 1);
    }

    /**
     * Called before the node writes a record of having installed the snapshot of this slot. The snapshot must be on
     * disk now, unless the journal already records such an installation. The check cannot wait for the record's fsync,
     * for two reasons: the snapshot may be corrupted in the meantime, and the record may survive a power failure even
     * if the fsync never completes.
     */
    void checkInstalled(long slot) {
        check(
                slot <= installed || snapshots.covers(slot),
                () -> "durable before sent: node " + node + " writes that a snapshot of slot " + slot
                        + " is installed; snapshot on disk: " + snapshots);
    }

    /** {@return the records that became durable just now} */
    List<JournalMatch.Appended> synced() {
        List<JournalMatch.Appended> fresh = List.copyOf(appended.subList(durable, appended.size()));
        fresh.forEach(this::note);
        durable = appended.size();
        return fresh;
    }

    /**
     * Notes that the current replay may skip the records of the slots up to {@code upTo}. An unverified snapshot may
     * cover them, because it is promoted only after the replay. {@link #checkRecovered} demands that promotion.
     */
    void skips(long upTo) {
        check(
                upTo <= trimsUpTo || snapshots.covers(upTo) || snapshots.reaches(upTo),
                () -> "recovery: node " + node + " skips the slots up to " + upTo + "; snapshot on disk: " + snapshots);
        skipsUpTo = upTo;
        skippedUpTo = upTo;
    }

    /** Checks that recovery found every synced record that was not trimmed, skipped or reported as corrupt. */
    void recovered(List<JournalMatch.Found> found) {
        bootCount++;
        JournalMatch match = new JournalMatch(appended, this::isObsolete, found);
        check(
                match.holds(durable),
                () -> "recovery: node " + node + " finds " + found.size() + " records, but appended " + appended.size()
                        + " and synced " + durable + "; records up to slot " + trimsUpTo
                        + ", and slotless records before index " + restated + ", are obsolete: "
                        + JournalMatch.difference(found, appended));
        first = match.first();
        lost = appended.size() - match.end();
        keptUnsynced = match.end() - durable;
        appended.subList(match.end(), appended.size()).clear();
        valued.clear();
        pinned.clear();
        List<JournalMatch.Appended> skipped = appended.subList(0, first).stream()
                .filter(record -> record.slotTo() > trimsUpTo)
                .toList();
        hasSkipped = !skipped.isEmpty();
        skipsUpTo = 0;
        skipped.forEach(this::note); // They are still on the disk.
        found.forEach(this::note);
        corruptionReported = found.stream().anyMatch(JournalMatch.Gap.class::isInstance);
    }

    /** {@return whether the last start reported lost records} */
    boolean wasCorruptionReported() {
        return corruptionReported;
    }

    private boolean isObsolete(int index) {
        JournalMatch.Appended record = appended.get(index);
        return record.slotTo() == 0 ? index < restated : record.slotTo() <= Math.max(trimsUpTo, skipsUpTo);
    }

    private void note(JournalMatch.Found found) {
        if (found instanceof JournalMatch.Appended record && record.slotTo() > 0) {
            valued.set((int) record.slotFrom(), (int) record.slotTo() + 1);
        } else if (found instanceof JournalMatch.Appended record && record.kind() == RecordCodec.PINNED) {
            noteKnown(record.bytes());
        }
    }

    private void noteKnown(Bytes record) {
        try {
            if (RecordCodec.decodeRuntimes(RecordCodec.PINNED, record) instanceof PeerStorageRecord peer) {
                pinned.merge(peer.node(), peer, (old, next) -> next.bootCount() >= old.bootCount() ? next : old);
            }
        } catch (WireException e) {
            throw new AssertionError("a record that was written cannot be read: " + record, e);
        }
    }

    /**
     * {@return the record that holds the given peer's highest boot count, or null if the journal has no record of the
     * peer}
     */
    @Nullable
    PeerStorageRecord peerStorageRecord(int other) {
        return pinned.get(other);
    }

    /**
     * {@return the highest boot count that the journal records for the given peer, or 0 if the journal has no record of
     * the peer}
     */
    long knownBootCount(int other) {
        PeerStorageRecord known = peerStorageRecord(other);
        return known == null ? 0 : known.bootCount();
    }

    /** Records the logical end of the journal, which must never decrease. */
    void position(long now) {
        check(
                now >= position,
                () -> "the journal of node " + node + " has shrunk to position " + now + " from " + position);
        position = now;
        durableAt.put(now, durable);
    }

    // ---- trimming ----

    /** Called when the journal durably records that a snapshot of the given slot is installed. */
    void installed(long slot) {
        installed = Math.max(installed, slot);
        chosenUpTo(slot);
    }

    SnapshotFacts snapshots() {
        return snapshots;
    }

    /**
     * Notes that the records of slots up to {@code upTo} may be removed. Records that belong to no slot may also be
     * removed, if they lie before the journal position {@code restatedFrom}.
     */
    void trims(long upTo, long restatedFrom) {
        check(
                snapshots.covers(upTo),
                () -> "trimming: node " + node + " trims up to slot " + upTo + "; snapshot on disk: " + snapshots);
        trimsUpTo = Math.max(trimsUpTo, upTo);
        Map.Entry<Long, Integer> at = durableAt.floorEntry(restatedFrom);
        restated = Math.max(restated, at == null ? 0 : at.getValue());
    }

    /** Notes that the trim point is durable. */
    void trimmed(long upTo) {
        trimmedUpTo = Math.max(trimmedUpTo, upTo);
    }

    /** Checks the trim point that the storage reports after a start. */
    void checkTrimPoint(long upTo) {
        check(
                trimmedUpTo <= upTo && upTo <= trimsUpTo,
                () -> "trimming: node " + node + " was trimmed up to slot " + trimmedUpTo
                        + (trimsUpTo > trimmedUpTo ? ", or " + trimsUpTo : "") + ", but its storage reports " + upTo);
        trimmedUpTo = upTo;
    }

    /** {@return the slot up to which the journal is trimmed} */
    long trimmedUpTo() {
        return trimmedUpTo;
    }

    /** {@return whether the last start found that the beginning of the journal had been trimmed} */
    boolean wasTrimmed() {
        return first > 0;
    }

    /**
     * {@return the first slot for which the disk holds neither a value nor a snapshot, or 0 if there is no such slot up
     * to {@code upTo}}
     */
    long firstMissing(long upTo) {
        int slot = valued.nextClearBit((int) Math.min(snapshots.upTo(), upTo) + 1);
        return slot <= upTo ? slot : 0;
    }

    /**
     * Sets the number of starts so far. This is needed for a member on a host, because its recoveries are not reported
     * to this class.
     */
    void setBootCount(int bootCount) {
        this.bootCount = bootCount;
    }

    int bootCount() {
        return bootCount;
    }

    // ---- the state that the records imply ----

    void promise(Ballot ballot) {
        check(
                !ballot.isBelow(promised),
                () -> "promises never decrease: the disk of node " + node + " has " + ballot + " after " + promised);
        promised = ballot;
    }

    void voted(long slot, Ballot ballot) {
        while (votes.size() < slot) {
            votes.add(Ballot.ZERO);
        }
        votes.set((int) slot - 1, ballot);
    }

    void chosenUpTo(long slot) {
        chosenUpTo = Math.max(chosenUpTo, slot);
    }

    /**
     * Checks the recovered state against the state that was durable before the restart. Also records which
     * {@link Situation}s the recovery reached, to measure coverage.
     */
    void checkRecovered(SimulatedNode node, Observer observer) {
        check(
                node.replica().chosenUpTo() >= trimmedUpTo(),
                () -> "trimming: node " + node.id() + " starts with " + node.replica() + ", but has trimmed up to slot "
                        + trimmedUpTo());
        check(
                skippedUpTo <= trimsUpTo || snapshots.covers(skippedUpTo),
                () -> "recovery: node " + node.id() + " has skipped the slots up to " + skippedUpTo
                        + "; verified snapshot on disk: " + snapshots);
        skippedUpTo = 0;
        if (wasCorruptionReported()) {
            check(
                    node.disk().isDamaged(),
                    () -> "recovery: node " + node.id() + " reports corruption, but none was injected");
            node.disk().markDetected();
        }
        if (wasTrimmed()) {
            observer.hit(Situation.TRIMMED);
        }
        if (hasSkipped) {
            observer.hit(Situation.SKIPPED_AT_START);
        }
        if (node.disk().holdsSegmentUsedAgain()) {
            observer.hit(Situation.SEGMENT_USED_AGAIN);
        }
        if (node.machine().isRestored()) {
            observer.hit(Situation.RESTORED_AT_START);
        }
    }
}
