package dev.multipaxos.storage.directory;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.spi.StorageException.Code;
import dev.multipaxos.storage.crypto.Keyring;
import dev.multipaxos.storage.crypto.SegmentKeys;
import dev.multipaxos.storage.disk.Disk;
import dev.multipaxos.storage.disk.DiskFile;
import dev.multipaxos.storage.format.BoundsTracker;
import dev.multipaxos.storage.format.ChainedCrc;
import dev.multipaxos.storage.format.IdentityFile;
import dev.multipaxos.storage.format.JournalBounds;
import dev.multipaxos.storage.format.Manifest;
import dev.multipaxos.storage.format.Segment;
import dev.multipaxos.storage.format.SegmentHeader;
import dev.multipaxos.storage.format.SegmentScan;
import dev.multipaxos.storage.format.SnapshotName;
import dev.multipaxos.storage.io.ReadBuffer;
import dev.multipaxos.storage.io.RedundantFile;
import dev.multipaxos.storage.io.StorageErrors;
import dev.multipaxos.storage.io.Writes;
import dev.multipaxos.util.OneLineLog;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Manages the two metadata files of a data directory. The identity file records which node owns the directory, and the
 * manifest lists the segments of the journal.
 *
 * <p><b>Formatting</b> writes the first segment, then the manifest, then the identity. Each file is made durable before
 * the next file is written. As long as the identity file does not exist, the node has made no promise, so an
 * interrupted formatting can safely start again. However, if a directory has no identity file but shows signs of use,
 * then the identity file has been lost. Such a directory is not formatted again.
 *
 * <p><b>Opening</b> validates the directory before any file is modified.
 */
public final class StorageDirectory {
    /** The name of the lock file. */
    public static final String LOCK = "LOCK";

    private static final int STARTUP_SEGMENT_BYTES = 8 << 20;

    /** The error text for a segment for which {@link #isOmitted} is true. */
    public static final String OMITTED = "it holds records but " + Manifest.FILE + " does not list it, so "
            + Manifest.FILE + " is an old copy or this file is from another directory";

    private static final String REWRITTEN = "{}: is missing, corrupt or stale, and is written again";

    private static final OneLineLog LOG = OneLineLog.of(StorageDirectory.class);

    private final Disk disk;
    private final LongSupplier random;
    private final int segmentBytes;
    private final DiskReserve diskReserve;
    private final Keyring keyring;
    private final BoundsTracker bounds = new BoundsTracker();
    private boolean isSalvaged;
    private boolean lacksLastSegment;
    private @Nullable IdentityFile identityFile;
    private volatile @Nullable Manifest manifest; // Replaced by the storage thread.
    private ByteBuffer writtenManifest = ByteBuffer.allocate(0); // Spares each periodic check the encoding.

    public StorageDirectory(Disk disk, LongSupplier random, int segmentBytes, Keyring keyring) {
        this.disk = disk;
        this.random = random;
        this.segmentBytes = segmentBytes;
        this.diskReserve = new DiskReserve(disk, segmentBytes);
        this.keyring = keyring;
    }

    public Disk disk() {
        return disk;
    }

    public DiskReserve diskReserve() {
        return diskReserve;
    }

    public Keyring keyring() {
        return keyring;
    }

    /** {@return the bounds for the next manifest} Each durable batch and each segment must be added to them. */
    public BoundsTracker bounds() {
        return bounds;
    }

    /** {@return whether the directory was opened with {@link #salvage}} */
    public boolean isSalvaged() {
        return isSalvaged;
    }

    /** {@return whether a salvaged directory has lost the last segment that its manifest lists, or the end of it} */
    public boolean lacksLastSegment() {
        return lacksLastSegment;
    }

    public IdentityFile owner() {
        return opened(identityFile);
    }

    public Manifest manifest() {
        return opened(manifest);
    }

    private static <T> T opened(@Nullable T value) {
        if (value == null) {
            throw new IllegalStateException("the directory was not opened");
        }
        return value;
    }

    /** {@return the id for a new segment} */
    long newSegment() {
        return nonZero(random);
    }

    /** {@return the normal size of a new segment} A segment is larger if its content needs more space. */
    int segmentBytes() {
        return segmentBytes;
    }

    /**
     * {@return the size of a segment that is created during startup} Startup waits until this segment is filled with
     * zeros, so the segment is small. If free space is scarce, the segment has the normal size instead, which claims
     * the space before other programs can take it.
     */
    int startupSegmentBytes() throws IOException {
        return segmentBytes > STARTUP_SEGMENT_BYTES && disk.usableBytes() / SpaceGauge.WARN_SEGMENTS >= segmentBytes
                ? STARTUP_SEGMENT_BYTES
                : segmentBytes;
    }

    /** Opens the locked directory, and returns true if this call formatted it. */
    public boolean open(int node, Bytes bootstrapRecord) throws IOException {
        keyring.choose();
        restoreFromCopies();
        boolean formatted = !disk.list().contains(IdentityFile.FILE);
        if (formatted) {
            checkUnused(disk.list());
            format(node, bootstrapRecord);
        }
        List<String> names = disk.list();
        RedundantFile.Content identity = identityFile(disk, IdentityFile.FORMAT).read();
        IdentityFile found = IdentityFile.decode(identity);
        checkOwner(found, node, bootstrapRecord);
        if (!names.contains(Manifest.FILE)) {
            throw StorageErrors.missing(disk.describe(Manifest.FILE), "it lists the segments of the journal");
        }
        Manifest listed = readManifest();
        if (listed.storageId() != found.storageId()) {
            throw StorageErrors.damaged(
                    disk.describe(Manifest.FILE), "it belongs to a different storage than " + IdentityFile.FILE);
        }
        String abandoned = findAbandoned(disk, names, listed, found);
        if (abandoned != null) {
            throw StorageErrors.abandoned(disk.describe(abandoned));
        }
        boolean trimUnfinished = checkSegments(names, listed, found);
        List<String> journal = new ArrayList<>();
        for (String name : listed.names()) {
            journal.add(names.contains(name) ? name : TailCopy.unfinished(name));
        }
        new KeyCheck(disk, keyring).run(journal, names, found.cluster());
        if (trimUnfinished || !names.containsAll(listed.names())) {
            // Make the manifest durable, because the previous process may have stopped before doing so. The code below
            // deletes and renames segments. If a power loss then restored the older manifest, that manifest would no
            // longer match the files.
            disk.syncDirectory();
        }
        finishCopies(names, listed);
        long boots = Math.max(listed.bootCount(), new BootCountScanner(disk, found).last(listed.segments()));
        identityFile = found;

        if (names.contains(ClosedFile.FILE)) {
            disk.delete(ClosedFile.FILE); // Writing the manifest makes this durable.
        }
        removeOrphans(disk.list(), listed);
        diskReserve.open();
        if (!identity.whole()) {
            LOG.warn(
                    "{}: one of its two copies was damaged and has been repaired from the other copy",
                    disk.describe(IdentityFile.FILE));
            write(found);
        }
        write(listed.booted(boots + 1));
        return formatted;
    }

    /**
     * Opens the locked directory only to read what is left of its journal, and accepts any loss. The segments are
     * found by their headers, so the manifest may be lost or stale.
     */
    public void salvage(int node, Bytes bootstrapRecord) throws IOException {
        keyring.choose();
        restoreFromCopies();
        IdentityFile found =
                IdentityFile.decode(identityFile(disk, IdentityFile.FORMAT).read());
        checkOwner(found, node, bootstrapRecord);
        RedundantFile.Content content = manifestFile(disk).readUnlessLost();
        Manifest listed = content == null ? Manifest.first(found.storageId(), 0) : Manifest.decode(content);
        List<String> names = disk.list();
        finishCopies(names, listed);
        List<SegmentHeader> left = new ArrayList<>();
        for (String name : disk.list()) {
            SegmentHeader header = Segment.isName(name) ? header(disk, name) : null;
            if (header != null
                    && header.belongsTo(found, header.segment())
                    && Segment.name(header.segment()).equals(name)
                    && header.logicalStart() >= listed.start()
                    && hasRecords(disk, name)) {
                left.add(header);
            }
        }
        // If recovery has copied all records of a segment, the copy begins at the same position.
        List<Long> ids = left.stream()
                .filter(header -> left.stream()
                        .noneMatch(next -> next.previousSegment() == header.segment()
                                && next.logicalStart() == header.logicalStart()))
                .sorted(Comparator.comparingLong(SegmentHeader::logicalStart))
                .map(SegmentHeader::segment)
                .toList();
        String last = Segment.name(listed.segments().get(listed.segments().size() - 1));
        SegmentHeader lastHeader = header(disk, last);
        // A stale manifest says nothing about the end, because its last segment may have been trimmed since.
        boolean isStale = left.stream()
                .anyMatch(header -> header.logicalStart() > listed.start()
                        && !listed.segments().contains(header.segment()));
        try (DiskFile file = Segment.open(disk, last)) {
            lacksLastSegment = content != null && !isStale && (lastHeader == null || file.size() < lastHeader.bytes());
        }
        JournalBounds known = listed.bounds();
        if (known != null) {
            known.groups().forEach(bounds::add);
        }
        Manifest salvaged = new Manifest(
                0, found.storageId(), Integer.MAX_VALUE, listed.durable(), ids, listed.start(), listed.trims());
        new KeyCheck(disk, keyring).run(salvaged.names(), names, found.cluster());
        identityFile = found;
        manifest = salvaged;
        isSalvaged = true;
    }

    /** {@return the identity of a directory, without opening the storage; null if the directory is not formatted} */
    public static @Nullable IdentityFile owner(Disk disk) throws IOException {
        ClosedFile copies = ClosedFile.read(disk);
        if (copies != null) {
            return copies.identity();
        } else if (!disk.list().contains(IdentityFile.FILE)) {
            return null;
        }
        RedundantFile.Content identity = identityFile(disk, IdentityFile.FORMAT).read();
        return IdentityFile.decode(identity);
    }

    /** Durably replaces the bootstrap record. */
    public void replaceBootstrapConfig(Bytes bootstrapRecord) throws IOException {
        IdentityFile before = owner();
        IdentityFile next = new IdentityFile(
                before.node(), before.storageId(), before.formattedWith(), bootstrapRecord, before.required());
        write(next);
        identityFile = next;
        LOG.info(
                "{}: bootstrapped again, as cluster {}",
                path(),
                Long.toHexString(IdentityFile.cluster(bootstrapRecord)));
    }

    /** Durably records the requirements for opening the directory, such as a minimum version of the library. */
    public void require(Bytes few) throws IOException {
        IdentityFile before = owner();
        IdentityFile next = new IdentityFile(
                before.node(), before.storageId(), before.formattedWith(), before.replacedBootstrapRecord(), few);
        write(next);
        identityFile = next;
    }

    private void write(IdentityFile next) throws IOException {
        identityFile(disk, next.format()).write(next.encode(), diskReserve);
    }

    /** Durably replaces the manifest and adds the current bounds to it, even on a full disk. */
    public void replaceManifest(Manifest next) throws IOException {
        checkNotTakenOver();
        write(next.bounded(bounds.of(next, 0, 0)));
    }

    /** Durably records that the journal ends at a position, with the given batch and CRC. */
    public void recordEnd(long position, long lastBatch, int lastCrc) throws IOException {
        Manifest next = manifest().durableTo(position);
        write(next.bounded(bounds.of(next, lastBatch, lastCrc)));
        new ClosedFile(owner(), manifest()).write(disk, diskReserve);
    }

    private void restoreFromCopies() throws IOException {
        ClosedFile copies = ClosedFile.read(disk);
        if (copies != null) {
            restore(
                    manifestFile(disk).readUnlessLost(),
                    identityFile(disk, IdentityFile.FORMAT).readUnlessLost(),
                    copies);
        }
    }

    /**
     * Rewrites the identity file and the manifest from memory if they are missing, corrupt or stale.
     *
     * @throws StorageException if another process has opened the directory
     */
    public void restoreMetadata() throws IOException {
        RedundantFile.Content listed;
        RedundantFile.Content identity;
        try {
            listed = manifestFile(disk).readUnlessLost();
            identity = identityFile(disk, IdentityFile.FORMAT).readUnlessLost();
        } catch (IOException e) {
            LOG.debug("{}: the metadata files could not be checked", path(), e); // The next check tries again.
            return;
        }
        if (differs(listed, writtenManifest) || differs(identity, owner().encode())) {
            checkIsOwn(listed);
            restore(listed, identity, new ClosedFile(owner(), manifest()));
        }
    }

    /**
     * Throws if the lock file was lost, and another process has opened the directory. Such a process raises the boot
     * count before it reads the journal. If this method returns, it therefore finds all records that are durable now.
     */
    public void checkNotTakenOver() throws IOException {
        if (disk.hasLostLock(LOCK)) {
            checkIsOwn(manifestFile(disk).readUnlessLost());
        }
    }

    private void checkIsOwn(RedundantFile.@Nullable Content listed) throws StorageException {
        Manifest found = listed == null ? null : Manifest.decode(listed);
        if (found != null
                && (found.storageId() != owner().storageId()
                        || found.bootCount() > manifest().bootCount())) {
            throw StorageErrors.takenOver(path());
        }
    }

    private void restore(
            RedundantFile.@Nullable Content listed, RedundantFile.@Nullable Content identity, ClosedFile current)
            throws IOException {
        if (differs(identity, current.identity().encode())) {
            LOG.warn(REWRITTEN, disk.describe(IdentityFile.FILE));
            write(current.identity());
        }
        if (differs(listed, current.manifest().encode())) {
            LOG.warn(REWRITTEN, disk.describe(Manifest.FILE));
            write(current.manifest());
        }
    }

    private static boolean differs(RedundantFile.@Nullable Content found, ByteBuffer payload) {
        return found == null || !found.whole() || !found.payload().rewind().equals(payload);
    }

    private void write(Manifest next) throws IOException {
        ByteBuffer payload = next.encode();
        manifestFile(disk).write(payload, diskReserve);
        writtenManifest = payload;
        manifest = next;
    }

    /** Throws if the directory has lost its identity file, and so only appears to be empty. */
    public void checkUnusedIfUnformatted() throws IOException {
        List<String> names = disk.list();
        if (!names.contains(IdentityFile.FILE)) {
            checkUnused(names);
        }
    }

    /**
     * Checks that a directory without an identity file has never been used. It may hold only the files that an
     * interrupted formatting left.
     */
    private void checkUnused(List<String> names) throws IOException {
        String path = disk.describe(IdentityFile.FILE);
        for (String name : names) {
            if (Segment.isName(name) && hasRecords(disk, name)) {
                throw StorageErrors.missing(
                        path, "it identifies the directory's owner, and " + name + " holds records");
            }
            if (SnapshotName.parse(name) != null) {
                throw StorageErrors.missing(
                        path, "it identifies the directory's owner, and " + name + " is a snapshot");
            }
        }
        if (names.contains(Manifest.FILE) && readManifest().bootCount() > 0) {
            throw StorageErrors.missing(
                    path, "it identifies the directory's owner, and the manifest shows that the directory was in use");
        }
    }

    private void format(int node, Bytes bootstrapRecord) throws IOException {
        for (String name : disk.list()) {
            if (isOurs(name)) {
                disk.delete(name);
            }
        }
        disk.syncDirectory();
        IdentityFile fresh = new IdentityFile(node, nonZero(random), bootstrapRecord);
        long segment = nonZero(random);
        SegmentHeader header = new SegmentHeader(
                node,
                fresh.cluster(),
                fresh.storageId(),
                segment,
                startupSegmentBytes(),
                0,
                0,
                0,
                0,
                1,
                false,
                SegmentKeys.of(keyring.beginSegment()));
        try (DiskFile file = disk.create(Segment.name(segment))) {
            Writes.zeros(file, 0, header.bytes());
            Writes.all(file, header.encode(), 0);
            file.sync(true);
        }
        disk.syncDirectory();
        manifestFile(disk).write(Manifest.first(fresh.storageId(), segment).encode());
        write(fresh);
        LOG.info("{}: formatted for node {}, storage id {}", path(), node, Long.toHexString(fresh.storageId()));
    }

    private void checkOwner(IdentityFile found, int node, Bytes bootstrapRecord) throws StorageException {
        if (found.node() != node) {
            throw new StorageException(
                    Code.FOREIGN,
                    path() + " belongs to node " + found.node() + ", not to node " + node
                            + ". Give each node its own directory.",
                    null);
        }
        if (!found.bootstrapRecord().equals(bootstrapRecord)) {
            throw new StorageException(
                    Code.FOREIGN,
                    path() + " was bootstrapped as cluster "
                            + Long.toHexString(IdentityFile.cluster(found.bootstrapRecord()))
                            + ", but this node was started with different members, quorums or limits, which define"
                            + " cluster " + Long.toHexString(IdentityFile.cluster(bootstrapRecord))
                            + ". Start it with the configuration that the cluster was bootstrapped with.",
                    null);
        }
    }

    /**
     * {@return whether the directory may still hold the file of a trimmed segment, which the manifest no longer lists}
     */
    private boolean checkSegments(List<String> names, Manifest listed, IdentityFile found) throws IOException {
        Set<String> there = new HashSet<>(names);
        Set<String> expected = listed.names();
        for (int i = 0; i < listed.segments().size(); i++) {
            String name = Segment.name(listed.segments().get(i));
            if (!there.contains(name) && !there.contains(TailCopy.unfinished(name)) && !listed.covers(i)) {
                throw StorageErrors.missing(disk.describe(name), "it is a part of the journal");
            }
        }
        List<SegmentHeader> unlisted = new ArrayList<>();
        for (String name : names) {
            if (!expected.contains(name) && isOmitted(disk, name, listed, found, unlisted::add)) {
                throw StorageErrors.damaged(disk.describe(name), OMITTED);
            }
        }
        return unlisted.stream()
                .anyMatch(header ->
                        header.logicalStart() <= listed.start() && there.contains(Segment.name(header.segment())));
    }

    /**
     * {@return an {@linkplain SegmentHeader#abandon abandoned} segment whose successor the manifest does not know; null
     * if there is none} The journal then continues in another directory.
     */
    public static @Nullable String findAbandoned(Disk disk, List<String> names, Manifest listed, IdentityFile found)
            throws IOException {
        Set<String> sealed = listed.names();
        sealed.remove(Segment.name(listed.segments().get(listed.segments().size() - 1)));
        for (String name : names) {
            if (Segment.isName(name) && !sealed.contains(name)) {
                try (DiskFile file = Segment.open(disk, name)) {
                    if (SegmentHeader.isAbandoned(file) && !isTrimmed(disk, name, listed, found)) {
                        return name;
                    }
                }
            }
        }
        return null;
    }

    /** {@return whether an unlisted file is a segment that the manifest should list} */
    public static boolean isOmitted(Disk disk, String name, Manifest listed, IdentityFile found) throws IOException {
        return isOmitted(disk, name, listed, found, header -> {});
    }

    private static boolean isOmitted(
            Disk disk, String name, Manifest listed, IdentityFile found, Consumer<SegmentHeader> headers)
            throws IOException {
        return Segment.isName(name) && hasRecords(disk, name, headers) && !isTrimmed(disk, name, listed, found);
    }

    /**
     * Renames the segments that {@link TailCopy} wrote under temporary names, so that they have their final names. If
     * the manifest already lists such a segment, the segment is complete.
     */
    private void finishCopies(List<String> names, Manifest listed) throws IOException {
        for (String name : listed.names()) {
            if (!names.contains(name) && names.contains(TailCopy.unfinished(name))) {
                disk.rename(TailCopy.unfinished(name), name);
                disk.syncDirectory();
            }
        }
    }

    /**
     * Returns whether a file is a trimmed segment: it belongs to this directory's journal and precedes all listed
     * segments. A segment without valid records starts at the same journal position as its successor. A segment that
     * is newer than the manifest cannot start there once the manifest has marked a later position as durable.
     */
    private static boolean isTrimmed(Disk disk, String name, Manifest listed, IdentityFile found) throws IOException {
        SegmentHeader header = header(disk, name);
        return header != null
                && !listed.segments().contains(header.segment())
                && header.belongsTo(found, header.segment())
                && Segment.name(header.segment()).equals(name)
                && (header.logicalStart() < listed.start()
                        || (header.logicalStart() == listed.start() && listed.durable() > listed.start()));
    }

    private static @Nullable SegmentHeader header(Disk disk, String name) throws IOException {
        try (DiskFile file = Segment.open(disk, name)) {
            return SegmentHeader.read(file, disk.describe(name));
        }
    }

    /** Deletes the files that a crash left behind: unfinished files, unused segments and trimmed segments. */
    private void removeOrphans(List<String> names, Manifest listed) throws IOException {
        Set<String> expected = listed.names();
        for (String name : names) {
            boolean unlisted = Segment.isName(name) && !expected.contains(name);
            boolean unfinished = name.endsWith(RedundantFile.TEMPORARY) && isOurs(name);
            if (unlisted || unfinished) {
                deleteIfPossible(disk, name);
            }
        }
    }

    /**
     * Deletes an obsolete file. If that fails, the next start tries again.
     *
     * @return whether the file no longer exists
     */
    public static boolean deleteIfPossible(Disk disk, String name) {
        try {
            disk.delete(name);
            return true;
        } catch (NoSuchFileException e) {
            return true;
        } catch (IOException e) {
            LOG.warn(
                    "{}: cannot be deleted, though it is not needed; the next start tries again",
                    disk.describe(name),
                    e);
            return false;
        }
    }

    private static boolean hasRecords(Disk disk, String name) throws IOException {
        return hasRecords(disk, name, header -> {});
    }

    /**
     * Returns whether a segment holds records. If the segment has a header, the header is passed to {@code headers}.
     */
    private static boolean hasRecords(Disk disk, String name, Consumer<SegmentHeader> headers) throws IOException {
        try (DiskFile file = disk.open(name, false)) {
            long size = file.size();
            SegmentHeader header = SegmentHeader.read(file, disk.describe(name));
            if (header != null) {
                headers.accept(header);
            }
            if (header != null && header.usedBefore()) { // Ignore the stale records of a recycled file.
                ChainedCrc chainedCrc = new ChainedCrc(header.cluster(), header.storageId());
                SegmentScan scan = new SegmentScan(disk, new Segment(header), file, chainedCrc);
                boolean found = scan.nextBatchHeader(SegmentHeader.BYTES, size) >= 0;
                scan.mustHaveRead(SegmentHeader.BYTES);
                return found;
            }
            ReadBuffer readBuffer = new ReadBuffer(file);
            // A record has consecutive words that are not zero. A single one is a flipped bit.
            int words = 0;
            for (long at = SegmentHeader.BYTES; at + 8 <= size; at += 8) {
                if (!readBuffer.holds(at, 8)) {
                    return true;
                }
                words = readBuffer.buffer().getLong(readBuffer.index(at)) == 0 ? 0 : words + 1;
                if (words == 2) {
                    return true;
                }
            }
            return false;
        }
    }

    private static boolean isOurs(String name) {
        return Segment.isName(TailCopy.finished(name))
                || name.equals(Manifest.FILE)
                || name.equals(Manifest.FILE + RedundantFile.TEMPORARY)
                || TailCopy.finished(name).equals(ClosedFile.FILE)
                || name.equals(DiskReserve.FILE)
                || name.equals(DiskReserve.FILE + RedundantFile.TEMPORARY)
                || name.equals(IdentityFile.FILE + RedundantFile.TEMPORARY);
    }

    static RedundantFile identityFile(Disk disk, int format) {
        return new RedundantFile(disk, IdentityFile.FILE, IdentityFile.MAGIC, format);
    }

    static RedundantFile manifestFile(Disk disk) {
        return new RedundantFile(disk, Manifest.FILE, Manifest.MAGIC, Manifest.FORMAT);
    }

    private Manifest readManifest() throws IOException {
        RedundantFile.Content content = manifestFile(disk).read();
        return Manifest.decode(content);
    }

    private String path() {
        return disk.describe("");
    }

    public static long nonZero(LongSupplier random) {
        long value;
        do {
            value = random.getAsLong();
        } while (value == 0);
        return value;
    }
}
