package dev.multipaxos.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.spi.DiskSpace;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests a disk that is full for less than a heartbeat interval, so that only a busy group notices it. */
class HostBriefFullDiskTest {

    private static DiskSpace.Level measure(SteppedHost host) {
        host.guarded(host.runtime().storage()::idle);
        return host.runtime().status().disk().level();
    }

    @Test
    void a_group_accepts_values_again_if_its_disk_fills_and_is_freed_between_two_heartbeats() {
        SteppedHosts world = new SteppedHosts(1);
        world.bootstrap(3);
        world.create(Ledger.Kind.SMALL, "a");
        int leader = world.leader("a");
        SteppedHost needed = world.host(leader % 3 + 1);
        world.host(needed.id % 3 + 1).kill();

        for (int attempt = 0; attempt < 30; attempt++) {
            world.await(world.propose(leader, "a"));
            world.pass(Duration.ofMillis(world.random.nextInt(200)));
            needed.disk.fill(world.segmentBytes);
            assertThat(measure(needed)).isEqualTo(DiskSpace.Level.FULL);
            CompletableFuture<Long> during = world.propose(attempt % 2 == 0 ? leader : needed.id, "a");
            world.pass(Duration.ofMillis(world.random.nextInt(5, 45)));
            needed.disk.freeSpace();
            assertThat(measure(needed)).isEqualTo(DiskSpace.Level.PLENTY);
            CompletableFuture<Long> after = world.propose(leader, "a");

            world.await(
                    "both commands end without an election",
                    world.timing.heartbeat().multipliedBy(4),
                    () -> during.isDone() && after.isDone());
            assertThat(after).isCompleted();
        }
    }

    /**
     * The group's last write finds the disk full. The group then becomes quiescent (idle) and writes nothing more, so
     * it cannot learn from a successful write that space is available again.
     */
    @Test
    @Tag("slow")
    void a_group_that_became_quiescent_during_a_brief_lack_of_space_accepts_values_again() {
        SteppedHosts world = new SteppedHosts(1);
        world.bootstrap(3);
        world.create(Ledger.Kind.SMALL, "a");
        int leader = world.leader("a");
        SteppedHost needed = world.host(leader % 3 + 1);
        world.host(needed.id % 3 + 1).kill();

        for (int millis = 0; millis < 1_300; millis += 20) {
            CompletableFuture<Long> command = world.propose(leader, "a");
            world.await("the command completes", world.timing.heartbeat(), command::isDone);
            world.pass(Duration.ofMillis(millis));
            needed.disk.fill(world.segmentBytes);
            assertThat(measure(needed)).isEqualTo(DiskSpace.Level.FULL);
            world.pass(Duration.ofMillis(25));
            needed.disk.freeSpace();
            assertThat(measure(needed)).isEqualTo(DiskSpace.Level.PLENTY);
            world.pass(world.elections(8));
        }
    }
}
