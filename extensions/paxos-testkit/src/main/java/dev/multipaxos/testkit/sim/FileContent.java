package dev.multipaxos.testkit.sim;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;

/**
 * The content of one simulated file: the bytes that a reader sees, the synced bytes, and the places where the disk
 * silently holds other data.
 *
 * <p><b>Where corruption is injected.</b> A journal is written in batches, one for each fsync, and each batch header
 * records that the earlier batches are durable. No header follows the last batch, so recovery cannot distinguish
 * corruption in that batch from a torn write ({@code docs/internals/storage.md}, Limits). The simulation therefore
 * corrupts a journal only at positions before the last synced batch. The header of the last synced batch then shows
 * that the corrupted data had been durable. Every such corruption must be detected.
 */
final class FileContent {
    static final int SECTOR_BYTES = 512;
    private static final int PAGE_BYTES = 4_096;

    /** Bytes that were written but not synced. */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Write(int position, byte[] bytes, int sizeAfter, boolean lost) {
        int end() {
            return position + bytes.length;
        }
    }

    /** The actual content of the disk at a position where the page cache shows different data. */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Hidden(int position, byte[] bytes) {}

    private boolean journal;
    private boolean usedAgain;
    private byte[] now = new byte[0];
    private int size;
    private byte[] synced = new byte[0];
    private int syncedSize;
    private final List<Write> unsynced = new ArrayList<>();
    private final List<Hidden> hidden = new ArrayList<>();
    private int marked; // the start of the last synced batch of a journal
    private boolean lied; // whether an fsync failed and left its unwritten pages marked as clean

    /**
     * Creates an empty file.
     *
     * @param journal whether the file is written in batches
     */
    FileContent(boolean journal) {
        this.journal = journal;
    }

    /**
     * Turns the file into a journal segment, whose first batch is written at the beginning of the file. This happens to
     * recycled segments, and to the spare file that the storage keeps in case the disk fills up.
     */
    void becomeJournal() {
        journal = true;
        marked = 0;
    }

    /** Marks a former segment as recycled. */
    void useAgain() {
        usedAgain = true;
    }

    boolean isUsedAgain() {
        return usedAgain;
    }

    int size() {
        return size;
    }

    byte[] bytes() {
        return now;
    }

    // ---- writing and syncing ----

    /** Writes bytes. If {@code lost} is true, the disk acknowledges the write but does not perform it. */
    void write(int position, byte[] bytes, int sizeAfter, boolean lost) {
        now = put(now, position, bytes);
        size = sizeAfter;
        unsynced.add(new Write(position, bytes, sizeAfter, lost && !isZero(bytes)));
    }

    void sync() {
        int first = Integer.MAX_VALUE;
        boolean hasData = false;
        for (Write write : unsynced) {
            first = Math.min(first, write.position);
            hasData |= !isZero(write.bytes);
            hidden.removeIf(
                    piece -> piece.position < write.end() && piece.position + piece.bytes.length > write.position);
            if (write.lost) {
                hidden.add(new Hidden(write.position, Arrays.copyOf(range(synced, write), write.bytes.length)));
            }
            synced = put(synced, write.position, write.bytes);
            if (lied) {
                putPages(write);
            }
            syncedSize = write.sizeAfter;
        }
        if (hasData) {
            marked = Math.max(marked, first);
        }
        unsynced.clear();
    }

    private static byte[] range(byte[] source, Write write) {
        int from = Math.min(write.position, source.length);
        return Arrays.copyOfRange(source, from, Math.min(write.end(), source.length));
    }

    /**
     * Writes whole pages, including any data that an earlier failed fsync left in those pages. Pages that have since
     * been truncated from the file are not written.
     */
    private void putPages(Write write) {
        int to = Math.min(size, (write.end() + PAGE_BYTES - 1) / PAGE_BYTES * PAGE_BYTES);
        int from = Math.min(to, write.position / PAGE_BYTES * PAGE_BYTES);
        synced = put(synced, from, Arrays.copyOfRange(now, from, to));
    }

    /** Simulates a failed fsync, after which the unwritten pages count as clean. */
    void failSync() {
        unsynced.clear();
        lied = true;
    }

    private static byte[] put(byte[] target, int position, byte[] bytes) {
        int end = position + bytes.length;
        byte[] grown = end <= target.length ? target : Arrays.copyOf(target, Math.max(end, 2 * target.length));
        System.arraycopy(bytes, 0, grown, position, bytes.length);
        return grown;
    }

    boolean isJournal() {
        return journal;
    }

    /** {@return whether these bytes are part of a journal batch} */
    boolean isBatch(byte[] bytes) {
        return journal && !isZero(bytes);
    }

    private static boolean isZero(byte[] bytes) {
        // Each byte equals its successor. Arrays.equals compares many bytes at a time.
        return bytes.length == 0
                || (bytes[0] == 0 && Arrays.equals(bytes, 0, bytes.length - 1, bytes, 1, bytes.length));
    }

    /**
     * Simulates a power loss. Each sector independently keeps a random prefix of the unsynced writes. The file size
     * also reflects a random prefix of those writes. Corruption that the page cache was hiding then becomes visible.
     */
    void losePower(SplittableRandom random, int sectorBytes) {
        if (unsynced.isEmpty() && hidden.isEmpty() && !lied) {
            return;
        }
        if (!unsynced.isEmpty()) {
            keepSome(random, sectorBytes);
        }
        showHidden(damageableTo());
        hidden.clear();
        lied = false;
        now = Arrays.copyOf(synced, Math.max(synced.length, syncedSize));
        synced = now.clone();
        size = syncedSize;
    }

    private void keepSome(SplittableRandom random, int sectorBytes) {
        int longest = synced.length;
        for (Write write : unsynced) {
            longest = Math.max(longest, write.end());
        }
        int mode = random.nextInt(4); // keep all writes, none, or a random subset
        int[] survives = new int[longest / sectorBytes + 1];
        for (int sector = 0; sector < survives.length; sector++) {
            survives[sector] = mode == 0 ? unsynced.size() : mode == 1 ? 0 : random.nextInt(unsynced.size() + 1);
        }
        int sizeSurvives = mode == 0 ? unsynced.size() : mode == 1 ? 0 : random.nextInt(unsynced.size() + 1);
        synced = Arrays.copyOf(synced, longest);
        for (int i = 0; i < unsynced.size(); i++) {
            Write write = unsynced.get(i);
            for (int at = write.position; at < write.end(); ) {
                int sector = at / sectorBytes;
                int end = Math.min((sector + 1) * sectorBytes, write.end());
                if (i < survives[sector]) {
                    System.arraycopy(write.bytes, at - write.position, synced, at, end - at);
                }
                at = end;
            }
            syncedSize = i < sizeSurvives ? write.sizeAfter : syncedSize;
        }
        Arrays.fill(synced, Math.min(syncedSize, synced.length), synced.length, (byte) 0);
        unsynced.clear();
    }

    /** {@return a read-only copy of the file as it would be on disk if all unsynced writes were flushed} */
    FileContent onDisk() {
        FileContent disk = copy();
        disk.sync();
        disk.showHidden(damageableTo());
        disk.now = Arrays.copyOf(disk.synced, disk.syncedSize);
        disk.size = disk.syncedSize;
        return disk;
    }

    private void showHidden(int limit) {
        for (Hidden piece : hidden) {
            int end = Math.min(piece.position + piece.bytes.length, limit);
            if (end > piece.position) {
                synced = put(synced, piece.position, Arrays.copyOf(piece.bytes, end - piece.position));
            }
        }
    }

    // ---- corruption ----

    /** {@return the end of the range that may be corrupted} */
    int damageableTo() {
        return Math.min(journal ? marked : syncedSize, syncedSize);
    }

    /** Flips a bit or zeroes a sector. */
    void rot(int at, SplittableRandom random) {
        if (random.nextBoolean()) {
            change(at, new byte[] {(byte) (synced[at] ^ 1 << random.nextInt(8))});
        } else {
            int from = at / SECTOR_BYTES * SECTOR_BYTES;
            change(from, new byte[Math.min(SECTOR_BYTES, damageableTo() - from)]);
        }
    }

    private void change(int position, byte[] bytes) {
        synced = put(synced, position, bytes);
        now = put(now, position, bytes);
    }

    /** Places a misdirected write in this file. The write becomes visible when the page cache is dropped. */
    void hide(int position, byte[] bytes) {
        hidden.add(new Hidden(position, bytes));
    }

    FileContent copy() {
        FileContent copy = new FileContent(journal);
        copy.now = now.clone();
        copy.size = size;
        copy.synced = synced.clone();
        copy.syncedSize = syncedSize;
        copy.unsynced.addAll(unsynced);
        copy.hidden.addAll(hidden);
        copy.marked = marked;
        copy.lied = lied;
        copy.usedAgain = usedAgain;
        return copy;
    }
}
