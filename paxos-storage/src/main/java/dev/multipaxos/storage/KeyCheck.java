package dev.multipaxos.storage;

import dev.multipaxos.spi.StorageException;
import dev.multipaxos.storage.disk.Disk;
import dev.multipaxos.storage.disk.DiskFile;
import java.io.IOException;
import java.util.Collection;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds out whether a start has all keys that the files need, before it changes anything: a key that is missing or
 * wrong must not look like damage later, which a node repairs.
 */
final class KeyCheck {
    private static final Logger LOG = LoggerFactory.getLogger(KeyCheck.class);

    private final Disk disk;
    private final Keyring keys;
    private final TreeSet<String> needed = new TreeSet<>();

    KeyCheck(Disk disk, Keyring keys) {
        this.disk = disk;
        this.keys = keys;
    }

    /**
     * Looks at the headers of all files.
     *
     * @param segments the files of the journal
     * @param others what else is in the directory
     * @param cluster stands for the cluster
     * @throws StorageException if a key is missing or wrong, or if a file lacks encryption that is required
     */
    void run(Collection<String> segments, Collection<String> others, long cluster) throws IOException {
        for (String name : segments) {
            try (DiskFile file = disk.open(name, false)) {
                SegmentHeader header = SegmentHeader.read(file, disk.describe(name));
                if (header != null) { // else the start says what is wrong with it
                    checkEncrypted(!header.keys().hasClearText(), name);
                    for (Encryption how : header.keys().all()) {
                        check(how, name);
                    }
                }
            }
        }
        for (String name : others) {
            SnapshotName snapshot = SnapshotName.parse(name);
            if (snapshot != null) {
                check(snapshot, cluster);
            }
        }
        if (keys.isUsed() || !needed.isEmpty()) {
            LOG.info(
                    "{}: new files are {}; those that are there need {}",
                    disk.describe(""),
                    keys.newFiles(),
                    needed.isEmpty() ? "no key" : "the keys " + needed);
        }
    }

    private void check(SnapshotName snapshot, long cluster) throws StorageException {
        boolean isRead = snapshot.kind() == SnapshotName.Kind.COUNTS || snapshot.kind() == SnapshotName.Kind.ON_TRIAL;
        SnapshotLayout layout = isRead || keys.isUsed() ? SnapshotLayout.ofHeader(disk, snapshot, cluster) : null;
        if (layout == null) {
            return;
        }
        Encryption how = layout.encryption();
        checkEncrypted(how != null, snapshot.file());
        keys.files().add(snapshot, how);
        if (how != null && isRead) {
            check(how, snapshot.file());
        }
    }

    private void checkEncrypted(boolean isEncrypted, String name) throws StorageException {
        if (!isEncrypted && keys.isRequired()) {
            throw Failures.unencrypted(disk.describe(name));
        }
    }

    private void check(Encryption how, String name) throws StorageException {
        keys.check(how, disk.describe(name));
        needed.add(how.keyId());
    }
}
