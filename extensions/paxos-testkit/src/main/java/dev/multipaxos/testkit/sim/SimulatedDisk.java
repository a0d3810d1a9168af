package dev.multipaxos.testkit.sim;

import dev.multipaxos.spi.StorageException;
import dev.multipaxos.storage.disk.Disk;
import dev.multipaxos.storage.disk.DiskFile;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory directory that tracks all changes since the last fsync, so that any part of those changes can survive a
 * power loss. Changes to the directory itself survive either in order up to some point, as in a journaling file system,
 * or as an arbitrary subset. A power loss may leave each sector of a file in the state that the sector had after any
 * one of the writes to it. Killing the process does not change the contents, and unsynced changes remain unsynced.
 *
 * <p>The disk can <i>fail</i> and report an error, or be silently <i>corrupted</i>. The storage must detect corruption
 * no later than the node's next start.
 */
final class SimulatedDisk implements Disk {

    /** The power failed in the middle of an operation. */
    static final class PowerLost extends RuntimeException {
        private static final long serialVersionUID = 1;
    }

    // The storage need not detect a lost journal write until two fsyncs have completed: the fsync of the lost write,
    // and the fsync of the next write.
    private static final int SYNCS_UNTIL_MARKED = 2;

    private final String path;
    private TreeMap<String, FileContent> names = new TreeMap<>();
    private TreeMap<String, FileContent> syncedNames = new TreeMap<>();
    private final List<Consumer<Map<String, FileContent>>> unsyncedNames = new ArrayList<>();
    private boolean locked;

    // Behavior.
    private @Nullable SplittableRandom shortWrites;
    private boolean namesInAnyOrder;
    private boolean liesAfterFailure;

    // Scheduled failures.
    private int failsIn = -1; // writes and fsyncs until one fails
    private int readFailsIn = -1; // reads until one fails
    private int powerLostIn = -1; // operations until the power fails
    private int powerLostAfterRename = -1; // operations until the power fails, counted from the next rename
    private int powerLostAfterMark = -1; // the same, counted from the next write to the header of a moved file
    private int freeBytes = Integer.MAX_VALUE; // bytes by which files can still grow
    private boolean staysFull;
    private boolean failed;
    private boolean readFailed;
    private boolean powerLost;

    // Corruption.
    private @Nullable SplittableRandom losesNextWrite;
    private boolean misdirects; // whether the lost write lands elsewhere
    private boolean shows; // whether the power fails as soon as data after the lost write is durable
    private int showsIn; // the number of fsyncs between the lost write and that power loss
    private final List<String> lostFiles = new ArrayList<>();
    private boolean areStoresMissing;
    private boolean hasCorruptBytes;
    private boolean damaged;
    private boolean found;

    SimulatedDisk(String path) {
        this.path = path;
    }

    // ---- fault injection ----

    /** Makes one of the next writes or fsyncs fail. */
    void failIn(int operations) {
        failsIn = operations;
    }

    /** Schedules a power loss at one of the next operations. */
    void losePowerIn(int operations) {
        powerLostIn = operations;
    }

    /**
     * Schedules a power loss soon after the next rename. This reveals a file that was renamed before its contents were
     * durable.
     */
    void losePowerAfterRename(int operations) {
        powerLostAfterRename = operations;
    }

    /** Schedules a power loss soon after a write to the header of a file that has left this directory. */
    void losePowerAfterMark(int operations) {
        powerLostAfterMark = operations;
    }

    /** Enables the disk faults that were selected for this run. */
    void behave(Scenario swarm, SplittableRandom random) {
        shortWrites = swarm.has(Fault.SHORT_WRITE) ? random.split() : null;
        namesInAnyOrder = swarm.has(Fault.REORDERED_NAMES);
        liesAfterFailure = swarm.has(Fault.LYING_PAGE_CACHE);
    }

    /** Makes one of the next reads fail. */
    void failReadIn(int reads) {
        readFailsIn = reads;
    }

    /** Limits the growth of files to this many bytes until {@link #freeSpace} is called. */
    void fill(int bytes) {
        freeBytes = bytes;
    }

    void freeSpace() {
        freeBytes = staysFull ? 0 : Integer.MAX_VALUE;
    }

    /** Fills the disk until {@link #heal}, as a program would that takes all space that becomes free. */
    void keepFull() {
        staysFull = true;
        freeBytes = 0;
    }

    boolean staysFull() {
        return staysFull;
    }

    /** Cancels all scheduled failures, but keeps the disk full if it is short of space. */
    void freeze() {
        boolean isShort = freeBytes != Integer.MAX_VALUE;
        heal();
        if (isShort) {
            keepFull();
        }
    }

    /** Sets whether the files of this machine's stores are gone. Open stores continue to work. */
    void setStoresMissing(boolean areMissing) {
        areStoresMissing = areMissing;
    }

    boolean areStoresMissing() {
        return areStoresMissing;
    }

    /** {@return whether the content of a file may have been corrupted} A deleted file does not count. */
    boolean hasCorruptBytes() {
        return hasCorruptBytes;
    }
    /** {@return whether a failure was injected since the last {@link #release}} */
    boolean hasFailed() {
        return failed;
    }

    /** {@return whether the power has failed in an operation since the last {@link #release}} */
    boolean hasLostPower() {
        return powerLost;
    }

    /** {@return whether a read has failed since the last {@link #release}, even if the node tolerated it} */
    boolean hasFailedToRead() {
        return readFailed;
    }

    /** Clears the record of a failure that the process has survived, such as a failure to write a snapshot. */
    void clearFailure() {
        failed = false;
    }

    /** {@return whether the page cache is lost when a failure ends the process} */
    boolean losesCacheNow() {
        return powerLost || !liesAfterFailure;
    }

    /** Records that the process using the disk has exited. Its writes remain, synced or not. */
    void release() {
        locked = false;
        failed = false;
        readFailed = false;
        failsIn = -1;
        readFailsIn = -1;
        powerLostIn = -1;
        powerLostAfterRename = -1;
        powerLostAfterMark = -1;
        powerLost = false;
        showsIn = 0;
    }

    /** Cancels all scheduled failures. */
    void heal() {
        failsIn = -1;
        readFailsIn = -1;
        powerLostIn = -1;
        powerLostAfterRename = -1;
        shortWrites = null;
        losesNextWrite = null;
        showsIn = 0;
        staysFull = false;
        freeSpace();
    }

    // ---- corruption ----

    /**
     * Corrupts stored data, if any file has bytes that the simulation is allowed to corrupt. In half of the calls, only
     * journal segments and snapshots are candidates. These files make up only a small share of the bytes on the disk,
     * so they would otherwise rarely be picked.
     */
    void rot(SplittableRandom random) {
        boolean anywhere = random.nextBoolean();
        List<FileContent> files = new ArrayList<>();
        names.forEach((name, file) -> {
            if (anywhere || name.startsWith("journal-") || name.startsWith("snapshot-")) {
                files.add(file);
            }
        });
        if (!anywhere && !files.isEmpty()) {
            rot(List.of(files.get(random.nextInt(files.size()))), random);
        } else {
            rot(files, random);
        }
    }

    private void rot(List<FileContent> files, SplittableRandom random) {
        int bytes = files.stream().mapToInt(FileContent::damageableTo).sum();
        int at = bytes == 0 ? 0 : random.nextInt(bytes);
        for (FileContent file : files) {
            if (at < file.damageableTo()) {
                file.rot(at, random);
                hasCorruptBytes = true;
                damaged = true;
                return;
            }
            at -= file.damageableTo();
        }
    }

    /**
     * Deletes a segment or a snapshot, as another program might. A process that has the file open can go on using it,
     * and a power loss may bring the file back.
     */
    void loseFile(SplittableRandom random) {
        List<String> files = names.keySet().stream()
                .filter(name -> isSegment(name) || (name.startsWith("snapshot-") && !name.endsWith(".new")))
                .toList();
        if (!files.isEmpty()) {
            String name = files.get(random.nextInt(files.size()));
            change(map -> map.remove(name));
            lostFiles.add(name);
            damaged = true;
        }
    }

    /** {@return the files that {@link #loseFile} has deleted} */
    List<String> lostFiles() {
        return List.copyOf(lostFiles);
    }

    /** Makes the disk acknowledge the next write but drop it, or write it to the wrong place. */
    void loseNextWrite(SplittableRandom random, boolean toAnotherPlace) {
        damaged = true;
        hasCorruptBytes = true;
        losesNextWrite = random;
        misdirects = toAnotherPlace;
    }

    /**
     * Makes {@link #loseNextWrite} drop the next journal write rather than the next write to any file. Also schedules a
     * power loss two journal fsyncs after the dropped write. From that moment on, the storage is required to detect the
     * missing write.
     */
    void losePowerWhenMarked() {
        shows = true;
    }

    /**
     * {@return whether the disk has corrupted data; the storage must detect the corruption unless it overwrites that
     * data first}
     */
    boolean isDamaged() {
        return damaged;
    }

    /**
     * {@return whether this failure reports the injected corruption, in which case the node cannot restart and must be
     * replaced}
     */
    boolean isFound(Throwable failure) {
        boolean names = failure instanceof StorageException named
                && (named.code() == StorageException.Code.DAMAGED
                        || named.code() == StorageException.Code.MISSING_FILE);
        found |= damaged && names;
        return damaged && names;
    }

    /** Records that the storage detected corruption and the node continues to run. */
    void markDetected() {
        found = true;
    }

    /** {@return whether the storage has detected the corruption} */
    boolean wasFound() {
        return found;
    }

    private boolean isLost(FileContent content, byte[] bytes) {
        SplittableRandom random = losesNextWrite;
        if (shows && !content.isBatch(bytes)) {
            return false;
        }
        losesNextWrite = null;
        if (random != null && shows) {
            showsIn = SYNCS_UNTIL_MARKED;
            shows = false;
        }
        if (random != null && misdirects) {
            List<FileContent> files = List.copyOf(names.values());
            FileContent victim = files.get(random.nextInt(files.size()));
            int sector = random.nextInt(1 + victim.size() / FileContent.SECTOR_BYTES);
            victim.hide(sector * FileContent.SECTOR_BYTES, bytes);
        }
        return random != null;
    }

    /** Simulates a power loss: a random part of the unsynced changes survives. */
    void losePower(SplittableRandom random) {
        int sectorBytes = random.nextBoolean() ? 512 : 4096;
        int kept = random.nextInt(unsyncedNames.size() + 1);
        for (int i = 0; i < unsyncedNames.size(); i++) {
            if (namesInAnyOrder ? random.nextBoolean() : i < kept) {
                unsyncedNames.get(i).accept(syncedNames);
            }
        }
        unsyncedNames.clear();
        names = new TreeMap<>(syncedNames);
        for (FileContent content : names.values()) {
            content.losePower(random, sectorBytes);
        }
    }

    /** {@return an independent copy of this disk} */
    SimulatedDisk copy() {
        SimulatedDisk copy = new SimulatedDisk(path);
        copy.become(this);
        return copy;
    }

    /**
     * Replaces this disk's contents with the contents of another disk. The new contents are treated as fully synced.
     */
    void become(SimulatedDisk other) {
        names.clear();
        other.names.forEach((name, content) -> {
            FileContent copy = content.copy();
            copy.sync();
            names.put(name, copy);
        });
        syncedNames = new TreeMap<>(names);
        unsyncedNames.clear();
    }

    /** Durably moves a file to another directory. A process that has the file open goes on using it. */
    void move(String name, SimulatedDisk target) throws NoSuchFileException {
        FileContent moved = content(name);
        change(map -> map.remove(name));
        syncedNames = new TreeMap<>(names);
        unsyncedNames.clear();
        target.change(map -> map.put(name, moved));
        target.syncedNames = new TreeMap<>(target.names);
        target.unsyncedNames.clear();
    }

    private void step() {
        if (powerLostIn >= 0 && --powerLostIn < 0) {
            failed = true;
            powerLost = true;
            powerLostIn = 0; // all later operations fail too
            throw new PowerLost();
        }
    }

    /**
     * Counts a write to other files on the same machine, such as a state machine's store. The power may also fail
     * during such a write.
     */
    void countExternalWrite() {
        step();
    }

    /** Records that the machine's files outside this directory, such as a state machine's store, were all lost. */
    void markExternalDataLost() {
        damaged = true;
    }

    private void mayFail(String what) throws IOException {
        if (failsIn >= 0 && --failsIn < 0) {
            failed = true;
            throw new IOException("input/output error in a " + what);
        }
    }

    private void releaseBytes(int bytes) {
        freeBytes += freeBytes == Integer.MAX_VALUE || staysFull ? 0 : bytes;
    }

    private void change(Consumer<Map<String, FileContent>> change) {
        change.accept(names);
        unsyncedNames.add(change);
    }

    private FileContent content(String name) throws NoSuchFileException {
        FileContent content = names.get(name);
        if (content == null) {
            throw new NoSuchFileException(describe(name));
        }
        return content;
    }

    // ---- operations of the storage ----

    @Override
    public void createDirectory() {
        step();
    }

    @Override
    public List<String> list() {
        step();
        return List.copyOf(names.keySet());
    }

    @Override
    public DiskFile create(String name) throws IOException {
        step();
        if (names.containsKey(name)) {
            throw new IOException(describe(name) + " exists");
        }
        FileContent content = new FileContent(isJournal(name));
        change(map -> map.put(name, content));
        return new SimulatedFile(content, true);
    }

    private static boolean isJournal(String name) {
        return name.startsWith("journal-");
    }

    private static boolean isSegment(String name) {
        return isJournal(name) && name.endsWith(".log");
    }

    /** {@return whether any journal segment reuses the file of an earlier segment that was trimmed} */
    boolean holdsSegmentUsedAgain() {
        return names.entrySet().stream()
                .anyMatch(file -> isSegment(file.getKey()) && file.getValue().isUsedAgain());
    }

    @Override
    public DiskFile open(String name, boolean writable) throws IOException {
        step();
        return new SimulatedFile(content(name), writable);
    }

    @Override
    public DiskFile openPastCache(String name) throws IOException {
        step();
        return new SimulatedFile(content(name).onDisk(), false);
    }

    @Override
    public void rename(String from, String to) throws IOException {
        step();
        if (powerLostAfterRename >= 0) {
            powerLostIn = powerLostAfterRename;
            powerLostAfterRename = -1;
        }
        FileContent moved = content(from);
        if (isJournal(to)) {
            moved.becomeJournal();
        }
        if (isSegment(from)) {
            moved.useAgain();
        }
        FileContent replaced = names.get(to);
        releaseBytes(replaced == null ? 0 : replaced.size());
        change(map -> {
            map.remove(from);
            map.put(to, moved);
        });
    }

    @Override
    public void delete(String name) throws IOException {
        step();
        releaseBytes(content(name).size());
        change(map -> map.remove(name));
    }

    @Override
    public void syncDirectory() throws IOException {
        step();
        mayFail("directory sync");
        syncedNames = new TreeMap<>(names);
        unsyncedNames.clear();
    }

    @Override
    public @Nullable Closeable lock(String name) {
        step();
        if (locked) {
            return null;
        }
        locked = true;
        return () -> locked = false;
    }

    @Override
    public long usableBytes() {
        return freeBytes == Integer.MAX_VALUE ? Long.MAX_VALUE : freeBytes;
    }

    @Override
    public boolean isLocked(String name) {
        return locked;
    }

    @Override
    public @Nullable Object fileKey(String name) {
        return names.get(name);
    }

    @Override
    public String describe(String name) {
        return path + "/" + name;
    }

    private final class SimulatedFile implements DiskFile {
        private final FileContent content;
        private final boolean writable;

        SimulatedFile(FileContent content, boolean writable) {
            this.content = content;
            this.writable = writable;
        }

        @Override
        public long size() {
            return content.size();
        }

        @Override
        public int read(ByteBuffer target, long position) throws IOException {
            if (readFailsIn >= 0 && --readFailsIn < 0) {
                failed = true;
                readFailed = true;
                throw new IOException("input/output error in a read");
            }
            if (position >= content.size()) {
                return -1;
            }
            int count = Math.min(target.remaining(), content.size() - (int) position);
            target.put(content.bytes(), (int) position, count);
            return count;
        }

        @Override
        public long write(ByteBuffer[] sources, long position) throws IOException {
            mustBeWritable();
            int wanted = 0;
            for (ByteBuffer source : sources) {
                wanted += source.remaining();
            }
            int count = wanted;
            if (shortWrites != null && wanted > 1 && shortWrites.nextInt(4) == 0) {
                count = 1 + shortWrites.nextInt(wanted - 1);
            }
            byte[] bytes = new byte[count];
            int at = 0;
            for (ByteBuffer source : sources) {
                int some = Math.min(count - at, source.remaining());
                source.get(bytes, at, some);
                at += some;
            }
            int sizeAfter = Math.max(content.size(), (int) position + count);
            allocateBytes(sizeAfter - content.size());
            content.write((int) position, bytes, sizeAfter, isLost(content, bytes));
            if (powerLostAfterMark >= 0 && position == 0 && !names.containsValue(content)) {
                powerLostIn = powerLostAfterMark;
                powerLostAfterMark = -1;
            }
            step(); // a write that never returns may have reached the disk
            mayFail("write");
            return count;
        }

        @Override
        public void truncate(long size) throws IOException {
            mustBeWritable();
            if (size < content.size()) {
                releaseBytes(content.size() - (int) size);
                content.write((int) size, new byte[content.size() - (int) size], (int) size, false);
            }
            step();
            mayFail("truncate");
        }

        @Override
        public void sync(boolean metadata) throws IOException {
            step();
            try {
                mayFail("force");
            } catch (IOException e) {
                if (liesAfterFailure) {
                    content.failSync();
                }
                throw e;
            }
            content.sync();
            if (content.isJournal() && showsIn > 0 && --showsIn == 0) {
                losePowerIn(0);
            }
        }

        private void allocateBytes(int bytes) throws IOException {
            if (bytes > freeBytes) {
                failed = true;
                throw new IOException("no space left on device");
            }
            freeBytes -= freeBytes == Integer.MAX_VALUE ? 0 : bytes;
        }

        private void mustBeWritable() {
            if (!writable) {
                throw new IllegalStateException("the file is open for reading only");
            }
        }

        @Override
        public void close() {}
    }
}
