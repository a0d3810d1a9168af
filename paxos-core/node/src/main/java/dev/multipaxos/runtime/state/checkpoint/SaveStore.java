package dev.multipaxos.runtime.state.checkpoint;

import dev.multipaxos.DirectoryStateMachine;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StoreReporter;
import dev.multipaxos.runtime.base.loop.InterruptFlag;
import dev.multipaxos.runtime.base.loop.NodeLog;
import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.util.Directories;
import dev.multipaxos.util.FileChanges;
import dev.multipaxos.util.FileErrors;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.util.OwnerOnly;
import dev.multipaxos.wire.stored.SaveRecord;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Writes, receives and deletes the saves of a running member's {@link DirectoryStateMachine}. A directory is durable
 * before the storage points to it, and is deleted only after the storage has ceased to. Thread-safe.
 */
public final class SaveStore extends SavedSnapshots implements DirectoryStore, StoreReporter {
    private static final OneLineLog LOG = NodeLog.of(SaveStore.class);
    private static final String PREFIX = "slot-";

    /** A host checks all its groups once a second, so each check looks at only a few files. */
    private static final int CHECKED_FILES = 16;

    private static final Object CLAIMS = new Object();

    /** The inputs of a check that has found a directory which this replica does not own yet. */
    private record Checked(boolean hasExistingData, IntPredicate isInUse) {}

    private final DirectoryStateMachine<?, ?> machine;
    private final StoreDirectory directory;
    private final StoreOwner owner;
    private final int group;
    private final IncomingDirectory incoming;
    private final Consumer<Id> onDamage;
    private final Set<Path> obsolete = new HashSet<>(); // guarded by this
    private volatile Set<Path> needed = Set.of(); // The saves that a restart may use; empty until that is known.
    private volatile Runnable wake = () -> {};
    private volatile boolean isClaimed;
    private @Nullable Checked checked; // Only the start uses this.

    /**
     * Creates the store, without changing any file.
     *
     * @param records the snapshot store of the member's storage
     * @param onDamage receives a save that has lost files
     */
    public SaveStore(
            DirectoryStateMachine<?, ?> machine,
            StoreOwner owner,
            int group,
            SnapshotStore records,
            Consumer<Id> onDamage,
            TimeSource time) {
        super(records, written -> new StoreDirectory(machine).saves().resolve(String.valueOf(written.getFileName())));
        this.machine = machine;
        this.directory = new StoreDirectory(machine);
        this.owner = owner;
        this.group = group;
        this.incoming = new IncomingDirectory(directory.saves(), time);
        this.onDamage = onDamage;
    }

    // ---- the start

    /**
     * Checks that the live data may be replaced. No file is changed.
     *
     * @param isInUse whether the host has another replica with a given number
     * @return whether the live data is existing data that has yet to be saved
     */
    public boolean check(IntPredicate isInUse) throws IOException {
        if (owner.equals(StoreOwner.of(directory.live()))) {
            return false;
        }
        boolean hasExistingData;
        try {
            hasExistingData = machine.hasExistingData();
        } finally {
            InterruptFlag.clear();
        }
        owner.checkMayClaim(directory, hasExistingData, isInUse);
        checked = new Checked(hasExistingData, isInUse);
        return hasExistingData;
    }

    /** Takes the live data, which may be replaced from now on, and deletes the unfinished saves of an earlier run. */
    public void claim() throws IOException {
        Checked before = checked;
        if (before != null) {
            synchronized (CLAIMS) { // Another replica may have taken the directory since the check.
                owner.checkMayClaim(directory, before.hasExistingData(), before.isInUse());
                owner.claim(directory);
            }
        }
        isClaimed = true;
        for (Path entry : Directories.list(directory.saves())) {
            if (String.valueOf(entry.getFileName()).startsWith(CapturedCheckpoint.PREFIX)) {
                new CheckpointLayout(entry).delete();
            }
        }
    }

    /** Links the files of the existing data, so that they outlive a mistake in {@code save} or {@code load}. */
    public Path keepExistingData() throws IOException {
        Path kept = directory.saves().resolve(StoreOwner.EXISTING_DATA);
        for (int number = 2; Files.exists(kept); number++) { // The earlier one may be the only copy of other data.
            kept = kept.resolveSibling(StoreOwner.EXISTING_DATA + "-" + number);
        }
        Directories.create(directory.saves());
        StoreDirectory.link(directory.live(), OwnerOnly.createDirectory(kept));
        for (Path subdirectory : Directories.directories(kept)) {
            Directories.sync(subdirectory);
        }
        Directories.sync(kept);
        return kept;
    }

    // ---- new saves

    /**
     * Makes a save durable, and the newest snapshot.
     *
     * @param libraryState writes the part of the snapshot that precedes the application's data
     * @param isUnverified whether the previous save stays as a fallback
     */
    public Id publish(
            long slot, CapturedSave save, Snapshot libraryState, boolean isUnverified, BooleanSupplier isAbandoned)
            throws IOException {
        Save previous = saves.isEmpty() ? null : saves.getLast();
        SavedFiles files = SavedFiles.scan(
                save.layout().files(),
                previous == null ? null : previous.files,
                previous != null && previous.snapshot.isDamaged(),
                isAbandoned);
        save.layout().writeHead(libraryState, files.manifest());
        files.sync();
        return commit(slot, save.layout(), files, isUnverified).snapshot.id();
    }

    @Override
    public IncomingCheckpoint receive(Id id) {
        incoming.begin(id.slot());
        return new IncomingCheckpoint(
                id,
                () -> saves.stream()
                        .flatMap(save -> save.files.paths().stream())
                        .toList(),
                incoming.layout(),
                complete -> {
                    SavedFiles files =
                            SavedFiles.of(complete.layout().files(), complete.manifest(), complete.checksums());
                    commit(id.slot(), complete.layout(), files, true).isReceived = true;
                },
                incoming::interrupt);
    }

    /** The lock covers the whole change, so that no directory looks obsolete between its rename and its record. */
    private synchronized Save commit(long slot, CheckpointLayout written, SavedFiles files, boolean isUnverified)
            throws IOException {
        if (isClaimed) { // Another program may have deleted all saves, so that their directory is new.
            owner.claim(directory);
            Directories.sync(directory.saves().resolve(".."));
        }
        Directories.sync(written.head());
        Directories.sync(written.root());
        String name = PREFIX + slot + "-"
                + HexFormat.of().toHexDigits(ThreadLocalRandom.current().nextLong());
        CheckpointLayout layout = new CheckpointLayout(
                FileChanges.move(written.root(), directory.saves().resolve(name)));
        try {
            Directories.sync(directory.saves());
            DirectorySnapshot snapshot =
                    new DirectorySnapshot(group, slot, layout, files.manifest(), files.checksums());
            Id id = snapshot.id();
            byte[] record =
                    new SaveRecord(layout.root().toString(), id.bytes(), id.checksum(), files.checksums()).encode();
            try (Writer writer =
                    isUnverified && slot > verifiedSlot() ? createOnTrial(group, slot) : create(group, slot)) {
                writer.write(record, 0, record.length);
                Save save = new Save(writer.commit(), snapshot, files.movedTo(layout.files()));
                saves.add(save);
                return save;
            }
        } finally {
            findObsolete(); // After a failure, only the storage knows whether it has the record.
        }
    }

    /**
     * The storage does not know that the files of a verified save are lost, so it would drop an unverified replacement
     * that is no newer.
     */
    private long verifiedSlot() {
        try {
            Id verified = records.latest(group);
            return verified == null ? 0 : verified.slot();
        } catch (StorageException e) {
            return 0; // The storage knows of this loss.
        }
    }

    @Override
    public synchronized void settle(Id id) throws StorageException {
        Save save = find(id);
        if (save == null || save.record.slot() > verifiedSlot()) {
            super.settle(id);
        }
        findObsolete();
    }

    @Override
    public @Nullable Path filesOf(Id id) {
        Save save = find(id);
        return save == null ? null : save.files.root();
    }

    @Override
    public boolean isReceived(Id id) {
        Save save = find(id);
        return save != null && save.isReceived;
    }

    // ---- deletion

    /** The last save stays in any case, because it may be waiting for {@code load}. */
    private void findObsolete() {
        try {
            records.readAgain(group); // While a record is unreadable, any directory may be the one that it names.
            Set<Path> kept = new HashSet<>();
            addDirectory(records.latest(group), kept);
            addDirectory(records.onTrial(group), kept);
            needed = Set.copyOf(kept);
            if (!saves.isEmpty()) {
                kept.add(saves.getLast().directory());
            }
            for (Path entry : Directories.list(directory.saves())) {
                if (String.valueOf(entry.getFileName()).startsWith(PREFIX) && !kept.contains(entry)) {
                    obsolete.add(entry);
                }
            }
            saves.removeIf(save -> save.readers == 0 && !kept.contains(save.directory()));
        } catch (IOException e) {
            LOG.warn("the old saves in {} stay until the next save: {}", directory.saves(), FileErrors.explain(e));
        }
        wake.run();
    }

    private void addDirectory(@Nullable Id stored, Set<Path> directories) throws StorageException {
        if (stored == null) {
            return;
        }
        for (Save save : saves) {
            if (save.record.equals(stored)) {
                directories.add(save.directory());
                return;
            }
        }
        SaveRecord record = read(stored);
        if (record != null) {
            directories.add(directoryOf(record));
        }
    }

    @Override
    public void step(long executedSlot) {
        takeUnread().forEach(unneeded -> new CheckpointLayout(unneeded).delete());
        incoming.step(executedSlot);
    }

    private synchronized List<Path> takeUnread() {
        saves.removeIf(save -> save.readers == 0 && obsolete.contains(save.directory()));
        List<Path> unread = new ArrayList<>(obsolete);
        saves.forEach(save -> unread.remove(save.directory()));
        unread.forEach(obsolete::remove);
        return unread;
    }

    @Override
    public long dueNanos() {
        return incoming.dueNanos();
    }

    @Override
    public void close() {
        step(0);
    }

    @Override
    public SnapshotStore files() {
        return records;
    }

    @Override
    public void wakeBy(Runnable action) {
        wake = action;
        action.run();
    }

    // ---- health

    /** Looks at some files of the saves that a restart would load. A loss makes the member save again. */
    @Override
    public String checkStoreFiles() {
        String loss = "";
        for (Save save : saves) {
            if (needed.contains(save.directory()) && save.loss.isEmpty()) {
                String found = problemOf(save);
                if (!found.isEmpty() && needed.contains(save.directory())) { // It may have just become obsolete.
                    save.loss = found;
                    onDamage.accept(save.snapshot.id());
                }
            }
            if (needed.contains(save.directory()) && !save.loss.isEmpty()) {
                loss = "the save in " + save.directory() + " is damaged, and the member saves again: " + save.loss;
            }
        }
        return loss;
    }

    private String problemOf(Save save) {
        if (save.snapshot.isDamaged()) {
            return "a file is corrupt or unreadable";
        } else if (!Files.exists(save.snapshot.layout().head())) {
            return "its files are gone";
        }
        int count = save.files.modified().size();
        for (int left = Math.min(count, CHECKED_FILES); left > 0; left--) {
            String problem = save.files.problem(Math.floorMod(save.checked++, count));
            if (!problem.isEmpty()) {
                return problem;
            }
        }
        return "";
    }
}
