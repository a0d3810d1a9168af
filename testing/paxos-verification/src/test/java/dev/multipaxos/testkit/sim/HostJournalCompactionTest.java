package dev.multipaxos.testkit.sim;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Retention;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Record;
import dev.multipaxos.runtime.host.journal.SharedJournal;
import dev.multipaxos.runtime.replication.snapshot.Throttle;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.wire.stored.RecordCodec;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests compaction and recovery of a simulated host's journal, which is shared by all groups on that host. */
class HostJournalCompactionTest {

    private final SteppedHosts world = new SteppedHosts(1);
    private final HostRecovery checks = new HostRecovery(world);

    private SteppedHost bootstrapWithGroups(int count) {
        world.segmentBytes = 32 << 10;
        world.retention = world.retention.withSnapshotEveryBytes(16 << 10);
        world.bootstrap(3);
        world.createMany(count);
        checks.checkAllServe();
        return world.host(world.leader("g0") % 3 + 1);
    }

    /** Writes to the group {@code g1} until all of the host's current journal segments have been deleted. */
    private void writeUntilCompacted(SteppedHost host) {
        List<String> old = host.segments();
        world.write(host.id, "g1", 5);
        assertThat(host.segments()).doesNotContainAnyElementsOf(old);
    }

    /** Restarts the host in isolation, so that it can recover only from its own disk. */
    private void restartAlone(SteppedHost host) {
        host.losePower();
        world.network.isolate(host.id);
        host.start();
        world.pass(world.timing.heartbeat());
    }

    @Test
    void each_group_recovers_its_own_votes_after_a_power_loss_on_all_hosts() {
        bootstrapWithGroups(3);
        for (String name : List.of("g0", "g1", "g2")) {
            world.await(world.propose(1, name));
            world.all().forEach(SteppedHost::losePower);
            checks.heal();
            checks.checkAllChoose(false);
        }
        checks.checkAllServe();
    }

    @Test
    void a_quiescent_group_does_not_block_compaction_and_keeps_its_state_and_promise() {
        SteppedHost host = bootstrapWithGroups(2);
        world.awaitQuiescence();
        writeUntilCompacted(host);
        writeUntilCompacted(host);
        restartAlone(host);
        assertThat(host.ledger("g0").count).isEqualTo(3);
        assertThat(host.files("snapshot-"))
                .as("only the catalog has a snapshot file")
                .hasSize(1);
    }

    /** The state has four times the size of the interval between compactions. */
    @Test
    void a_witness_fetches_no_more_bytes_of_snapshots_than_it_appends_to_its_journal() {
        world.witnesses.add(3);
        bootstrapWithGroups(1);
        String files = "snapshot-" + world.create(Ledger.Kind.LARGE, "large") + "-";
        long start = world.host(3).position();

        Set<String> fetched = new HashSet<>();
        for (int commands = 0; fetched.size() < 5; commands++) {
            assertThat(commands).isLessThan(2_000);
            world.await(world.propose(1, "large"));
            world.pass(Duration.ofMillis(200)); // A fetch then takes less time than the journal needs to grow.
            fetched.addAll(world.host(3).files(files));
        }

        // The first snapshot was there before, and the wait for the second had begun.
        assertThat(world.host(3).position() - start).isBetween(3L * Ledger.LARGE_BYTES, 6L * Ledger.LARGE_BYTES);
    }

    @Test
    void a_small_snapshot_completes_only_when_it_is_durable() {
        SteppedHost host = bootstrapWithGroups(1);
        world.awaitQuiescence();
        host.stall(SteppedHost.STORAGE, world.elections(2));
        CompletableFuture<Long> taken = requireNonNull(host.open("g0")).node().snapshot();
        world.pass(world.elections(1));
        assertThat(taken).isNotDone();
        world.await(taken);
    }

    /** A corrupt snapshot is repaired by taking a new snapshot, possibly at the same slot. */
    @Test
    void a_large_snapshot_can_be_taken_twice_at_the_same_slot() throws IOException {
        try (FileStorage files = FileStorage.on(new SimulatedDisk("disk"), Runnable::run, world.random::nextLong)
                .withSegmentBytes(world.segmentBytes)) {
            SharedJournal journal =
                    new SharedJournal(files, 1 << 20, Retention.defaults(), new Throttle(1 << 20, 0), () -> {});
            journal.forCatalog().open(1, Bytes.utf8("hosts"));
            journal.forCatalog().replay((group, kind, from, to, body) -> {});
            SnapshotStore snapshots = journal.part(1).snapshots();
            for (int bytes : List.of(70_000, 70_001)) {
                try (SnapshotStore.Writer writer = snapshots.create(1, 9)) {
                    writer.write(new byte[bytes], 0, bytes);
                    assertThat(writer.commit()).isEqualTo(snapshots.latest(1));
                }
            }
        }
    }

    @Test
    void a_stopped_group_does_not_block_compaction_and_keeps_its_log() {
        SteppedHost host = bootstrapWithGroups(2);
        world.awaitQuiescence();
        host.ledger("g0").throwsNext = true;
        world.await(world.propose(world.leader("g0"), "g0"));
        world.await("the replica stops", world.elections(8), () -> host.open("g0") == null);
        writeUntilCompacted(host);
        restartAlone(host);
        assertThat(host.ledger("g0").count).isGreaterThanOrEqualTo(3);
    }

    @Test
    void a_snapshot_that_cannot_be_restored_does_not_replace_the_log() {
        SteppedHost host = bootstrapWithGroups(2);
        world.awaitQuiescence();
        host.ledger("g0").writesTooLittle = true;
        world.await(world.propose(host.id, "g0"));
        writeUntilCompacted(host);
        restartAlone(host);
        assertThat(host.ledger("g0").count).isGreaterThanOrEqualTo(3);
    }

    @Test
    @Tag("slow")
    void the_files_of_a_removed_group_are_deleted_despite_a_power_loss_at_any_operation() {
        SteppedHost host = bootstrapWithGroups(1);
        SteppedHost other = world.host(host.id % 3 + 1);
        for (int operation = 0; operation < 16; operation++) {
            String files = "snapshot-" + world.create(Ledger.Kind.LARGE, "large") + "-";
            world.await("the group opens", SteppedHosts.TIMEOUT, () -> host.open("large") != null);
            while (host.files(files).isEmpty()) {
                world.write(host.id, "large", 1);
            }
            world.pass(world.elections(1));
            // Stall the host's disk, so that the host's copy of the catalog (the list of groups) drops the group before
            // the group's files are deleted. After the power loss, the host then has files of a group that its catalog
            // does not list.
            world.await(other.runtime().catalogNode().transferLeadership(other.id, SteppedHosts.TIMEOUT));
            host.stall(SteppedHost.STORAGE, world.elections(2));
            host.losePowerIn(operation);
            world.await(other.calls().remove("large", false));
            world.pass(world.elections(3));
            checks.heal();
            world.await(
                    "the files are deleted",
                    world.elections(8),
                    () -> host.files(files).isEmpty());
        }
    }

    @Test
    void logs_that_exceed_the_replay_memory_limit_are_read_a_second_time() throws IOException {
        world.retention = Retention.defaults();
        world.bootstrap(3);
        world.createMany(3);
        world.write(1, "g0", 20);
        world.write(1, "g1", 1);
        checks.checkAllServe();
        world.host(1).kill();

        Map<String, Object> whole = replay(Long.MAX_VALUE);
        assertThat(whole).hasSizeGreaterThan(100);
        assertThat(replay(100 << 10)).isEqualTo(whole);
        assertThat(replay(1)).isEqualTo(whole);
    }

    /**
     * {@return the last journal record for each combination of group, record kind and slot} Also asserts the order of
     * the replay: a record that marks a prefix as chosen is never replayed before a record for a slot in that prefix.
     */
    private Map<String, Object> replay(long memoryBytes) throws IOException {
        Map<String, Object> last = new TreeMap<>();
        try (FileStorage files = FileStorage.on(world.host(1).disk.copy(), Runnable::run, world.random::nextLong)
                .withSegmentBytes(world.segmentBytes)) {
            SharedJournal journal =
                    new SharedJournal(files, memoryBytes, Retention.defaults(), new Throttle(1 << 20, 0), () -> {});
            journal.forCatalog().open(1, requireNonNull(files.foundingRecord()));
            journal.forCatalog().replay((group, kind, from, to, body) -> {});
            for (int number : journal.numbers()) {
                long[] marked = {0};
                journal.part(number).replay((group, kind, from, to, body) -> {
                    last.put(number + " " + kind + " " + to, body);
                    if (to != 0) {
                        assertThat(to).isGreaterThan(marked[0]);
                    } else if (!RecordCodec.isRuntimes(kind)
                            && RecordCodec.decode(kind, body) instanceof Record.ChosenUpTo mark) {
                        marked[0] = mark.slot();
                    }
                });
            }
        }
        return last;
    }
}
