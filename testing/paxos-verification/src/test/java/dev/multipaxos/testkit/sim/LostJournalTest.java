package dev.multipaxos.testkit.sim;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.NodeHealth;
import dev.multipaxos.NodeHealth.Reason;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests what members do and report after the journal has been deleted on all of them. */
class LostJournalTest {

    private static DamagedCluster cluster(boolean isHost) {
        DamagedCluster cluster = new DamagedCluster(new DamagedMember.Setup(
                isHost,
                DamagedMember.Layout.FULL,
                false,
                200_000,
                new AddressNetwork(Duration.ZERO),
                new SplittableRandom(1)));
        assertThat(cluster.heals()).isTrue();
        return cluster;
    }

    private static void deleteJournals(DamagedCluster cluster) throws IOException {
        for (DamagedMember member : cluster.members) {
            SimulatedDisk disk = member.directory.disk;
            for (String name : disk.list()) {
                if (name.endsWith(".log")) {
                    disk.delete(name);
                }
            }
        }
    }

    private static NodeHealth health(DamagedMember member) {
        return requireNonNull(member.process()).health();
    }

    /** The second loss follows a compaction, and the group's log is then much smaller than its snapshot. */
    @Test
    void hosts_repair_each_loss_at_once() throws IOException {
        DamagedCluster cluster = cluster(true);
        for (int loss = 1; loss <= 2; loss++) {
            assertThat(cluster.write(cluster.members.get(0))).isTrue();
            deleteJournals(cluster);
            cluster.pass(Duration.ofSeconds(2));
            assertThat(cluster.members).noneMatch(member -> health(member).has(Reason.STORAGE_DAMAGED));
        }
        cluster.members.forEach(member -> member.stop(false));
        cluster.members.forEach(DamagedMember::start);

        cluster.check(cluster.heals(), "the hosts have lost data");
    }

    @Test
    @Tag("slow")
    void a_host_trims_a_lost_segment_once_the_slots_that_were_in_flight_are_chosen() throws IOException {
        for (int index = 0; index < 3; index++) { // One of them leads the group.
            DamagedCluster cluster = cluster(true);
            DamagedMember alone = cluster.members.get(index);
            List<DamagedMember> others = cluster.members.stream()
                    .filter(member -> !member.equals(alone))
                    .toList();
            CompletableFuture<?> unused = alone.propose(1_000);
            alone.step(false);
            others.forEach(member -> member.stop(false));
            alone.directory.moveAway(".log");
            cluster.pass(Duration.ofSeconds(2));

            others.forEach(DamagedMember::start);
            cluster.check(cluster.heals(), "the hosts do not heal");
            cluster.pass(Duration.ofSeconds(2));

            cluster.checkRepaired();
            alone.directory.verify();
        }
    }

    @Test
    void members_that_have_all_lost_their_votes_are_never_ready_and_advise_a_recovery() throws IOException {
        DamagedCluster cluster = cluster(false);
        cluster.members.forEach(member -> cluster.await(member.snapshot()));
        assertThat(cluster.write(cluster.members.get(0))).isTrue();
        deleteJournals(cluster);
        cluster.members.forEach(member -> member.stop(true));
        cluster.members.forEach(DamagedMember::start);

        for (int sample = 0; sample < 50; sample++) {
            cluster.pass(Duration.ofMillis(200));
            assertThat(cluster.members).noneMatch(member -> health(member).isReady());
        }
        assertThat(cluster.members).allMatch(member -> health(member).toString().contains("`paxos recover`"));
    }
}
