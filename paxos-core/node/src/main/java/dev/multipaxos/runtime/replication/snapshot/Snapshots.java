package dev.multipaxos.runtime.replication.snapshot;

import dev.multipaxos.NodeListener;
import dev.multipaxos.Retention;
import dev.multipaxos.StoreFailedException;
import dev.multipaxos.runtime.base.loop.Deadlines;
import dev.multipaxos.runtime.replication.journal.JournalWriter;
import dev.multipaxos.runtime.replication.snapshot.OverdueTrim.Cause;
import dev.multipaxos.runtime.state.execution.Applier;
import dev.multipaxos.runtime.state.execution.SnapshotRestorer;
import dev.multipaxos.runtime.state.metadata.CursorLag;
import dev.multipaxos.spi.DiskSpace;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.wire.stored.SnapshotPart;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Schedules snapshots, one at a time. Owned by the event loop.
 *
 * <p>The apply thread captures the state, and {@link SnapshotJob} writes it. Once the snapshot is durable, the part of
 * the journal that the snapshot covers is truncated ({@link JournalTrim}). Every member takes its own snapshots,
 * regardless of which member leads or is offline. A snapshot is due when the journal has grown by a certain size, when
 * a restart would replay for too long, when the disk has lost data ({@link Repair}), and when a caller asks for one
 * ({@link SnapshotRequests}). A new snapshot replaces the log only after its {@link SnapshotVerification}.
 */
public final class Snapshots implements Deadlines.Task {

    /**
     * The snapshot status that other threads can read.
     *
     * @param slot the slot of the newest snapshot; 0 if there is none
     * @param writtenMillis when the snapshot was written, according to the clock of the member that wrote it
     * @param bytes the size of the snapshot
     * @param unreadBytes how many bytes of the snapshot the state machine left unread during the restore
     */
    public record View(long slot, long writtenMillis, long bytes, long unreadBytes) {
        public static final View NONE = new View(0, 0, 0, 0);

        /** {@return the status of a snapshot that the state machine was restored from} */
        public static View of(SnapshotRestorer.Restored restored) {
            SnapshotPart.Header header = restored.header();
            return new View(header.slot(), header.writtenMillis(), restored.bytes(), restored.unreadBytes());
        }
    }

    /** A snapshot is due when the slots since the last one have taken this long to execute. */
    public static final long REPLAY_NANOS_MAX = 5_000_000_000L;

    /** The interval for checking whether a transfer, which runs on another thread, still holds the journal. */
    private static final long TRANSFER_CHECK_NANOS = 250_000_000;

    /** A snapshot that only shortens the replay waits until the replay takes this many times as long as a snapshot. */
    public static final int APPLY_PER_SNAPSHOT = 10;

    private final Retention retention;
    private final Deadlines deadlines;
    private final Deadlines.Timer timer;
    private final boolean isAutomatic; // Whether the process takes snapshots by itself.
    private final long restoreNanos;
    private final OverdueTrim overdue;
    private final Applier apply;
    private final SnapshotJob job;
    private final JournalWriter journal;
    private final JournalTrim trim;
    private final Repair repair;
    private final SnapshotRequests requests;
    private final SnapshotVerification snapshotVerification;
    private final Consumer<Consumer<NodeListener>> notifier;
    private final StorePoller storePoller = new StorePoller();

    private boolean taking; // Whether a snapshot is being taken or promoted.
    private boolean isOverlappedByFetch; // Whether a fetch has begun during that snapshot.
    private boolean isPartial; // Whether the state machine left a part of its snapshot unread, and may lack state.
    private boolean wanted; // Whether a member needs the snapshot in progress.
    private boolean isDueForSpace; // Whether low disk space calls for a snapshot.
    private boolean awaitsMemberSnapshot; // Whether this witness awaits a member's snapshot that covers its log.
    private long awaitedSlot; // The slot that this witness needs for a repair, or for the compaction of a host.
    private long startPosition; // The journal position when the last attempt began.
    private long startApplyNanos; // The total apply time when the last attempt began.
    private long dueAtSlot = Long.MAX_VALUE; // A snapshot is due as soon as this slot is executed.
    private long installedSlot; // The slot of the last snapshot that was restored while the node ran.
    private boolean distrustsRestore; // Whether an earlier restore has failed, or has left bytes unread.
    private TransferJob.@Nullable Copied copied; // A snapshot to delete once the store has made its slot durable.
    private volatile boolean isStoreCorrupt; // Whether the store has failed while its last snapshot was written.
    private volatile View view;

    public Snapshots(
            int self,
            Retention retention,
            InitialSnapshotState initialSnapshotState,
            Applier apply,
            SnapshotJob job,
            JournalWriter journal,
            JournalTrim trim,
            Consumer<Consumer<NodeListener>> notifier,
            Deadlines deadlines) {
        this.deadlines = deadlines;
        this.timer = deadlines.whileActive(this);
        this.retention = retention;
        this.isAutomatic = trim.retention().snapshotEveryBytes() > 0;
        this.overdue = new OverdueTrim(trim.retention());
        this.apply = apply;
        this.job = job;
        this.journal = journal;
        this.trim = trim;
        this.notifier = notifier;
        View found = initialSnapshotState.snapshot();
        this.view = found;
        this.restoreNanos = initialSnapshotState.restoreNanos();
        this.isPartial = found.unreadBytes() > 0;
        boolean isNeeded = journal.installedAtStart() >= found.slot();
        trim.begin(isPartial ? job.resolveUnverified(isNeeded, initialSnapshotState.trimmedUpTo()) : found.slot());
        this.startPosition = journal.position() - initialSnapshotState.journalBytes();
        this.repair = new Repair(initialSnapshotState, apply, trim);
        boolean mayFallBack = !repair.isDue() && !repair.isRebuilding();
        this.distrustsRestore = isPartial || job.hasDismissed();
        boolean verified = found.slot() > 0 && !distrustsRestore;
        job.follow(journal::durablyChosenUpTo);
        this.snapshotVerification = new SnapshotVerification(
                self,
                apply.savesDirectories() ? trim.retention() : retention,
                mayFallBack,
                verified,
                job.hasFailed(),
                startPosition);
        this.requests = new SnapshotRequests(this, apply, trim, snapshotVerification);
    }

    public SnapshotRequests requests() {
        return requests;
    }

    public Repair repair() {
        return repair;
    }

    @Override
    public void onDeadline(long nowNanos) {
        trim.executed(apply.executedUpTo());
        trim.trimIfDue();
        snapshotVerification.endIfLong(journal.position());
        settle();
        if (repair.startIfDue(taking, nowNanos)) {
            awaitedSlot = apply.executedUpTo(); // An older snapshot does not replace the lost slots.
            begin();
        }
        boolean isDue = isJournalLong() || isDueForSpace || apply.executedUpTo() >= dueAtSlot;
        if (!taking && (isDue || storePoller.checkPollDue(nowNanos)) && !repair.isRebuilding()) {
            isDueForSpace = false;
            dueAtSlot = apply.executedUpTo() >= dueAtSlot ? Long.MAX_VALUE : dueAtSlot;
            begin();
        } else if (isAutomatic && replayNanos() >= REPLAY_NANOS_MAX) {
            shortenReplay();
        }
        checkTrim();
        if (repair.isPaused(nowNanos)) {
            timer.at(repair.retryNanos());
        } else if (repair.isPending()) {
            timer.poll();
        }
        if (storePoller.isPolling() && !taking) {
            timer.at(storePoller.dueNanos());
        }
    }

    /** A witness fetches each snapshot, so it waits until the log is at least as large, unless disk space is low. */
    private boolean isJournalLong() {
        long every = retention.snapshotEveryBytes();
        long fetchBytes = apply.isWitness() && !trim.isSpaceLow() ? view.bytes() : 0;
        return every > 0 && journal.position() - startPosition >= Math.max(every, fetchBytes);
    }

    /** {@return how long the slots since the last attempt took to execute} */
    public long replayNanos() {
        return apply.applyNanos() - startApplyNanos;
    }

    /** {@return how long the last snapshot took; before the first one, how long the restore took; else 0} */
    public long costNanos() {
        long measured = apply.captureNanos() + (apply.isDurable() ? 0 : job.writeNanos());
        return measured > 0 ? measured : restoreNanos;
    }

    /**
     * Starts a snapshot because a restart would replay for too long, unless snapshots would then take more than a tenth
     * of the apply time. For a state machine with a store, the snapshot is a flush. No snapshot is written for a
     * {@code restore} that is known to be faulty, because the next start would fail on it.
     *
     * @return whether a snapshot was started
     */
    public boolean shortenReplay() {
        boolean starts = replayNanos() > APPLY_PER_SNAPSHOT * costNanos()
                && (apply.isDurable() || !distrustsRestore)
                && !taking
                && !apply.isWitness()
                && !repair.isRebuilding();
        if (starts) {
            begin();
        }
        return starts;
    }

    /** Determines whether the trim that was due has become possible, and otherwise what delays it. */
    private void checkTrim() {
        long slot = overdue.dueSlot();
        if (slot == 0) {
            return;
        }
        // The fallback for an unverified snapshot is intended, and ends by itself.
        boolean isFallback = snapshotVerification.isOn() && !snapshotVerification.keepsWholeLog() && !isPartial;
        if (slot > Math.max(trim.coveredUpTo(), isFallback ? view.slot() : 0)) {
            overdue.delayedBy(whyUncovered(slot));
        } else if (slot >= trim.heldFrom()) {
            overdue.delayedBy(Cause.TRANSFER);
            timer.at(deadlines.nowNanos() + TRANSFER_CHECK_NANOS);
        } else {
            if (overdue.isDelayedBy(Cause.TRANSFER)) { // An idle member has no next snapshot that would trim.
                trim.trimIfHeld();
            }
            overdue.met();
        }
    }

    private Cause whyUncovered(long slot) {
        if (snapshotVerification.keepsWholeLog()) {
            return Cause.RESTORE_FAILED;
        } else if (isPartial && snapshotVerification.isOn()) {
            return Cause.RESTORE_PARTIAL;
        } else if (awaitsMemberSnapshot) {
            return Cause.WITNESS;
        } else if (taking && !asksOnlyStore()) {
            return Cause.UNFINISHED;
        } else if (!isAutomatic) {
            return Cause.ON_DEMAND;
        } else if (apply.executedUpTo() < slot) {
            return Cause.UNCHOSEN;
        }
        return apply.isDurable() ? Cause.STORE : Cause.NONE;
    }

    private boolean asksOnlyStore() {
        return !requests.isServing() && !wanted && apply.isDurable();
    }

    /**
     * {@return what keeps the journal from being trimmed, with the remedy as the last sentence; empty unless a trim is
     * overdue} Any thread may call this.
     *
     * @param position the end of the journal
     */
    public String trimObstacle(long position, DiskSpace space, List<CursorLag> cursors) {
        return overdue.describe(position, space.level() != DiskSpace.Level.PLENTY, cursors);
    }

    /** {@return whether a restore on this node has failed or has left bytes unread, and none has succeeded since} */
    public boolean distrustsRestore() {
        return distrustsRestore;
    }

    /** {@return whether this node has a verified snapshot, and no reason to distrust it} */
    public boolean hasVerified() {
        return trim.snapshotSlot() > 0 && !trim.isDiscarded(trim.snapshotSlot()) && !distrustsRestore;
    }

    /** {@return the retention settings of the process} */
    public Retention retention() {
        return trim.retention();
    }

    /**
     * Promotes the unverified snapshot once {@link SnapshotVerification} no longer keeps its predecessor as a fallback.
     * If the promotion fails, a new snapshot is taken.
     */
    private void settle() {
        SnapshotStore.Id id = taking ? null : snapshotVerification.takeSnapshotToPromote();
        if (id != null) {
            taking = true;
            repair.begin();
            job.settle(id);
        }
    }

    void onSettled(SnapshotStore.Id id) {
        trim.coveredBySnapshot(id.slot());
        succeeded();
    }

    /** Takes a new snapshot instead of the one that was to be promoted, unless a member's snapshot has replaced it. */
    void onGone(SnapshotStore.Id id) {
        if (id.slot() < view.slot()) {
            succeeded();
        } else {
            trim.discarded(id.slot());
            begin();
        }
    }

    /**
     * Handles the start of a fetch, for which the store may have deleted the unverified snapshot. A caller who asks for
     * a snapshot then needs a new one, even if no slot was executed since.
     */
    void onFetchBegun() {
        isOverlappedByFetch = taking;
        if (snapshotVerification.isUnverified(view.slot())) {
            trim.discarded(view.slot());
        }
    }

    /** Starts a snapshot for a waiting call, unless one is in progress. */
    void onRequested() {
        if (!taking) {
            begin();
        }
    }

    /** Makes this witness ask the leader for a newer snapshot, if there can be one. */
    void awaitNewer() {
        awaitsMemberSnapshot |= apply.executedUpTo() > view.slot();
    }

    boolean isPartial() {
        return isPartial;
    }

    /** {@return a counter that grows while a snapshot is being written} Any thread may call this. */
    public long writes() {
        return job.writes();
    }

    /** {@return the value of {@link dev.multipaxos.NodeStatus.Storage#damaged}} Any thread may call this. */
    public boolean isDamaged() {
        return repair.isDamaged() || isStoreCorrupt;
    }

    /** {@return whether a captured state waits for a thread that writes it} Any thread may call this. */
    public boolean isQueued() {
        return job.hasWork();
    }

    /**
     * Starts a snapshot because a member needs one, and no readable snapshot is recent enough.
     *
     * @param again whether to take a snapshot even if no command was executed since the last snapshot
     */
    void want(boolean again) {
        if (!taking && !repair.isRebuilding() && (again || !repair.isPaused(deadlines.nowNanos()))) {
            snapshotVerification.end();
            wanted = true;
            if (again) {
                repair.begin();
            }
            begin();
        }
    }

    /** Works like {@link #want}, but keeps the fallback, unless that prevents the snapshot. */
    void wantUnverified() {
        if (!taking && !repair.isRebuilding() && !repair.isPaused(deadlines.nowNanos())) {
            if (isPartial) {
                snapshotVerification.end("a witness needs a snapshot");
            }
            wanted = true;
            begin();
        }
    }

    /** Handles corruption of the journal below a position. */
    public void onJournalDamaged(long upTo) {
        if (repair.onJournalDamaged(upTo)) {
            snapshotVerification.end();
        }
    }

    /** Handles the loss of the snapshot of this slot. An unverified snapshot is replaced, and its fallback is kept. */
    public void onSnapshotDamaged(long slot) {
        if (slot == view.slot()) {
            trim.discarded(slot);
            if (apply.isWitness()) {
                apply.forgetKept(slot);
            }
        }
        boolean isUnverified = slot > trim.snapshotSlot();
        if (isUnverified) {
            snapshotVerification.deleted(slot);
        }
        if (repair.onSnapshotDamaged(slot) && !isUnverified) {
            snapshotVerification.end();
        }
    }

    /**
     * Handles a change in whether disk space is low. Low space triggers a snapshot. A node with a full disk accepts no
     * values, so its journal does not grow, and no other trigger would make the node truncate the journal.
     */
    public void onDiskSpace(boolean tight) {
        trim.onDiskSpace(tight);
        timer.poll();
        isDueForSpace = tight && retention.snapshotEveryBytes() > 0 && !taking;
        if (tight) {
            snapshotVerification.end("disk space is low");
            overdue.expect(isAutomatic ? 0 : apply.executedUpTo(), journal.position());
        }
    }

    /**
     * {@return the slot that a snapshot from another member must reach; 0 if this node is not waiting for such a
     * snapshot}
     */
    public long missing() {
        return awaitsMemberSnapshot ? Math.max(availableSlot() + 1, awaitedSlot) : 0;
    }

    /** {@return whether a repair or a host's compaction waits for the {@linkplain #missing missing} snapshot} */
    public boolean isAwaitedUrgently() {
        return awaitsMemberSnapshot && awaitedSlot > availableSlot();
    }

    private void begin() {
        overdue.expect(apply.executedUpTo(), journal.position());
        if (apply.isWitness() && repair.isRunning() && apply.executedUpTo() <= availableSlot()) {
            onUnchanged(view.slot()); // No member has a later snapshot to send.
            return;
        } else if (apply.isWitness()) {
            awaitsMemberSnapshot = true;
            return;
        }
        taking = true;
        startPosition = journal.position();
        startApplyNanos = apply.applyNanos();
        requests.onBegin();
        checkTrim();
        // Write no snapshot after a partial restore: the state may be incomplete, and the log still has all data.
        if (isPartial && snapshotVerification.isOn()) {
            requests.end(call -> call.succeed(apply.shownUpTo()));
            succeeded();
            return;
        }
        job.setUnverified(snapshotVerification.isOn());
        if (asksOnlyStore()) {
            apply.requestStored(); // The state machine's own store covers the log, just as a snapshot does.
            return;
        }
        overdue.onWriteBegun(startPosition);
        apply.capture(job::write, repair.isRunning() ? -1 : availableSlot());
    }

    private void succeeded() {
        repair.succeeded();
        overdue.succeeded();
        end();
    }

    private void end() {
        taking = false;
        overdue.onWriteEnded();
        wanted = false;
        if (isOverlappedByFetch) {
            onFetchBegun();
        }
        checkTrim();
        if (requests.hasWaiting()) {
            begin();
        }
    }

    void onTaken(SnapshotJob.Taken taken) {
        SnapshotStore.Id id = taken.id();
        if (id.slot() >= view.slot()) { // A snapshot that was received from a member in the meantime may be newer.
            view = new View(id.slot(), taken.writtenMillis(), id.bytes(), 0);
        }
        copied = null;
        isStoreCorrupt = false;
        trim.taken(id);
        if (taken.unverified()) {
            snapshotVerification.begin(id);
            trim.onUnverifiedSnapshot();
        } else {
            snapshotVerification.deleted(id.slot()); // The store drops an unverified snapshot that this one replaces.
            trim.coveredBySnapshot(id.slot());
        }
        notifier.accept(listener -> listener.snapshotTaken(id.slot(), id.bytes()));
        requests.end(call -> call.succeed(id.slot()));
        succeeded();
    }

    /** Handles an attempt that was skipped because no command was executed since the last snapshot. */
    public void onUnchanged(long slot) {
        // Trim anyway, because promises and ChosenUpTo records may have filled the journal.
        trim.trim();
        requests.end(call -> call.succeed(slot));
        succeeded();
    }

    /** Truncates the part of the journal that was kept only for a backup. */
    void onLogReleased() {
        trim.trimIfHeld();
    }

    /** Records that the state machine's own store covers the slots up to this one. */
    public void onStored(long slot) {
        snapshotVerification.stored(startPosition);
        boolean isUrgent = overdue.onStoreAsked(startPosition) || trim.isSpaceLow();
        if (storePoller.onStored(slot, apply.executedUpTo(), startPosition, isUrgent, deadlines.nowNanos())) {
            trim.stored(slot);
        }
        if (repair.needsMoreThan(slot)) {
            repairWithoutStore();
            return;
        }
        TransferJob.Copied unneeded = copied;
        if (unneeded == null || unneeded.slot() > slot) {
            succeeded();
            return;
        }
        copied = null;
        trim.discarded(unneeded.slot());
        snapshotVerification.deleted(unneeded.slot());
        unneeded.delete().run(); // No snapshot begins until then, because it could have the same slot.
    }

    /** Retries a repair for which the store lags, and finally writes a snapshot: an idle store may never catch up. */
    private void repairWithoutStore() {
        if (repair.mayAwaitStore()) {
            repair.failed(isAutomatic, deadlines.nowNanos());
            end();
        } else {
            wanted = true;
            begin();
        }
    }

    /**
     * Handles the end of the backups of a snapshot. If the state machine has a store, the snapshot is only a second
     * copy of that store, and is deleted.
     */
    void onCopied(TransferJob.Copied snapshot) {
        if (apply.isDurable() && snapshot.slot() == availableSlot() && !repair.isRebuilding()) {
            copied = snapshot;
            onDue();
        }
    }

    void onDeleted() {
        succeeded();
    }

    /** Handles a failed attempt. {@link Repair} schedules the next one. */
    public void onFailed(long slot, Throwable why) {
        isStoreCorrupt |= StoreFailedException.unwrap(why) instanceof StoreFailedException;
        repair.failed(isAutomatic, deadlines.nowNanos());
        if (repair.isRetryDue()) {
            overdue.failed(why);
        }
        requests.end(call -> call.fail(slot, why));
        end();
    }

    /** Handles the restore of a snapshot from a member, or of a local snapshot that was unreadable at startup. */
    public void onInstalled(View installed) {
        installedSlot = installed.slot();
        if (installed.slot() > view.slot()) {
            view = installed;
            isStoreCorrupt = false;
            startPosition = journal.position();
            startApplyNanos = apply.applyNanos();
            repair.installed(installed.slot());
            trim.installed(installed.slot());
            isPartial = installed.unreadBytes() > 0;
            distrustsRestore = isPartial;
            snapshotVerification.restored(!isPartial, startPosition);
            if (apply.isWitness()) {
                endWaitIfCovered();
            }
        }
        trim.trim();
        notifier.accept(listener -> listener.snapshotInstalled(installed.slot()));
    }

    long installedSlot() {
        return installedSlot;
    }

    /** Records that this witness has stored a member's snapshot, which covers the log up to the snapshot's slot. */
    public void onKept(View kept) {
        view = kept;
        trim.replaced(kept.slot());
        trim.coveredBySnapshot(kept.slot());
        startPosition = journal.position();
        endWaitIfCovered();
        overdue.met(); // The leader's snapshot may end a little before the slot that this witness had reached.
        notifier.accept(listener -> listener.snapshotKept(kept.slot()));
    }

    private void endWaitIfCovered() {
        awaitsMemberSnapshot = view.slot() < awaitedSlot;
        if (repair.isCoveredBy(view.slot())) {
            repair.succeeded();
        }
    }

    /**
     * Starts a snapshot because the journal that is shared with other groups has grown. Has no effect if a snapshot is
     * in progress, or if the node is still rebuilding state that its disk has lost.
     */
    public void onDue() {
        deadlines.onActivity(Deadlines.POLL_NANOS);
        if (apply.isWitness()) {
            awaitedSlot = apply.executedUpTo();
            awaitsMemberSnapshot |= awaitedSlot > view.slot();
            overdue.expect(awaitedSlot, journal.position());
            checkTrim();
        } else if (!taking && !repair.isRebuilding() && mayFreeJournal()) {
            begin();
        }
    }

    /** Beside an unverified save, another one would free nothing. Promotes that save if its time has come. */
    private boolean mayFreeJournal() {
        if (!apply.savesDirectories()) {
            return true;
        }
        snapshotVerification.endIfLong(journal.position());
        settle();
        return !taking && !snapshotVerification.isUnverified(view.slot());
    }

    /** Works like {@link #onDue()} for a host's catalog, whose votes up to a slot hold the segments of all groups. */
    public void onDue(long votedUpTo) {
        overdue.expect(votedUpTo, journal.position());
        if (trim.isSpaceLow() && votedUpTo > apply.executedUpTo()) {
            dueAtSlot = votedUpTo; // The journal may not grow enough for another compaction.
        }
        onDue();
    }

    /** {@return whether a snapshot is in progress, or this witness is waiting for the snapshot of a member} */
    public boolean isTaking() {
        return taking || awaitsMemberSnapshot;
    }

    /** {@return the slot of the newest snapshot, or 0 if that snapshot has been deleted} */
    public long availableSlot() {
        return trim.isDiscarded(view.slot()) ? 0 : job.availableSlot(view.slot());
    }

    /** {@return the snapshot status} Any thread may call this. */
    public View view() {
        return view;
    }
}
