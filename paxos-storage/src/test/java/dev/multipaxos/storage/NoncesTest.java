package dev.multipaxos.storage;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.storage.Fixture.Stored;
import dev.multipaxos.storage.crypto.ContentCipher;
import dev.multipaxos.storage.crypto.Encryption;
import dev.multipaxos.storage.crypto.Keyring;
import dev.multipaxos.storage.crypto.Keys;
import dev.multipaxos.storage.directory.MemoryDisk;
import dev.multipaxos.storage.disk.DiskFile;
import dev.multipaxos.storage.format.ChainedCrc;
import dev.multipaxos.storage.format.IdentityFile;
import dev.multipaxos.storage.format.RecordLayout;
import dev.multipaxos.storage.format.Segment;
import dev.multipaxos.storage.format.SegmentHeader;
import dev.multipaxos.storage.format.SegmentScan;
import dev.multipaxos.storage.format.SnapshotLayout;
import dev.multipaxos.storage.format.SnapshotName;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks that different bytes are never encrypted with the same file key and nonce, because that would reveal both
 * plaintexts. The test simulates killed processes and power losses. It also copies data directories, and continues
 * writing to all copies.
 */
class NoncesTest {

    /** The ciphertexts by salt and nonce. The nonce is the journal position of a record, or the index of a chunk. */
    private final Map<List<Object>, Bytes> seen = new HashMap<>();

    private final Keys keys = new Keys("2025", "2026");
    private long slot;

    @ParameterizedTest
    @Tag("slow")
    @ValueSource(longs = {1, 2, 3})
    @Tag("long")
    void a_nonce_is_never_reused_for_different_content(long seed) throws Exception {
        SplittableRandom random = new SplittableRandom(seed);
        List<MemoryDisk> disks = new ArrayList<>(List.of(new MemoryDisk()));
        int again = 0;
        for (int life = 0; life < 60; life++) {
            int which = random.nextInt(disks.size());
            MemoryDisk disk = disks.get(which);
            startAndWrite(disk, random);
            again += scanDisk(disk);
            MemoryDisk next =
                    random.nextBoolean() ? disk.copy() : disk.afterPowerLoss(MemoryDisk.Survivors.ANYTHING, random);
            if (disks.size() < 4) {
                disks.add(next); // both disks stay in use
            } else {
                disks.set(which, next);
            }
        }
        assertThat(seen.size()).isGreaterThan(200);
        assertThat(again).as("ciphertexts that were seen more than once").isPositive();
    }

    /**
     * Runs a storage that may trim its journal and reuse files. Most runs are killed; the others are closed cleanly.
     */
    private void startAndWrite(MemoryDisk disk, SplittableRandom random) throws StorageException {
        keys.current = random.nextInt(5) == 0 ? null : random.nextBoolean() ? "2025" : "2026";
        FileStorage storage = Fixture.on(disk).withKeys(keys);
        Fixture.start(storage);
        for (int i = random.nextInt(12); i >= 0; i--) {
            Stored.of(1, ++slot, random.nextInt(4_000)).appendTo(storage);
            if (random.nextInt(3) > 0) {
                storage.sync();
            }
        }
        if (random.nextInt(3) == 0) {
            Snapshots.commit(storage, 1, slot, Snapshots.content(slot, random.nextInt(200_000)));
            storage.trim(1, Math.max(0, slot - 3), storage.durablePosition(), 0);
        }
        if (random.nextInt(3) == 0) {
            storage.idle();
            storage.close();
        } else {
            disk.processEnds();
        }
    }

    /** {@return how many of the ciphertexts on the disk have been seen before} */
    private int scanDisk(MemoryDisk disk) throws IOException {
        int again = 0;
        for (String name : disk.list()) {
            try (DiskFile file = disk.open(name, false)) {
                SegmentHeader header = Segment.isName(name) ? SegmentHeader.read(file, name) : null;
                if (header != null) {
                    again += records(disk, new Segment(header), file);
                }
                SnapshotName snapshot = SnapshotName.parse(name);
                if (snapshot != null) {
                    again += chunks(disk, snapshot);
                }
            }
        }
        return again;
    }

    private int records(MemoryDisk disk, Segment segment, DiskFile file) throws IOException {
        ChainedCrc chainedCrc = new ChainedCrc(segment.header.cluster(), segment.header.storageId());
        SegmentScan scan = new SegmentScan(disk, segment, file, chainedCrc);
        int again = 0;
        int crc = segment.header.previousCrc();
        for (long at = SegmentHeader.BYTES; scan.moveTo(at, segment.header.bytes(), crc); at = scan.next()) {
            crc = scan.crc();
            Encryption how = scan.encryption();
            if (!scan.isBatchHeader() && how != null) {
                byte[] record = scan.record().array();
                int end = RecordLayout.BODY + scan.bodyBytes() + ContentCipher.TAG_BYTES;
                again += note(how, segment.position(at), Arrays.copyOfRange(record, RecordLayout.BODY, end));
            }
        }
        return again;
    }

    private int chunks(MemoryDisk disk, SnapshotName name) throws IOException {
        long cluster = IdentityFile.cluster(Fixture.FOUNDING);
        Encryption how = Objects.requireNonNull(SnapshotLayout.ofHeader(disk, name, cluster))
                .encryption();
        if (how == null) {
            return 0;
        }
        byte[] bytes = disk.bytes(name.file());
        SnapshotLayout layout = new SnapshotLayout(cluster, name, Keyring.NONE, how);
        int again = 0;
        for (int chunk = 0; layout.place(chunk) < bytes.length; chunk++) { // the last chunk includes the trailer
            int end = (int) Math.min(bytes.length, layout.place(chunk + 1L));
            again += note(how, chunk, Arrays.copyOfRange(bytes, (int) layout.place(chunk), end));
        }
        return again;
    }

    private int note(Encryption how, long number, byte[] encrypted) {
        Bytes now = Bytes.wrap(encrypted);
        Bytes before = seen.putIfAbsent(List.of(how.salt(), number), now);
        assertThat(before == null ? now : before).as("number %s", number).isEqualTo(now);
        return before == null ? 0 : 1;
    }
}
