package dev.multipaxos.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Retention;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Record;
import dev.multipaxos.core.Value;
import dev.multipaxos.runtime.base.loop.BatchQueue;
import dev.multipaxos.runtime.host.journal.GroupStorage;
import dev.multipaxos.runtime.host.journal.SharedJournal;
import dev.multipaxos.runtime.host.journal.StorageJob;
import dev.multipaxos.runtime.replication.snapshot.Throttle;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.wire.stored.RecordCodec;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests a host whose free disk space is entirely consumed by another program. The host must keep running, and must
 * recover when space is freed.
 */
class HostFullDiskTest {

    private final SteppedHosts world = new SteppedHosts(1);
    private final HostRecovery checks = new HostRecovery(world);

    /**
     * Keeps the disk full by filling it again every second. The disk stays full for longer than the host's pause
     * between two journal compactions that try to free space.
     */
    private void keepFull(SteppedHost host) {
        for (int second = 0; second < 12; second++) {
            host.disk.fill(0);
            world.pass(Duration.ofSeconds(1));
            assertThat(host.isUp()).as("the host runs after %d s", second).isTrue();
        }
    }

    @Test
    @Tag("slow")
    void a_host_that_has_written_little_runs_and_restarts_on_a_full_disk() {
        world.segmentBytes = 256 << 10;
        world.bootstrap(3);
        world.createMany(2);
        checks.checkAllServe();
        SteppedHost host = world.host(3);

        keepFull(host);
        world.create(Ledger.Kind.LARGE, "created meanwhile");
        for (int starts = 0; starts < 2; starts++) {
            host.kill();
            host.disk.fill(0);
            host.start();
            keepFull(host);
        }

        host.disk.freeSpace();
        world.await("the new group opens", SteppedHosts.TIMEOUT, () -> host.open("created meanwhile") != null);
        checks.checkAllServe();
    }

    @Test
    void compaction_and_small_snapshots_that_do_not_fit_on_a_full_disk_wait_for_free_space() throws IOException {
        SimulatedDisk disk = new SimulatedDisk("disk");
        try (FileStorage files = filesOn(disk)) {
            SharedJournal journal = openJournal(files);
            StorageJob job = new StorageJob(journal, new BatchQueue<>(), () -> {}, world);
            snapshotAllGroups(journal, 1);
            drain(job);
            List<String> oldSegments = disk.list().stream()
                    .filter(name -> name.startsWith("journal-"))
                    .limit(10)
                    .toList();

            disk.fill(0);
            job.idle();
            drain(job);
            assertThat(journal.space().isFull()).isTrue();
            assertThatThrownBy(() -> snapshotAllGroups(journal, 2)).hasMessageContaining("This snapshot is abandoned");
            disk.clearFailure();
            drain(job);

            disk.freeSpace();
            job.idle();
            drain(job);
            assertThat(oldSegments)
                    .as("the journal compaction has finished")
                    .anyMatch(name -> !disk.list().contains(name));
        }
    }

    @Test
    void a_group_whose_log_could_not_be_copied_is_no_longer_reported_once_it_runs() throws IOException {
        SimulatedDisk disk = new SimulatedDisk("disk");
        try (FileStorage files = filesOn(disk)) {
            SharedJournal journal = openJournal(files);
            StorageJob job = new StorageJob(journal, new BatchQueue<>(), () -> {}, world);
            GroupStorage group = journal.part(1);
            group.opened(new IdleOwner());
            Record vote = new Record.Accepted(1, new Ballot(1, 1), Value.NO_OP);
            group.append(1, RecordCodec.kind(vote), 1, 1, 1, 1, RecordCodec.head(vote), Bytes.EMPTY);
            group.close();

            disk.fill(0);
            job.idle();
            drain(job);
            assertThat(journal.trimObstacles()).anyMatch(obstacle -> obstacle.contains("is not running"));

            group.opened(new IdleOwner());
            assertThat(journal.trimObstacles()).allMatch(String::isEmpty);
        }
    }

    private static final class IdleOwner implements GroupStorage.Owner {
        @Override
        public void takeSnapshot(Runnable then) {
            then.run();
        }

        @Override
        public boolean isWitness() {
            return false;
        }

        @Override
        public void verify(SnapshotStore.Reader snapshot) {}
    }

    private FileStorage filesOn(SimulatedDisk disk) {
        return FileStorage.on(disk, Runnable::run, world.random::nextLong).withSegmentBytes(64 << 10);
    }

    private static SharedJournal openJournal(FileStorage files) throws IOException {
        SharedJournal journal = new SharedJournal(
                files, 16 << 20, Retention.defaults().withKeepBytes(0), new Throttle(1 << 20, 0), () -> {});
        journal.forCatalog().open(1, Bytes.utf8("hosts"));
        journal.forCatalog().replay((group, kind, from, to, body) -> {});
        return journal;
    }

    /**
     * Writes so many small snapshots that they do not fit into the journal segments that the file storage has
     * preallocated.
     */
    private static void snapshotAllGroups(SharedJournal journal, long slot) throws IOException {
        for (int group = 1; group <= 30; group++) {
            try (SnapshotStore.Writer writer = journal.part(group).snapshots().create(group, slot)) {
                writer.write(new byte[20_000], 0, 20_000);
                writer.commit();
            }
        }
    }

    private static void drain(StorageJob job) throws IOException {
        while (job.hasWork()) {
            job.write();
            job.sync();
        }
    }
}
