package dev.multipaxos.storage.verify;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.storage.crypto.ContentCipher;
import dev.multipaxos.storage.crypto.Encryption;
import dev.multipaxos.storage.crypto.Keyring;
import dev.multipaxos.storage.directory.StorageDirectory;
import dev.multipaxos.storage.directory.TailCopy;
import dev.multipaxos.storage.disk.Disk;
import dev.multipaxos.storage.disk.DiskFile;
import dev.multipaxos.storage.format.ChainedCrc;
import dev.multipaxos.storage.format.IdentityFile;
import dev.multipaxos.storage.format.Manifest;
import dev.multipaxos.storage.format.Segment;
import dev.multipaxos.storage.format.SegmentHeader;
import dev.multipaxos.storage.format.SegmentScan;
import dev.multipaxos.storage.format.SnapshotName;
import dev.multipaxos.storage.inspect.DirectoryVisitor;
import dev.multipaxos.storage.io.RedundantFile;
import dev.multipaxos.storage.io.StorageErrors;
import dev.multipaxos.storage.journal.JournalRecovery;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads a data directory in the same way as the storage does at startup, but modifies no file. Where startup would
 * fail, the inspection reports the problem and continues. The inspection distinguishes corruption from a torn write by
 * the same rule as {@link JournalRecovery}: a bad record is corruption if it lies below the highest sync mark. These
 * checks need no encryption key; a record whose key is missing is reported as encrypted.
 */
public final class Inspection {
    private final Disk disk;
    private final Keyring keys;
    private final ContentCipher cipher;
    private final DirectoryVisitor visitor;
    private List<String> names = List.of();
    private long mark; // The highest sync mark seen, as a journal position.

    public Inspection(Disk disk, Keyring keys, DirectoryVisitor visitor) {
        this.disk = disk;
        this.keys = keys;
        this.cipher = new ContentCipher(keys);
        this.visitor = visitor;
    }

    /** {@return false if the directory is not a node's data directory} */
    public boolean run() throws IOException {
        names = disk.list();
        if (!names.contains(IdentityFile.FILE) && !names.contains(Manifest.FILE)) {
            return false;
        }
        IdentityFile identityFile = identityFile();
        Manifest manifest = manifest(identityFile);
        if (identityFile != null && manifest != null) {
            journal(identityFile, manifest);
            omitted(identityFile, manifest);
            String abandoned = StorageDirectory.findAbandoned(disk, names, manifest, identityFile);
            if (abandoned != null) {
                visitor.damage(abandoned, 0, StorageErrors.ABANDONED);
            }
        }
        Set<String> reported = new HashSet<>(manifest == null ? Set.of() : manifest.names());
        reported.addAll(reported.stream().map(this::file).toList());
        reported.add(IdentityFile.FILE);
        reported.add(Manifest.FILE);
        Map<Integer, List<SnapshotName>> byGroup = names.stream()
                .flatMap(name -> Stream.ofNullable(SnapshotName.parse(name)))
                .collect(Collectors.groupingBy(SnapshotName::group));
        for (String name : names) {
            SnapshotName snapshot = SnapshotName.parse(name);
            if (snapshot != null && identityFile != null) {
                new SnapshotInspection(disk, keys, identityFile.cluster(), visitor)
                        .check(snapshot, snapshot.isCurrent(byGroup.getOrDefault(snapshot.group(), List.of())));
            } else if (!reported.contains(name)) {
                try (DiskFile file = disk.open(name, false)) {
                    visitor.other(name, file.size());
                }
            }
        }
        return true;
    }

    private @Nullable IdentityFile identityFile() throws IOException {
        RedundantFile.Content content = read(
                new RedundantFile(disk, IdentityFile.FILE, IdentityFile.MAGIC, IdentityFile.FORMAT), IdentityFile.FILE);
        try {
            IdentityFile identityFile = content == null ? null : IdentityFile.decode(content);
            if (identityFile != null) {
                visitor.identity(identityFile.node(), identityFile.storageId(), identityFile.bootstrapRecord());
            }
            return identityFile;
        } catch (StorageException e) {
            visitor.damage(IdentityFile.FILE, 0, String.valueOf(e.getMessage()));
            return null;
        }
    }

    private @Nullable Manifest manifest(@Nullable IdentityFile identityFile) throws IOException {
        RedundantFile.Content content =
                read(new RedundantFile(disk, Manifest.FILE, Manifest.MAGIC, Manifest.FORMAT), Manifest.FILE);
        try {
            Manifest manifest = content == null ? null : Manifest.decode(content);
            if (manifest != null) {
                visitor.manifest(manifest.bootCount(), manifest.durable(), List.copyOf(manifest.names()));
                manifest.trims().forEach((group, point) -> visitor.trimmed(group, point.upTo()));
                if (identityFile != null && manifest.storageId() != identityFile.storageId()) {
                    visitor.damage(Manifest.FILE, 0, "it belongs to a different storage than " + IdentityFile.FILE);
                }
            }
            return manifest;
        } catch (StorageException e) {
            visitor.damage(Manifest.FILE, 0, String.valueOf(e.getMessage()));
            return null;
        }
    }

    private RedundantFile.@Nullable Content read(RedundantFile file, String name) throws IOException {
        if (!names.contains(name)) {
            visitor.damage(name, 0, "the file is missing");
            return null;
        }
        try {
            RedundantFile.Content content = file.read();
            if (!content.whole()) {
                visitor.damage(name, 0, "one of its two copies is damaged; the next start repairs it");
            }
            return content;
        } catch (StorageException e) {
            visitor.damage(name, 0, String.valueOf(e.getMessage()));
            return null;
        }
    }

    private void journal(IdentityFile identityFile, Manifest manifest) throws IOException {
        List<Segment> segments = new ArrayList<>();
        for (long id : manifest.segments()) {
            if (!names.contains(file(Segment.name(id)))) {
                visitor.damage(Segment.name(id), 0, "the file is missing: it is a part of the journal");
                continue;
            }
            Segment segment = segment(id, identityFile);
            if (segment != null) {
                segments.add(segment);
            }
        }
        mark = manifest.durable();
        ChainedCrc chainedCrc = new ChainedCrc(identityFile.cluster(), identityFile.storageId());
        long lastId = manifest.segments().get(manifest.segments().size() - 1);
        for (int i = 0; i < segments.size(); i++) {
            Segment segment = segments.get(i);
            SegmentHeader next = i + 1 < segments.size() ? segments.get(i + 1).header : null;
            if (next != null && next.previousSegment() != segment.header.segment()) {
                next = null;
            }
            try (DiskFile file = disk.open(file(segment.name), false)) {
                long least = next == null ? segment.header.bytes() : next.previousEnd();
                if (file.size() < least) {
                    visitor.damage(
                            segment.name, file.size(), "the file ends here, and should have " + least + " bytes");
                }
                boolean last = segment.header.segment() == lastId;
                records(new SegmentScan(disk, segment, file, chainedCrc), segment, next, last);
            }
        }
    }

    /**
     * Reports segments that the manifest omits. This check is needed because a stale manifest describes a journal that
     * is consistent but incomplete.
     */
    private void omitted(IdentityFile identityFile, Manifest manifest) {
        Set<String> listed = manifest.names();
        for (String name : names) {
            try {
                if (!listed.contains(name) && StorageDirectory.isOmitted(disk, name, manifest, identityFile)) {
                    visitor.damage(name, 0, StorageDirectory.OMITTED);
                }
            } catch (IOException e) {
                visitor.damage(name, 0, "cannot determine whether it is a part of the journal: " + e.getMessage());
            }
        }
    }

    /** {@return a segment's file name, which may still be its temporary name if the process ended before the rename} */
    private String file(String name) {
        String unfinished = TailCopy.unfinished(name);
        return !names.contains(name) && names.contains(unfinished) ? unfinished : name;
    }

    private @Nullable Segment segment(long id, IdentityFile identityFile) throws IOException {
        String name = Segment.name(id);
        try (DiskFile file = disk.open(file(name), false)) {
            SegmentHeader header = SegmentHeader.read(file, disk.describe(name));
            if (header == null) {
                visitor.damage(name, 0, "both copies of the header are damaged");
                return null;
            } else if (!header.belongsTo(identityFile, id)) {
                visitor.damage(name, 0, "the file was replaced: its header specifies a different segment");
                return null;
            }
            int damagedCopy = SegmentHeader.damagedCopy(file);
            if (damagedCopy >= 0) {
                visitor.damage(name, damagedCopy, "one of the two copies of the header is damaged");
            }
            return new Segment(header);
        } catch (StorageException e) {
            visitor.damage(name, 0, String.valueOf(e.getMessage()));
            return null;
        }
    }

    /** Checks a segment batch by batch. After a bad record, it resumes at the next valid batch header. */
    private void records(SegmentScan scan, Segment segment, @Nullable SegmentHeader next, boolean last)
            throws IOException {
        SegmentHeader header = segment.header;
        long limit = next == null ? header.bytes() : next.previousEnd();
        visitor.segment(segment.name, header.bytes(), header.logicalStart(), header.firstBatch());
        header.keys().all().forEach(how -> visitor.encrypted(segment.name, how.keyId()));
        mark = Math.max(mark, header.logicalStart());
        long at = SegmentHeader.BYTES;
        int crc = header.previousCrc();
        while (at < limit) {
            long bad = badRecord(scan, at, limit, crc);
            if (bad < 0) {
                crc = reportBatch(scan, segment, at);
                at += scan.batchBytes();
                continue;
            }
            mark = Math.max(mark, scan.highestMark(bad, limit));
            long tail = next == null ? tail(scan, header, at) : 0;
            if (next == null && (tail == 0 || last) && segment.position(bad) >= (last ? mark : 0)) {
                visitor.end(segment.name, at, tail);
                return;
            }
            visitor.damage(segment.name, bad, "the record differs from what was written, although it was durable");
            at = scan.nextBatchHeader(bad + 8, limit);
            if (at < 0) {
                visitor.end(segment.name, limit, 0);
                return;
            }
            crc = scan.previousCrc();
        }
        if (next != null && at == limit && crc != next.previousCrc()) {
            visitor.damage(segment.name, at, "the last record is not the one that the next segment refers to");
        }
        visitor.end(segment.name, Math.min(at, limit), 0);
    }

    /**
     * {@return the number of bytes written after the end of the records} A recycled file also holds old data there, so
     * only the bytes up to the next valid batch header are counted.
     */
    private static long tail(SegmentScan scan, SegmentHeader header, long end) throws IOException {
        return header.usedBefore()
                ? Math.max(0, scan.nextBatchHeader(end + 8, header.bytes()) - end)
                : scan.endOfData(end) - end;
    }

    /**
     * {@return the offset of a batch's first bad record, or -1 if the batch is intact} If the batch is intact, the scan
     * is left at the batch header.
     */
    private static long badRecord(SegmentScan scan, long start, long limit, int crcBefore) throws IOException {
        if (!scan.moveTo(start, limit, 0)
                || !scan.isBatchHeader()
                || scan.previousCrc() != crcBefore
                || scan.batchBytes() > limit - start) {
            return start;
        }
        long end = start + scan.batchBytes();
        int crc = scan.crc();
        for (long at = scan.next(); at < end; at = scan.next()) {
            if (!scan.moveTo(at, end, crc) || scan.isBatchHeader()) {
                return at;
            }
            crc = scan.crc();
        }
        return scan.moveTo(start, limit, 0) ? -1 : start;
    }

    /**
     * Reports an intact batch. The scan is at the batch header before and after the call.
     *
     * @return the CRC of the batch's last record
     */
    private int reportBatch(SegmentScan scan, Segment segment, long start) throws IOException {
        long end = start + scan.batchBytes();
        int crc = scan.crc();
        mark = Math.max(mark, scan.syncedUpTo());
        visitor.batch(segment.name, start, scan.batch(), scan.batchBytes(), scan.syncedUpTo());
        scan.forEachPromise(visitor::promised);
        for (long at = scan.next(); at < end; at = scan.next()) {
            if (!scan.moveTo(at, end, crc)) {
                visitor.damage(segment.name, at, "the record changed between two reads: the directory is in use");
                break;
            }
            crc = scan.crc();
            reportRecord(scan, segment.name, at);
        }
        scan.moveTo(start, segment.header.bytes(), 0);
        return crc;
    }

    private void reportRecord(SegmentScan scan, String name, long at) throws IOException {
        Encryption how = scan.encryption();
        if (how != null && !keys.has(how)) {
            visitor.encryptedRecord(
                    name, at, scan.group(), scan.kind(), scan.slotFrom(), scan.slotTo(), scan.bodyBytes(), how.keyId());
            return;
        }
        Bytes body = scan.body(cipher);
        if (body == null) {
            visitor.damage(name, at, "the record was modified by a process that did not have the encryption key");
        } else {
            visitor.record(name, at, scan.group(), scan.kind(), scan.slotFrom(), scan.slotTo(), body);
        }
    }
}
