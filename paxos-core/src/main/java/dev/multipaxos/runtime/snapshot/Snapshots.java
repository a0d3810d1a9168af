package dev.multipaxos.runtime.snapshot;

import dev.multipaxos.NodeListener;
import dev.multipaxos.Retention;
import dev.multipaxos.runtime.calls.SnapshotCall;
import dev.multipaxos.runtime.execution.Applier;
import dev.multipaxos.runtime.execution.SnapshotRestorer;
import dev.multipaxos.runtime.journal.JournalWriter;
import dev.multipaxos.runtime.loop.Ending;
import dev.multipaxos.spi.EncryptionStatus;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.wire.SnapshotPart;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Decides when a snapshot is taken, one at a time. Owned by the event loop.
 *
 * <p>The way of a snapshot: the apply thread captures, {@link SnapshotJob} writes, and when that is durable the journal lets go of
 * what it stands for ({@link JournalTrim}). Every member takes its own, whoever leads and whoever is away. One is also taken where
 * the disk has lost something ({@link Repair}).
 *
 * <p>Whether the application's {@code restore} reads what its {@code writeTo} writes shows only when it does. So a snapshot is on
 * trial first: the one before it and the log behind that stay until a start has restored it, or until they take too much room
 * ({@link Trial}).
 */
public final class Snapshots {

    /**
     * What others may see.
     *
     * @param slot the end of the newest snapshot; 0 if there is none
     * @param writtenMillis when it was written, on the clock of the member that did
     * @param unreadBytes how much of it the state machine did not want when it was set to it
     */
    public record View(long slot, long writtenMillis, long unreadBytes) {
        public static final View NONE = new View(0, 0);

        View(long slot, long writtenMillis) {
            this(slot, writtenMillis, 0);
        }

        /** {@return what is seen of a snapshot that the state machine was set to} */
        public static View of(SnapshotRestorer.Restored restored) {
            SnapshotPart.Header header = restored.header();
            return new View(header.slot(), header.writtenMillis(), restored.unreadBytes());
        }
    }

    private final Retention retention;
    private final Applier apply;
    private final SnapshotJob job;
    private final JournalWriter journal;
    private final JournalTrim trim;
    private final Repair repair;
    private final Trial trial;
    private final Consumer<Consumer<NodeListener>> tell;

    private final List<SnapshotCall> asked = new ArrayList<>(); // for one that begins later than now
    private final List<SnapshotCall> served = new ArrayList<>(); // for the one that is being taken
    private boolean taking; // one is being taken, or settled
    private boolean isPartial; // the state machine has left a part of its snapshot unread, and may lack something
    private boolean wanted; // a member is to be sent the one that is being taken
    private boolean roomDue; // a snapshot is to be taken to make room
    private boolean borrowing; // this node keeps the log only, and one of a member is to stand for it
    private long begunPosition; // of the journal, when the last attempt began
    private volatile View view;
    private Supplier<EncryptionStatus> encryption = () -> EncryptionStatus.NONE;

    /**
     * Begins.
     *
     * @param self this node
     * @param retention when
     * @param past what the node began with
     * @param apply captures
     * @param job writes
     * @param journal says how long the journal is
     * @param trim lets go of what a snapshot stands for
     * @param tell tells the listener
     */
    public Snapshots(
            int self,
            Retention retention,
            Past past,
            Applier apply,
            SnapshotJob job,
            JournalWriter journal,
            JournalTrim trim,
            Consumer<Consumer<NodeListener>> tell) {
        this.retention = retention;
        this.apply = apply;
        this.job = job;
        this.journal = journal;
        this.trim = trim;
        this.tell = tell;
        View found = past.snapshot();
        this.view = found;
        this.isPartial = found.unreadBytes() > 0;
        boolean isNeeded = journal.installedAtStart() >= found.slot();
        trim.begin(isPartial ? job.endTrial(isNeeded, past.trimmedUpTo()) : found.slot());
        this.begunPosition = journal.position() - past.journalBytes();
        this.repair = new Repair(past, apply, trim);
        boolean mayFallBack = !repair.isDue() && !repair.isRebuilding();
        boolean proved = found.slot() > 0 && !isPartial && !job.hasDismissed();
        job.follow(journal::vouchedUpTo);
        this.trial = new Trial(self, retention, mayFallBack, proved, job.hasFailed(), begunPosition);
    }

    /** Sets where it finds out whether files under old keys remain. It is called before the loop runs. */
    public void watchKeys(Supplier<EncryptionStatus> status) {
        encryption = status;
    }

    /** Looks whether it is time. Once in a few ticks. */
    public void sweep() {
        trim.sweep();
        trial.endIfLong(journal.position());
        settle();
        if (repair.sweep(taking)) {
            begin();
        }
        long every = retention.snapshotEveryBytes();
        boolean isLong = every > 0 && journal.position() - begunPosition >= every;
        if (!taking && (isLong || roomDue) && !repair.isRebuilding()) {
            roomDue = false;
            begin();
        }
    }

    /** Once the trial is over, the snapshot counts that was on it; if that fails, another takes its place. */
    private void settle() {
        SnapshotStore.Id id = taking ? null : trial.takeOver();
        if (id != null) {
            taking = true;
            repair.begin();
            job.settle(id);
        }
    }

    void onSettled(SnapshotStore.Id id) {
        trim.counts(id.slot(), begunPosition);
        succeeded();
    }

    /** The application wants one of all that is executed now, and so not the one that is being taken. */
    public void ask(SnapshotCall call) {
        if (apply.isWitness() && call.finishesKeyRotation()) {
            retireOldKeysAsWitness(call);
            return;
        }
        if (apply.isWitness()) {
            call.fail(
                    apply.executedUpTo(),
                    new IllegalStateException(
                            "this node is a witness, which keeps the snapshots of other members:" + " take one there"));
            return;
        }
        if (repair.isRebuilding()) {
            call.fail(apply.executedUpTo(), repair.refusal());
            return;
        }
        if (!retireOldKeys(call.finishesKeyRotation()) && call.finishesKeyRotation()) {
            call.fail(
                    apply.executedUpTo(),
                    new IllegalStateException(
                            "the log under the old keys must stay, because `restore` has failed or has"
                                    + " not read all of a snapshot. Correct `writeTo` or `restore`, and restart the node"));
            return;
        }
        asked.add(call);
        if (!taking) {
            begin();
        }
    }

    /**
     * Lets the snapshot that follows replace all of the journal that is in clear text or under an old key. That gives
     * up the log as a fallback, so an ordinary snapshot does it only after {@code restore} has worked once.
     *
     * @param evenIfUnproved whether to do it although no snapshot has been restored yet
     * @return false if such a part of the journal has to stay
     */
    private boolean retireOldKeys(boolean evenIfUnproved) {
        if (encryption.get().isRotationFinished()) {
            return true;
        }
        if (!isPartial && (evenIfUnproved || trial.isProved())) {
            trial.endForKeyRotation();
        }
        if (!trial.isOn()) {
            trim.roll();
        }
        return !trial.isOn();
    }

    /** A witness takes no snapshots. It trims up to the one that it keeps, and asks the leader for a newer one. */
    private void retireOldKeysAsWitness(SnapshotCall call) {
        trim.roll();
        trim.trim();
        borrowing |= apply.executedUpTo() > view.slot();
        call.succeed(view.slot());
    }

    /** {@return a counter that grows while a snapshot is being written; any thread} */
    public long writes() {
        return job.writes();
    }

    /** {@return whether the state machine has not got back yet what the disk had lost of the log; any thread} */
    public boolean isRebuilding() {
        return repair.isRebuilding();
    }

    /**
     * A member needs a snapshot, and there is none that goes far enough, or none that can be read.
     *
     * @param again whether one is to be taken even if nothing was executed since the last
     */
    void want(boolean again) {
        if (!taking && !repair.isRebuilding()) {
            trial.end();
            wanted = true;
            if (again) {
                repair.begin();
            }
            begin();
        }
    }

    /** The journal has lost something below a position. */
    public void onJournalDamaged(long upTo) {
        if (repair.onJournalDamaged(upTo)) {
            trial.end();
        }
    }

    /** A snapshot of this slot is lost. */
    public void onSnapshotDamaged(long slot) {
        if (repair.onSnapshotDamaged(slot)) {
            trial.end();
        }
    }

    /**
     * The disk has little room, or has it again. A full one takes no values, so its journal does not grow, and nothing else would
     * make the node let go of the past.
     */
    public void onRoom(boolean tight) {
        trim.onRoom(tight);
        roomDue = tight && retention.snapshotEveryBytes() > 0 && !taking;
        if (tight) {
            trial.endForRoom();
        }
    }

    /** {@return the slot that a member's snapshot has to reach, for which this node waits; 0 if it does not} */
    public long missing() {
        return borrowing ? view.slot() + 1 : 0;
    }

    private void begin() {
        if (apply.isWitness()) {
            borrowing = true;
            return;
        }
        taking = true;
        begunPosition = journal.position();
        served.addAll(asked);
        asked.clear();
        if (isPartial && trial.isOn()) { // the log has everything, and this state may not
            served.forEach(call -> call.succeed(apply.shownUpTo()));
            succeeded();
            return;
        }
        job.putOnTrial(trial.isOn());
        if (served.isEmpty() && !wanted && apply.isDurable()) {
            apply.askStored(); // which stands for the log as a snapshot does
            return;
        }
        apply.capture(job::write, repair.isRunning() ? -1 : view.slot());
    }

    private void succeeded() {
        repair.succeeded();
        end();
    }

    private void end() {
        taking = false;
        wanted = false;
        served.clear();
        if (!asked.isEmpty()) {
            begin();
        }
    }

    void onTaken(SnapshotJob.Taken taken) {
        SnapshotStore.Id id = taken.id();
        if (id.slot() >= view.slot()) { // one that came from a member meanwhile may be newer
            view = new View(id.slot(), taken.writtenMillis());
        }
        trim.taken(id.bytes());
        if (taken.onTrial()) {
            trial.begin(id);
        } else {
            trim.counts(id.slot(), begunPosition);
        }
        tell.accept(listener -> listener.snapshotTaken(id.slot(), id.bytes()));
        served.forEach(call -> call.succeed(id.slot()));
        succeeded();
    }

    /** Nothing was executed since the last one. */
    public void onUnchanged(long slot) {
        trim.trim(); // promises and marks have filled the journal
        served.forEach(call -> call.succeed(slot));
        succeeded();
    }

    /** The state machine's own store stands for the slots up to this one. */
    public void onStored(long slot) {
        trial.stored(begunPosition);
        trim.stored(slot, begunPosition);
        succeeded();
    }

    /**
     * The next attempt is made when the journal has grown again as much as for the first, or when somebody asks; a repair is tried
     * again by itself.
     */
    public void onFailed(long slot, Throwable why) {
        repair.failed();
        served.forEach(call -> call.fail(slot, why));
        end();
    }

    /** A snapshot was restored here: a member's, or one of this node's own that could not be read when it began. */
    public void onInstalled(View installed) {
        if (installed.slot() > view.slot()) {
            view = installed;
            begunPosition = journal.position();
            repair.installed(installed.slot());
            trim.installed(installed.slot());
            isPartial = installed.unreadBytes() > 0;
            trial.restored(!isPartial, begunPosition);
        }
        trim.trim();
        tell.accept(listener -> listener.snapshotInstalled(installed.slot()));
    }

    /** A member's snapshot is kept, and stands for what it has of the log. */
    public void onKept(View kept) {
        borrowing = false;
        view = kept;
        trim.counts(kept.slot(), begunPosition);
        begunPosition = journal.position();
        repair.succeeded();
        tell.accept(listener -> listener.snapshotKept(kept.slot()));
    }

    /**
     * A journal that is shared with other groups has grown. Begins a snapshot, unless one is being taken or none can
     * be.
     */
    public void onDue() {
        if (!taking && !repair.isRebuilding()) {
            begin();
        }
    }

    /** {@return whether one is being taken} */
    public boolean isTaking() {
        return taking;
    }

    /** {@return whether a later {@link #sweep} may begin one in the place of what the disk has lost} */
    public boolean isRepairDue() {
        return repair.isDue();
    }

    /** Fails who waits: the node stops. */
    public void failAll(Ending ending) {
        served.forEach(call -> call.fail(ending.exception(false)));
        asked.forEach(call -> call.fail(ending.exception(false)));
        served.clear();
        asked.clear();
    }

    /** {@return what others may see; any thread} */
    public View view() {
        return view;
    }
}
