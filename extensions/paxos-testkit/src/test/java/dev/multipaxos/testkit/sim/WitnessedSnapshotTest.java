package dev.multipaxos.testkit.sim;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Record;
import dev.multipaxos.runtime.state.session.SessionRules;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.wire.stored.RecordCodec;
import java.io.IOException;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/**
 * Tests the invariants that apply when a journal record states that a snapshot was installed. Also tests the cases in
 * which those invariants are relaxed because the disk is corrupt.
 */
class WitnessedSnapshotTest {
    private static final int GROUP = 1;
    private static final long SLOT = 5;
    private static final Bytes FOUNDING = Bytes.wrap(new byte[] {1, 2, 3});
    private static final byte[] CONTENT = new byte[100];

    private final SimulatedDisk disk = new SimulatedDisk("disk");
    private final DurableFacts facts = new DurableFacts(1);
    private final InvariantChecker invariantChecker = new InvariantChecker(
            Configuration.majority(1, 2, 3),
            1,
            SessionRules.STANDARD,
            new Load<>(new Registers(), 0, new SplittableRandom(1), () -> 0),
            new Observer(3));
    private final SplittableRandom ids = new SplittableRandom(2);
    // The snapshot store that the last start opened, without the checking wrapper.
    private @Nullable SnapshotStore uncheckedSnapshots;

    @Test
    void recording_an_installed_snapshot_before_it_is_durable_is_a_violation() throws StorageException {
        DurableStorage storage = start();
        storage.replay(NOTHING);

        assertThatThrownBy(() -> appendInstalled(storage))
                .isInstanceOf(AssertionError.class)
                .hasMessageStartingWith("durable before sent: node 1 writes that a snapshot of slot 5 is installed")
                .hasMessageEndingWith("none");
    }

    /**
     * A node appends an install record to its journal when it installs a peer's snapshot. Here the power fails during
     * the record's fsync, so the record may survive although that fsync never completed. The snapshot is lost, because
     * the disk dropped a write.
     */
    @Test
    void an_install_record_without_its_snapshot_is_allowed_after_a_lost_write() throws StorageException {
        int found = 0;
        for (long seed = 1; seed <= 10; seed++) {
            found += new WitnessedSnapshotTest().losesBothPowerAndSnapshot(new SplittableRandom(seed));
        }
        assertThat(found)
                .as("disks that kept the record although its fsync never completed")
                .isBetween(1, 9);
    }

    private int losesBothPowerAndSnapshot(SplittableRandom random) throws StorageException {
        DurableStorage storage = start();
        storage.replay(NOTHING);
        disk.loseNextWrite(random, false);
        makeSnapshot();
        appendInstalled(storage);
        disk.losePowerIn(0);
        assertThatThrownBy(storage::sync).hasStackTraceContaining("PowerLost");
        disk.release();
        disk.losePower(random);

        DurableStorage restarted = start();
        assertThatThrownBy(() -> restarted.snapshots().latest(GROUP)).hasMessageContaining("DAMAGED");
        restarted.replay(NOTHING);

        if (facts.keptUnsynced() > 0) {
            appendInstalled(restarted); // Append the record again, as a node does before it trims its journal.
        } else {
            assertThatThrownBy(() -> appendInstalled(restarted)).hasMessageStartingWith("durable before sent");
        }
        return facts.keptUnsynced();
    }

    @Test
    void a_durable_snapshot_that_is_missing_at_the_next_start_is_a_violation() throws IOException {
        start().replay(NOTHING);
        makeSnapshot();
        disk.release();
        assertThat(start().snapshots().latest(GROUP)).isNotNull();

        disk.release();
        for (String file : disk.list()) {
            if (file.startsWith("snapshot-")) {
                disk.delete(file);
            }
        }
        assertThatThrownBy(() -> start().snapshots().latest(GROUP))
                .isInstanceOf(AssertionError.class)
                .hasMessage("snapshots: a start of node 1 finds none; snapshot on disk: slot 5");
    }

    // ---- one node ----

    private static final DurableStorage.RecordVisitor NOTHING = new DurableStorage.RecordVisitor() {
        @Override
        public void record(int group, int kind, long slotFrom, long slotTo, Bytes bytes) {}

        @Override
        public void damaged(int group, long slotFrom, long slotTo, long promisedRound, int promisedNode) {}
    };

    private DurableStorage start() throws StorageException {
        DurableStorage files = FileStorage.on(disk, task -> {}, ids::nextLong).withSegmentBytes(256 * 1024);
        DurableStorage storage = new ObservedStorage(
                files, facts, invariantChecker, where -> {}, () -> disk.isDamaged() || disk.hasFailedToRead(), false);
        storage.open(1, FOUNDING);
        uncheckedSnapshots = files.snapshots();
        return storage;
    }

    /** Stores a snapshot as if it came from another member. Its content is not checked. */
    private void makeSnapshot() throws StorageException {
        try (SnapshotStore.Writer writer = requireNonNull(uncheckedSnapshots).create(GROUP, SLOT)) {
            writer.write(CONTENT, 0, CONTENT.length);
            SnapshotStore.Id id = writer.commit();
            facts.snapshots().commits(id, Bytes.wrap(CONTENT));
            facts.snapshots().isDurable(id);
        }
    }

    private static void appendInstalled(DurableStorage storage) throws StorageException {
        Record installed = new Record.Installed(SLOT);
        storage.append(
                GROUP,
                RecordCodec.kind(installed),
                0,
                0,
                0,
                0,
                RecordCodec.head(installed),
                RecordCodec.body(installed));
    }
}
