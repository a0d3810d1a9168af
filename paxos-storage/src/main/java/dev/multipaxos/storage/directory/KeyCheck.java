package dev.multipaxos.storage.directory;

import dev.multipaxos.spi.StorageException;
import dev.multipaxos.storage.crypto.Encryption;
import dev.multipaxos.storage.crypto.Keyring;
import dev.multipaxos.storage.disk.Disk;
import dev.multipaxos.storage.disk.DiskFile;
import dev.multipaxos.storage.format.Segment;
import dev.multipaxos.storage.format.SegmentHeader;
import dev.multipaxos.storage.format.SnapshotLayout;
import dev.multipaxos.storage.format.SnapshotName;
import dev.multipaxos.storage.io.StorageErrors;
import dev.multipaxos.util.OneLineLog;
import java.io.IOException;
import java.util.Collection;
import java.util.TreeSet;

/**
 * Checks at startup, before any file is modified, that the encryption key of every file is available. Without this
 * check, a missing or wrong key could later be mistaken for corruption, and the node would try to repair the file.
 */
public final class KeyCheck {
    private static final OneLineLog LOG = OneLineLog.of(KeyCheck.class);

    private final Disk disk;
    private final Keyring keys;
    private final TreeSet<String> needed = new TreeSet<>();

    KeyCheck(Disk disk, Keyring keys) {
        this.disk = disk;
        this.keys = keys;
    }

    /**
     * Checks the headers of all files.
     *
     * @param segments the files of the journal
     * @param others the other files in the directory
     * @param cluster the cluster id
     * @throws StorageException if a key is missing or wrong, or if encryption is required and a file is not encrypted
     */
    void run(Collection<String> segments, Collection<String> others, long cluster) throws IOException {
        for (String name : segments) {
            try (DiskFile file = Segment.open(disk, name)) {
                SegmentHeader header = SegmentHeader.read(file, disk.describe(name));
                if (header != null) { // A null header is corrupt, and recovery reports it.
                    checkEncrypted(!header.keys().hasClearText(), name);
                    for (Encryption how : header.keys().all()) {
                        check(how, name);
                    }
                }
            }
        }
        for (String name : others) {
            SnapshotName snapshot = SnapshotName.parse(name);
            if (snapshot != null && !ignores(disk, keys, snapshot, cluster)) {
                check(snapshot, cluster);
            }
        }
        if (keys.isUsed() || !needed.isEmpty()) {
            LOG.info(
                    "{}: new files are {}; existing files need {}",
                    disk.describe(""),
                    keys.newFiles(),
                    needed.isEmpty() ? "no key" : "the keys " + needed);
        }
    }

    /**
     * {@return whether a snapshot has local digits in its name, and the keys do not fit it} The version that wrote such
     * a file did not find it after a restart. It could therefore finish a key rotation without that file, and then run
     * without the old key. The file must not prevent a start.
     */
    public static boolean ignores(Disk disk, Keyring keys, SnapshotName snapshot, long cluster)
            throws StorageException {
        SnapshotLayout layout = snapshot.hasLocalDigits() ? SnapshotLayout.ofHeader(disk, snapshot, cluster) : null;
        if (layout == null) {
            return false;
        }
        Encryption how = layout.encryption();
        return how == null ? keys.isRequired() : !keys.has(how);
    }

    private void check(SnapshotName snapshot, long cluster) throws StorageException {
        boolean isRead = snapshot.kind() == SnapshotName.Kind.COUNTS || snapshot.kind() == SnapshotName.Kind.UNVERIFIED;
        SnapshotLayout layout = isRead || keys.isUsed() ? SnapshotLayout.ofHeader(disk, snapshot, cluster) : null;
        if (layout == null) {
            return;
        }
        Encryption how = layout.encryption();
        checkEncrypted(how != null, snapshot.file());
        keys.files().addSnapshot(snapshot.unfinishedFile(), how);
        if (how != null && isRead) {
            check(how, snapshot.file());
        }
    }

    private void checkEncrypted(boolean isEncrypted, String name) throws StorageException {
        if (!isEncrypted && keys.isRequired()) {
            throw StorageErrors.unencrypted(disk.describe(name));
        }
    }

    private void check(Encryption how, String name) throws StorageException {
        keys.check(how, disk.describe(name));
        needed.add(how.keyId());
    }
}
