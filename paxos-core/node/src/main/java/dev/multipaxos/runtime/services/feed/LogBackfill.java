package dev.multipaxos.runtime.services.feed;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Input;
import dev.multipaxos.core.Record;
import dev.multipaxos.core.Replica;
import dev.multipaxos.core.SlotRanges;
import dev.multipaxos.core.Value;
import dev.multipaxos.driver.Driver;
import dev.multipaxos.runtime.base.loop.Deadlines;
import dev.multipaxos.runtime.base.loop.NodeLog;
import dev.multipaxos.runtime.base.loop.TurnClock;
import dev.multipaxos.runtime.replication.journal.JournalQueue;
import dev.multipaxos.runtime.replication.snapshot.TransferJob;
import dev.multipaxos.spi.DiskSpace;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.wire.peer.LogRequest;
import dev.multipaxos.wire.stored.StoredCursor;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Fills the gaps in the log that this member's journal retains for the cursors of the change feed
 * ({@code docs/decisions/0088}). A gap is left by an installed snapshot, by corruption, and by a restart from a state
 * that is ahead of the journal. For one page after another, this class lets a {@link LogSearch} find the chosen values,
 * and appends them to the journal. Meanwhile the member is not ready, and holds up membership changes. Owned by the
 * event loop.
 */
public final class LogBackfill implements Deadlines.Task {
    public record Parts(
            FeedLog log, Driver driver, JournalQueue journal, TransferJob transfers, LogPeers peers, TurnClock clock) {}

    private static final OneLineLog LOG = NodeLog.of(LogBackfill.class);

    private final Parts parts;
    private final Replica replica;
    private final int alpha;
    private final Deadlines.Timer timer;
    private final PageSize pageSize;
    private SlotRanges gaps; // The chosen slots whose values the journal may lack.
    private @Nullable LogSearch search;
    private boolean isWriting;
    private boolean holdsUpChanges;
    private long reportedSlot; // The last slot that was reported as unobtainable.
    private volatile long copiedSlot; // The slot that is being copied; 0 if the member waits for none.

    /**
     * Creates an instance for a member that has just recovered.
     *
     * @param lost the slots whose records the journal has lost
     */
    public LogBackfill(Parts parts, SlotRanges lost, int alpha) {
        this.parts = parts;
        this.replica = parts.driver().replica();
        this.alpha = alpha;
        this.timer = parts.clock().deadlines().whileActive(this);
        this.pageSize = new PageSize(parts.log().pageBytes());
        SlotRanges chosen = replica.chosenUpTo() == 0 ? SlotRanges.EMPTY : SlotRanges.of(1, replica.chosenUpTo());
        this.gaps = chosen.without(parts.log().journal().chosenSlots(0).without(lost));
        publish(firstNeeded());
    }

    /** Must be called before the protocol learns that a snapshot was installed. */
    void onInstalling(long slot) {
        suspect(parts.log().journal().durablyChosenUpTo() + 1, slot);
        publish(firstNeeded());
    }

    /** Checks the whole retained log again, because the journal is corrupt somewhere. */
    void onJournalDamaged() {
        suspect(1, parts.log().journal().durablyChosenUpTo());
    }

    private void suspect(long first, long last) {
        gaps = first <= last ? gaps.with(first, last) : gaps;
    }

    /** {@return whether the journal lacks retained slots that the member may still obtain} Any thread may call this. */
    public boolean isCopying() {
        return copiedSlot != 0;
    }

    /** {@return why the member is not ready; empty if it is not copying} Any thread may call this. */
    public String progress() {
        long slot = copiedSlot;
        return slot == 0 ? "" : "it is copying the log that the change feed retains, and has reached slot " + slot;
    }

    @Override
    public void onDeadline(long nowNanos) {
        advanceSearch();
    }

    /** Starts, repeats or ends the search for the next page. */
    private void advanceSearch() {
        long first = firstNeeded();
        if (search != null && (first == 0 || isSpaceLow() || (search.isPaused() && search.fromSlot() != first))) {
            search.end();
            search = null;
        }
        if (search == null
                && first != 0
                && !isSpaceLow()
                && !isWriting
                && first < replica.slotOut()
                && parts.transfers().mayFetch()) {
            long last = Math.min(gaps.lastFrom(first), replica.slotOut() - 1);
            LogRequest request = new LogRequest(first, last, pageSize.bytes());
            search = new LogSearch(request, parts.log(), parts.peers(), pageSize, parts.clock(), alpha, this::onFound);
        }
        if (search != null) {
            search.checkTimeouts();
        }
        publish(first);
        if (isCopying() || (search != null && !search.isPaused())) {
            timer.poll();
        } else if (search != null) {
            timer.at(search.nextRoundNanos());
        }
    }

    /**
     * {@return the next slot to copy; 0 if there is none} The newest cursor comes first. A slot that no member has then
     * delays only the cursors that need that slot.
     */
    private long firstNeeded() {
        if (gaps.isEmpty()
                || gaps.last(gaps.count() - 1) < parts.log().metadata().retainedFrom()
                || replica.register().isRemoved(replica.self())) {
            return 0;
        }
        long kept = parts.log().journal().trimmedUpTo() + 1; // The storage would delete earlier slots again.
        return parts.log().metadata().cursors().stream()
                .filter(StoredCursor::retains)
                .mapToLong(cursor -> gaps.firstFrom(Math.max(kept, cursor.slot())))
                .max()
                .orElse(0);
    }

    private boolean isSpaceLow() {
        return parts.log().journal().space().level() != DiskSpace.Level.PLENTY;
    }

    private void publish(long first) {
        boolean isHopeless =
                first != 0 && (isSpaceLow() || (search != null && search.fromSlot() == first && search.isHopeless()));
        if (isHopeless && reportedSlot != first) {
            reportedSlot = first;
            LOG.warn(
                    "node {} lacks slot {}, which a cursor of the change feed needs, and cannot copy it: {}",
                    replica.self(),
                    first,
                    isSpaceLow()
                            ? "disk space is low. Free disk space before you remove another member"
                            : "no reachable member has it. Start the members that are down. If they are lost, or all"
                                    + " are running, delete the cursors before that slot, and reinitialize their"
                                    + " consumers. A membership change cannot complete while it might lose the slot");
        }
        boolean wasCopying = isCopying();
        copiedSlot = isHopeless ? 0 : first;
        // A completed change stops the removed members, so it must wait for any member that may have the slot.
        boolean holdsUp = isCopying()
                || (isHopeless
                        && search != null
                        && !search.silentMembers().isEmpty()
                        && replica.register().isMember(replica.self()));
        if (holdsUp != holdsUpChanges) {
            holdsUpChanges = holdsUp;
            parts.driver().handle(new Input.Backfilling(holdsUp));
        }
        if (wasCopying != isCopying() && !isHopeless) {
            LOG.info(
                    "node {} has {} copying the log that the change feed retains",
                    replica.self(),
                    wasCopying ? "finished" : "started");
        }
    }

    private void onFound(long first, List<Value> values, int inJournal) {
        search = null;
        isWriting = true;
        long last = first + values.size() - 1;
        List<Record.Chosen> fetched = IntStream.range(inJournal, values.size())
                .mapToObj(i -> new Record.Chosen(first + i, values.get(i)))
                .toList();
        parts.transfers()
                .onFetched(fetched.stream().mapToInt(one -> one.value().bytes()).sum());
        parts.journal().backfill(first, last, fetched, loop -> {
            gaps = gaps.without(first, last);
            isWriting = false;
            advanceSearch();
        });
    }

    /** Handles the response to a request that {@link LogPeers} has sent. */
    void onResponse(int from, long id, Bytes payload) {
        if (search != null) {
            search.onResponse(from, id, payload);
        }
    }
}
