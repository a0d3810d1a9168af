package dev.multipaxos.runtime.replication.snapshot;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import java.io.ByteArrayOutputStream;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/** An in-memory snapshot store for one group. It can simulate corrupt or unreadable snapshots and a full disk. */
final class SnapshotsInMemory implements SnapshotStore {
    final Map<Long, Id> ids = new TreeMap<>(); // The key is the slot.
    final Map<Id, byte[]> contents = new java.util.HashMap<>();
    boolean full;
    boolean damaged;
    final Set<Long> unreadable = new TreeSet<>(); // The slots of snapshots that cannot be read.
    final TreeSet<Long> unread = new TreeSet<>(); // The slots of snapshots whose read has failed.
    int attempts; // The number of readAgain calls.
    private boolean corruptionDetected; // Whether a reader has detected the corruption.
    int openReaders;
    int openWriters;
    boolean dismissed;
    boolean restoreFailed;
    boolean settleFails;

    @Nullable
    Id unverified; // The unverified snapshot.

    Id put(long slot, byte[] content) {
        CRC32C crc = new CRC32C();
        crc.update(content);
        Id id = new Id(1, slot, content.length, (int) crc.getValue());
        ids.put(slot, id);
        contents.put(id, content);
        return id;
    }

    void forget(Id id) {
        ids.remove(id.slot());
        contents.remove(id);
        unverified = id.equals(unverified) ? null : unverified;
    }

    @Override
    public Writer create(int group, long slot) throws StorageException {
        return begin(slot, false);
    }

    @Override
    public Writer createOnTrial(int group, long slot) throws StorageException {
        return begin(slot, true);
    }

    @Override
    public @Nullable Id onTrial(int group) {
        return unverified;
    }

    @Override
    public void settle(Id id) throws StorageException {
        if (settleFails) {
            throw new StorageException(StorageException.Code.IO_FAILED, "input/output error", null);
        } else if (!contents.containsKey(id)) {
            throw new StorageException(StorageException.Code.MISSING_FILE, id + " no longer exists", null);
        }
        unverified = null;
    }

    @Override
    public boolean dismiss(Id id, boolean failed) {
        forget(id);
        dismissed = true;
        restoreFailed |= failed;
        return true;
    }

    @Override
    public boolean hasDismissed(int group) {
        return dismissed;
    }

    @Override
    public boolean hasFailed(int group) {
        return restoreFailed;
    }

    private Writer begin(long slot, boolean onTrial) throws StorageException {
        failIfFull();
        openWriters++;
        ByteArrayOutputStream content = new ByteArrayOutputStream();
        return new Writer() {
            @Override
            public void write(byte[] source, int offset, int length) throws StorageException {
                failIfFull();
                content.write(source, offset, length);
            }

            @Override
            public long position() {
                return content.size();
            }

            @Override
            public Id commit() {
                openWriters--;
                Id before = unverified;
                if (before != null) {
                    forget(before);
                }
                Id id = put(slot, content.toByteArray());
                unverified = onTrial ? id : null;
                return id;
            }

            @Override
            public void close() {
                openWriters--;
            }
        };
    }

    private void failIfFull() throws StorageException {
        if (full) {
            throw new StorageException(StorageException.Code.IO_FAILED, "no space left on device", null);
        }
    }

    @Override
    public @Nullable Id latest(int group) throws StorageException {
        if (corruptionDetected) {
            throw corruption();
        }
        return ids.values().stream()
                .filter(id -> !id.equals(unverified))
                .reduce((one, later) -> later)
                .orElse(null);
    }

    private static StorageException corruption() {
        return new StorageException(StorageException.Code.DAMAGED, "checksum mismatch", null);
    }

    @Override
    public @Nullable Id readAgain(int group) throws StorageException {
        attempts++;
        for (long slot : List.copyOf(unread.descendingSet())) {
            if (!unreadable.contains(slot)) {
                unread.remove(slot);
                return ids.get(slot);
            }
        }
        if (!unread.isEmpty()) {
            throw new StorageException(StorageException.Code.IO_FAILED, "input/output error", null);
        }
        return null;
    }

    @Override
    public @Nullable Reader open(Id id) {
        byte[] content = contents.get(id);
        if (content == null || corruptionDetected) {
            return null;
        }
        openReaders++;
        return new Reader() {
            @Override
            public Id id() {
                return id;
            }

            @Override
            public Bytes read(long offset, int maxBytes) throws StorageException {
                if (damaged && offset + maxBytes > content.length / 2) {
                    corruptionDetected = true;
                    throw corruption();
                }
                return Bytes.wrap(content, (int) offset, (int) Math.min(maxBytes, content.length - offset));
            }

            @Override
            public void close() {
                openReaders--;
            }
        };
    }
}
