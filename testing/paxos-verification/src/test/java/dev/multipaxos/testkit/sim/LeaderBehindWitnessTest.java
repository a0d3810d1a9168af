package dev.multipaxos.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests a leader that cannot commit, and that a witness keeps in office. It reaches no member that could take over. */
@Tag("slow")
class LeaderBehindWitnessTest {
    private static final int LEADER = 1;
    private static final int WITNESS = 2;
    private static final int OTHER = 3;
    private static final Duration SETTLING = Duration.ofSeconds(20);

    private final SteppedHosts world = new SteppedHosts(1);

    private void start(int hosts, Integer... witnesses) {
        world.witnesses.addAll(List.of(witnesses));
        world.bootstrap(hosts);
        SteppedHost leader = world.host(LEADER);
        world.await(leader.calls().create(leader.type(Ledger.Kind.SMALL), "a", hosts));
        world.lead(LEADER, "a");
    }

    private void hangApply() {
        world.host(LEADER).workers().hangApply();
        CompletableFuture<?> unused = world.propose(LEADER, "a");
    }

    private void hangDisk(int host) {
        world.await(world.propose(LEADER, "a"));
        world.host(host).workers().hangDisk();
        world.await(world.propose(LEADER, "a"));
    }

    private void assertAnotherHostTakesOver() {
        world.await(world.propose(OTHER, "a", SETTLING));
        assertThat(world.leader("a")).isNotEqualTo(LEADER);
    }

    private void assertLeaderStays() {
        for (int sample = 0; sample < 200; sample++) {
            world.pass(SETTLING.dividedBy(200));
            assertThat(world.leader("a")).isEqualTo(LEADER);
        }
    }

    @Test
    void a_leader_whose_state_machine_hangs_gives_way_to_a_host_that_the_witness_reaches() {
        start(3, WITNESS);
        hangApply();

        world.network.cut(OTHER, LEADER);

        assertAnotherHostTakesOver();
    }

    @Test
    void a_leader_whose_disk_hangs_gives_way_to_a_host_that_the_witness_reaches() {
        start(3, WITNESS);
        hangDisk(LEADER);

        world.network.cut(OTHER, LEADER);

        assertAnotherHostTakesOver();
    }

    @Test
    void a_leader_that_hangs_stays_if_the_witness_reaches_no_other_host() {
        start(3, WITNESS);
        hangApply();

        world.host(OTHER).kill();

        assertLeaderStays();
    }

    @Test
    void a_healthy_leader_without_enough_votes_gives_way_to_the_hosts_that_the_witness_reaches() {
        start(5, WITNESS);
        hangDisk(5);

        world.network.cut(OTHER, LEADER);
        world.network.cut(4, LEADER);

        assertAnotherHostTakesOver();
    }

    @Test
    void such_a_leader_stays_if_the_witness_reaches_only_another_witness() {
        start(5, WITNESS, 4);
        hangDisk(5);

        world.host(OTHER).kill();
        world.network.cut(4, LEADER);

        assertLeaderStays();
    }
}
