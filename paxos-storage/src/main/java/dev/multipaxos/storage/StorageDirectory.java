package dev.multipaxos.storage;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.spi.StorageException.Code;
import dev.multipaxos.storage.disk.Disk;
import dev.multipaxos.storage.disk.DiskFile;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the metadata files of a directory: the identity, which names its owner, and the manifest, which lists its
 * segments.
 *
 * <p><b>Formatting</b> writes the first segment, then the manifest, then the identity. Each is durable before the next
 * is written. As long as the identity does not exist, the node has made no promise, so formatting can start again. A
 * directory that has no identity but shows signs of use is not new: it has lost its identity.
 *
 * <p><b>Opening</b> validates the directory before it modifies any file.
 */
final class StorageDirectory {
    /** The error text for a segment for which {@link #isOmitted} is true. */
    static final String OMITTED = "it holds records but " + Manifest.FILE + " does not list it, so " + Manifest.FILE
            + " is an old copy or this file is from another directory";

    private static final Logger LOG = LoggerFactory.getLogger(StorageDirectory.class);

    private final Disk disk;
    private final LongSupplier random;
    private final int segmentBytes;
    private final Reserve reserve;
    private final Keyring keyring;
    private @Nullable Owner owner;
    private volatile @Nullable Manifest manifest; // Replaced by the storage thread.

    StorageDirectory(Disk disk, LongSupplier random, int segmentBytes, Keyring keyring) {
        this.disk = disk;
        this.random = random;
        this.segmentBytes = segmentBytes;
        this.reserve = new Reserve(disk, segmentBytes);
        this.keyring = keyring;
    }

    Disk disk() {
        return disk;
    }

    Reserve reserve() {
        return reserve;
    }

    Keyring keyring() {
        return keyring;
    }

    Owner owner() {
        return opened(owner);
    }

    Manifest manifest() {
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

    /** {@return the size of a new segment, unless its content needs more} */
    int segmentBytes() {
        return segmentBytes;
    }

    /** Opens the locked directory, and returns true if this call formatted it. */
    boolean open(int node, Bytes foundingRecord) throws IOException {
        keyring.choose();
        boolean formatted = !disk.list().contains(Owner.FILE);
        if (formatted) {
            checkUnused(disk.list());
            format(node, foundingRecord);
        }
        List<String> names = disk.list();
        CopiedFile.Content identity = identityFile(disk, Owner.FORMAT).read();
        Owner found = Owner.decode(identity);
        checkOwner(found, node, foundingRecord);
        if (!names.contains(Manifest.FILE)) {
            throw Failures.missing(disk.describe(Manifest.FILE), "it lists the segments of the journal");
        }
        Manifest listed = readManifest();
        if (listed.storageId() != found.storageId()) {
            throw Failures.damaged(
                    disk.describe(Manifest.FILE), "it belongs to a different storage than " + Owner.FILE);
        }
        boolean trimUnfinished = checkSegments(names, listed, found);
        List<String> journal = listed.names().stream()
                .map(name -> names.contains(name) ? name : TailCopy.unfinished(name))
                .toList();
        new KeyCheck(disk, keyring).run(journal, names, found.cluster());
        if (trimUnfinished || !names.containsAll(listed.names())) {
            // The previous process may have stopped before its last manifest was durable. If a power loss restored the
            // older manifest, that would not match the segments that are deleted or renamed below.
            disk.syncDirectory();
        }
        finishCopies(names, listed);
        long boots = Math.max(listed.bootCount(), new Lives(disk, found).last(listed.segments()));
        owner = found;

        removeOrphans(disk.list(), listed);
        reserve.open();
        if (!identity.whole()) {
            LOG.warn("{}: one of its two copies was damaged; replaced by the other", disk.describe(Owner.FILE));
            write(found);
        }
        replaceManifest(listed.booted(boots + 1));
        return formatted;
    }

    /** {@return the identity of a directory, without opening the storage; null if the directory is not formatted} */
    static @Nullable Owner owner(Disk disk) throws IOException {
        if (!disk.list().contains(Owner.FILE)) {
            return null;
        }
        CopiedFile.Content identity = identityFile(disk, Owner.FORMAT).read();
        return Owner.decode(identity);
    }

    /** Durably replaces the founding record. */
    void foundAnew(Bytes foundingRecord) throws IOException {
        Owner before = owner();
        Owner next =
                new Owner(before.node(), before.storageId(), before.formattedWith(), foundingRecord, before.required());
        write(next);
        owner = next;
        LOG.info("{}: bootstrapped again, as cluster {}", path(), Long.toHexString(Owner.cluster(foundingRecord)));
    }

    /** Durably records the requirements that a process must meet to open the directory. */
    void require(Bytes few) throws IOException {
        Owner before = owner();
        Owner next = new Owner(before.node(), before.storageId(), before.formattedWith(), before.foundedAnew(), few);
        write(next);
        owner = next;
    }

    private void write(Owner next) throws IOException {
        identityFile(disk, next.format()).write(next.encode(), reserve);
    }

    /** Durably replaces the manifest, even on a full disk. */
    void replaceManifest(Manifest next) throws IOException {
        manifestFile().write(next.encode(), reserve);
        manifest = next;
    }

    /** Checks that a directory without an identity holds only the remains of an interrupted formatting. */
    private void checkUnused(List<String> names) throws IOException {
        String path = disk.describe(Owner.FILE);
        for (String name : names) {
            if (Segment.isName(name) && hasRecords(disk, name)) {
                throw Failures.missing(path, "it identifies the directory's owner, and " + name + " holds records");
            }
            if (SnapshotName.parse(name) != null) {
                throw Failures.missing(path, "it identifies the directory's owner, and " + name + " is a snapshot");
            }
        }
        if (names.contains(Manifest.FILE) && readManifest().bootCount() > 0) {
            throw Failures.missing(
                    path,
                    "it identifies the directory's owner, and the manifest shows that the directory was in" + " use");
        }
    }

    private void format(int node, Bytes foundingRecord) throws IOException {
        for (String name : disk.list()) {
            if (isOurs(name)) {
                disk.delete(name);
            }
        }
        disk.syncDirectory();
        Owner fresh = new Owner(node, nonZero(random), foundingRecord);
        long segment = nonZero(random);
        SegmentHeader header = new SegmentHeader(
                node,
                fresh.cluster(),
                fresh.storageId(),
                segment,
                segmentBytes,
                0,
                0,
                0,
                0,
                1,
                false,
                SegmentKeys.of(keyring.beginSegment()));
        try (DiskFile file = disk.create(Segment.name(segment))) {
            Writes.zeros(file, 0, segmentBytes);
            Writes.all(file, header.encode(), 0);
            file.force(true);
        }
        disk.syncDirectory();
        manifestFile().write(Manifest.first(fresh.storageId(), segment).encode());
        write(fresh);
        LOG.info("{}: formatted for node {}, storage id {}", path(), node, Long.toHexString(fresh.storageId()));
    }

    private void checkOwner(Owner found, int node, Bytes foundingRecord) throws StorageException {
        if (found.node() != node) {
            throw new StorageException(
                    Code.FOREIGN,
                    path() + " belongs to node " + found.node() + ", not to node " + node
                            + ". Give each node its own directory.",
                    null);
        }
        if (!found.foundingRecord().equals(foundingRecord)) {
            throw new StorageException(
                    Code.FOREIGN,
                    path() + " was bootstrapped as cluster " + Long.toHexString(Owner.cluster(found.foundingRecord()))
                            + ", but this node was started with different members, quorums or limits, which define"
                            + " cluster " + Long.toHexString(Owner.cluster(foundingRecord))
                            + ". Start it with the configuration that the cluster was bootstrapped with.",
                    null);
        }
    }

    /** {@return whether the directory may still hold a segment that the manifest has trimmed} */
    private boolean checkSegments(List<String> names, Manifest listed, Owner found) throws IOException {
        Set<String> there = new HashSet<>(names);
        Set<String> expected = listed.names();
        for (String name : expected) {
            if (!there.contains(name) && !there.contains(TailCopy.unfinished(name))) {
                throw Failures.missing(disk.describe(name), "it is a part of the journal");
            }
        }
        List<SegmentHeader> unlisted = new ArrayList<>();
        for (String name : names) {
            if (!expected.contains(name) && isOmitted(disk, name, there, listed, found, unlisted::add)) {
                throw Failures.damaged(disk.describe(name), OMITTED);
            }
        }
        return unlisted.stream()
                .anyMatch(header ->
                        header.logicalStart() <= listed.start() && there.contains(Segment.name(header.segment())));
    }

    /** {@return whether a file that the manifest does not list is a segment that it should list} */
    static boolean isOmitted(Disk disk, String name, Set<String> names, Manifest listed, Owner found)
            throws IOException {
        return isOmitted(disk, name, names, listed, found, header -> {});
    }

    private static boolean isOmitted(
            Disk disk, String name, Set<String> names, Manifest listed, Owner found, Consumer<SegmentHeader> headers)
            throws IOException {
        return Segment.isName(name) && hasRecords(disk, name, headers) && !isTrimmed(disk, name, names, listed, found);
    }

    /** Gives copied segments their final names. A copy that the manifest already lists is complete. */
    private void finishCopies(List<String> names, Manifest listed) throws IOException {
        for (String name : listed.names()) {
            if (!names.contains(name)) {
                disk.rename(TailCopy.unfinished(name), name);
                disk.syncDirectory();
            }
        }
    }

    /** Returns whether a file is a trimmed segment: it belongs to this storage and precedes all listed segments. */
    private static boolean isTrimmed(Disk disk, String name, Set<String> names, Manifest listed, Owner found)
            throws IOException {
        SegmentHeader header = header(disk, name);
        return header != null
                && header.belongsTo(found, header.segment())
                && Segment.name(header.segment()).equals(name)
                && (header.logicalStart() < listed.start() || isEmptyBefore(disk, header, listed, names));
    }

    /**
     * Returns whether a segment is an empty predecessor of the first listed segment. A segment that was sealed without
     * any valid record starts at the same position as its successor.
     */
    private static boolean isEmptyBefore(Disk disk, SegmentHeader header, Manifest listed, Set<String> names)
            throws IOException {
        String name = Segment.name(listed.segments().get(0));
        SegmentHeader first = header(disk, names.contains(name) ? name : TailCopy.unfinished(name));
        return first != null
                && first.logicalStart() == header.logicalStart()
                && first.previousSegment() == header.segment()
                && first.previousEnd() == SegmentHeader.BYTES;
    }

    private static @Nullable SegmentHeader header(Disk disk, String name) throws IOException {
        try (DiskFile file = disk.open(name, false)) {
            return SegmentHeader.read(file, disk.describe(name));
        }
    }

    /** Deletes the files that a crash left behind: unfinished files, unused segments and trimmed segments. */
    private void removeOrphans(List<String> names, Manifest listed) throws IOException {
        Set<String> expected = listed.names();
        for (String name : names) {
            boolean unlisted = Segment.isName(name) && !expected.contains(name);
            boolean unfinished = name.endsWith(CopiedFile.TEMPORARY) && isOurs(name);
            if (unlisted || unfinished) {
                deleteIfPossible(disk, name);
            }
        }
    }

    /**
     * Deletes an obsolete file. If that fails, the next start tries again.
     * @return whether the file no longer exists
     */
    static boolean deleteIfPossible(Disk disk, String name) {
        try {
            disk.delete(name);
            return true;
        } catch (IOException e) {
            LOG.warn(
                    "{}: cannot be deleted, though it is not needed; the next start tries again",
                    disk.describe(name),
                    e);
            return e instanceof NoSuchFileException;
        }
    }

    private static boolean hasRecords(Disk disk, String name) throws IOException {
        return hasRecords(disk, name, header -> {});
    }

    /** Also passes the segment's header to {@code headers}, if it has one. */
    private static boolean hasRecords(Disk disk, String name, Consumer<SegmentHeader> headers) throws IOException {
        try (DiskFile file = disk.open(name, false)) {
            long size = file.size();
            SegmentHeader header = SegmentHeader.read(file, disk.describe(name));
            if (header != null) {
                headers.accept(header);
            }
            if (header != null && header.usedBefore()) { // Ignore the stale records of a recycled file.
                Chain chain = new Chain(header.cluster(), header.storageId());
                SegmentScan scan = new SegmentScan(disk, new Segment(header), file, chain);
                boolean found = scan.nextBatchHeader(SegmentHeader.BYTES, size) >= 0;
                scan.mustHaveRead(SegmentHeader.BYTES);
                return found;
            }
            Window window = new Window(file);
            for (long at = SegmentHeader.BYTES; at + 8 <= size; at += 8) {
                if (!window.holds(at, 8) || window.buffer().getLong(window.index(at)) != 0) {
                    return true;
                }
            }
            return false;
        }
    }

    private static boolean isOurs(String name) {
        return Segment.isName(TailCopy.finished(name))
                || name.equals(Manifest.FILE)
                || name.equals(Manifest.FILE + CopiedFile.TEMPORARY)
                || name.equals(Reserve.FILE)
                || name.equals(Reserve.FILE + CopiedFile.TEMPORARY)
                || name.equals(Owner.FILE + CopiedFile.TEMPORARY);
    }

    private static CopiedFile identityFile(Disk disk, int format) {
        return new CopiedFile(disk, Owner.FILE, Owner.MAGIC, format);
    }

    private CopiedFile manifestFile() {
        return new CopiedFile(disk, Manifest.FILE, Manifest.MAGIC, Manifest.FORMAT);
    }

    private Manifest readManifest() throws IOException {
        CopiedFile.Content content = manifestFile().read();
        return Manifest.decode(content);
    }

    private String path() {
        return disk.describe("");
    }

    static long nonZero(LongSupplier random) {
        long value;
        do {
            value = random.getAsLong();
        } while (value == 0);
        return value;
    }
}
