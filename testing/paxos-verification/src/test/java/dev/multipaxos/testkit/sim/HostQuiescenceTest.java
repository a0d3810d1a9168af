package dev.multipaxos.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.catalog.HostHeartbeat;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests when the groups of simulated hosts become quiescent (stop sending messages), which events wake the groups, and
 * which host leads each group.
 */
class HostQuiescenceTest {

    private final SteppedHosts world = new SteppedHosts(1);

    private void bootstrapWithLongTicks() {
        Duration tick = Duration.ofMillis(500);
        world.timing = world.timing.withTick(tick).withHeartbeat(tick).withElectionTimeout(tick.multipliedBy(4));
        world.bootstrap(3);
    }

    private long count(int group, int what) {
        return world.witness.history(group).stream()
                .filter(line -> line.what() == what)
                .count();
    }

    private void assertSilenceFor(Duration time) {
        long frames = world.witness.groupFrames();
        world.pass(time);
        assertThat(world.witness.groupFrames()).isEqualTo(frames);
    }

    private static boolean hasClaims(Bytes frame) {
        try {
            return HostHeartbeat.isIn(frame)
                    && !HostHeartbeat.decode(frame).claims().all().isEmpty();
        } catch (WireException e) {
            throw new AssertionError(e);
        }
    }

    private List<Integer> leaders(List<String> names) {
        return names.stream().map(world::leader).toList();
    }

    /** Restarts all hosts, and then leaves the group idle for ten seconds after one command. */
    private void restartAndPropose(String name) {
        world.all().forEach(SteppedHost::kill);
        world.pass(Duration.ofSeconds(20));
        world.all().forEach(SteppedHost::start);
        world.await(world.propose(1, name, Duration.ZERO, SteppedHosts.TIMEOUT));
        world.pass(Duration.ofSeconds(10));
    }

    /** Proposals in thousands of idle groups would overload the hosts, and the overload would be the next outage. */
    @Test
    void a_group_that_ignores_ended_sessions_is_silent_after_repeated_outages() {
        bootstrapWithLongTicks();
        world.create(Ledger.Kind.SMALL, "a");
        for (int outage = 0; outage < 3; outage++) {
            restartAndPropose("a");
        }
        assertSilenceFor(Duration.ofSeconds(30));
    }

    @Test
    void a_group_that_handles_ended_sessions_ends_a_dead_one_despite_repeated_outages() {
        // A member that restores a snapshot forgets how long a session has been silent.
        world.retention = world.retention.withSnapshotEveryBytes(64 << 20);
        bootstrapWithLongTicks();
        int group = world.create(Ledger.Kind.HOLDING, "a");
        for (int outage = 0; outage < 14; outage++) {
            restartAndPropose("a");
        }
        assertThat(count(group, HostInvariantChecker.SESSION_ENDED)).isPositive();
    }

    @Test
    void a_group_that_handles_ended_sessions_becomes_quiescent_once_a_dead_one_has_expired() {
        world.retention = world.retention.withSnapshotEveryBytes(64 << 20);
        bootstrapWithLongTicks();
        int group = world.create(Ledger.Kind.HOLDING, "a");
        for (int outage = 0; outage < 3; outage++) {
            restartAndPropose("a");
        }

        new HostRecovery(world).checkAllQuiescent();

        assertThat(count(group, HostInvariantChecker.SESSION_ENDED)).isPositive();
    }

    /** The follower learns the slots of each write, and then loses the leader, which becomes quiescent without it. */
    @Test
    @Tag("slow")
    void a_follower_that_its_leader_does_not_hear_stays_unready_between_rare_writes() {
        world.bootstrap(3);
        int leader = world.host(1).runtime().status().catalogLeader() % 3 + 1;
        int mute = leader % 3 + 1; // It keeps the catalog's leader.
        world.network.cut(mute, leader);
        world.create(Ledger.Kind.SMALL, "a");
        world.lead(leader, "a");

        for (int write = 0; write < 10; write++) {
            world.await(world.propose(leader, "a"));
            for (int look = 0; look < 60; look++) {
                world.pass(Duration.ofMillis(50));
                if (write >= 7) {
                    assertThat(world.host(mute).runtime().status().health().isReady())
                            .isFalse();
                }
            }
        }
    }

    @Test
    @Tag("slow")
    void a_quiescent_group_wakes_for_its_timer_even_an_hour_later() {
        bootstrapWithLongTicks();
        int group = world.create(Ledger.Kind.TIMED, "a");
        for (Duration timer : List.of(Duration.ofSeconds(15), Duration.ofHours(1))) {
            long fired = count(group, HostInvariantChecker.TIMER);
            world.await(world.propose(1, "a", timer, SteppedHosts.TIMEOUT));
            world.pass(Duration.ofSeconds(10));
            assertSilenceFor(timer.minusSeconds(12));
            assertThat(world.allQuiescent()).isTrue();
            world.pass(Duration.ofSeconds(4));
            assertThat(count(group, HostInvariantChecker.TIMER)).isEqualTo(fired + 1);
        }
    }

    @Test
    void timers_fire_in_a_group_that_was_created_while_one_of_its_hosts_was_offline() {
        world.bootstrap(3);
        world.host(3).kill();
        int group = world.create(Ledger.Kind.TIMED, "a");
        world.await(world.propose(1, "a", world.elections(1), SteppedHosts.TIMEOUT));
        world.pass(world.elections(2));
        assertThat(count(group, HostInvariantChecker.TIMER)).isOne();
    }

    /** A state machine tracks sessions if it implements {@code sessionEnded}. */
    @Test
    void a_host_renews_a_session_that_the_state_machine_tracks_until_the_host_dies() {
        bootstrapWithLongTicks();
        int group = world.create(Ledger.Kind.HOLDING, "a");
        int follower = world.leader("a") % 3 + 1;
        world.await(world.propose(follower, "a"));
        world.pass(Duration.ofMinutes(2));
        world.await(world.propose(world.leader("a"), "a"));
        assertThat(count(group, HostInvariantChecker.SESSION_ENDED)).isZero();

        world.host(follower).kill();
        world.pass(Duration.ofSeconds(90));
        world.await(world.propose(world.leader("a"), "a"));
        assertThat(count(group, HostInvariantChecker.SESSION_ENDED)).isOne();
    }

    @Test
    void an_untracked_session_expires_without_traffic_and_the_next_call_opens_a_new_one() {
        bootstrapWithLongTicks();
        world.create(Ledger.Kind.SMALL, "a");
        world.await(world.propose(1, "a"));
        world.pass(Duration.ofSeconds(15));
        assertSilenceFor(Duration.ofMinutes(2));
        assertThat(world.await(world.propose(2, "a"))).isEqualTo(2);
        assertThat(world.await(world.propose(1, "a"))).isEqualTo(3);
    }

    @Test
    void leaders_are_rebalanced_after_a_rolling_restart_and_then_do_not_change() {
        bootstrapWithLongTicks();
        List<String> names = world.createMany(10);
        for (SteppedHost host : world.all()) {
            host.kill();
            world.pass(world.elections(3));
            host.start();
            world.pass(world.elections(3));
        }
        assertThat(leaders(names)).doesNotContain(0, 3);

        world.pass(world.elections(50));
        assertThat(world.all())
                .allSatisfy(
                        host -> assertThat(host.runtime().status().leading()).isBetween(3, 4));
        assertSilenceFor(world.elections(50));
    }

    @Test
    void a_preferred_host_regains_leadership_once_it_has_been_stable() {
        bootstrapWithLongTicks();
        world.create(Ledger.Kind.SMALL, "a");
        world.lead(2, "a");
        world.host(2).kill();
        world.pass(world.elections(3));
        world.host(2).start();
        world.pass(world.elections(7));
        assertThat(world.leader("a")).isIn(1, 3);
        world.pass(world.elections(4));
        assertThat(world.leader("a")).isEqualTo(2);
    }

    @Test
    void a_follower_host_that_receives_no_frames_causes_no_election_and_keeps_no_group_awake() {
        world.bootstrap(3);
        world.create(Ledger.Kind.SMALL, "a");
        world.awaitQuiescence();
        int leader = world.leader("a");
        int deaf = leader % 3 + 1;
        long prepares = world.witness.prepares();
        for (int unheard : List.of(leader, deaf % 3 + 1)) {
            world.network.cut(unheard, deaf);
            world.pass(world.elections(3));
            assertSilenceFor(world.elections(4));
        }
        world.network.heal();
        new HostRecovery(world).checkAllQuiescent();
        assertThat(world.witness.prepares()).isEqualTo(prepares);
    }

    /** Two hosts cannot elect a leader and become quiescent. Only the third reaches a quorum, which needs them both. */
    @ParameterizedTest
    @CsvSource({"2, 3", "2, 4", "3, 2", "3, 4", "4, 2", "4, 3"})
    @Tag("slow")
    void a_quiescent_replica_does_not_keep_supporting_a_candidate_that_cannot_win(int mute, int deaf) {
        world.witnesses.add(mute);
        world.bootstrap(4);
        SteppedHost first = world.host(1);
        world.await(first.calls().create(first.type(Ledger.Kind.SMALL), "a", 4));
        world.lead(1, "a");
        world.network.cut(mute, deaf);
        world.pass(Duration.ofSeconds(20));
        world.await(world.propose(1, "a"));

        first.kill();

        var unused = world.propose(deaf, "a");
        world.await(world.propose(9 - mute - deaf, "a"));
    }

    @Test
    void a_leader_that_receives_no_frames_steps_down_and_is_replaced_without_a_call() {
        world.bootstrap(3);
        world.create(Ledger.Kind.SMALL, "a");
        world.awaitQuiescence();
        int deaf = world.leader("a");
        world.all().forEach(host -> world.network.cut(host.id, deaf));
        world.pass(world.elections(5));
        assertThat(world.leader("a")).isNotIn(0, deaf);
        assertThat(world.host(deaf).replica("a").isLeader()).isFalse();
    }

    @Test
    void the_groups_of_a_killed_host_elect_new_leaders_promptly_and_without_a_call() {
        world.bootstrap(3);
        List<String> names = world.createMany(6);
        world.host(world.leader("g0")).kill();
        world.pass(world.elections(1));
        assertThat(leaders(names)).doesNotContain(0);
    }

    @Test
    void a_quiescent_member_learns_a_chosen_value_although_the_first_leader_announcement_was_lost() {
        world.bootstrap(3);
        world.create(Ledger.Kind.TIMED, "a");
        world.awaitQuiescence();
        int leader = world.leader("a");
        int follower = leader % 3 + 1;
        world.network.filter =
                (from, to, frame) -> to != follower || !(SteppedHosts.isOfGroup(frame) || hasClaims(frame));
        world.await(world.propose(leader, "a"));
        world.awaitQuiescence();
        world.pass(world.timing.heartbeat().multipliedBy(2));
        assertThat(world.host(follower).ledger("a").count).isZero();
        world.network.heal();
        world.pass(world.elections(3));
        assertThat(world.host(follower).ledger("a").count).isOne();
    }

    @Test
    void a_host_that_often_stalls_gets_a_longer_timeout() {
        world.bootstrap(3);
        world.pass(world.elections(1));
        for (int i = 0; i < 4; i++) {
            world.host(3).stall(SteppedHost.LOOP, world.elections(2));
            world.pass(world.elections(3));
        }
        world.host(3).stall(SteppedHost.LOOP, world.elections(2));
        world.pass(Duration.ofMillis(350));
        assertThat(world.host(1).runtime().status().inTouch()).contains(3);
    }

    /** Unlike a stall, an outage does not lengthen the measured round trip, which also extends the timeout. */
    @Test
    void a_host_with_frequent_outages_gets_a_longer_timeout() {
        world.bootstrap(3);
        for (int i = 0; i < 4; i++) {
            world.pass(world.elections(1));
            world.network.isolate(3);
            world.pass(world.elections(2));
            world.network.rejoin(3);
        }
        world.pass(world.elections(1));
        world.network.isolate(3);
        world.pass(Duration.ofMillis(350));
        assertThat(world.host(1).runtime().status().inTouch()).contains(3);
    }

    @Test
    void a_host_with_a_full_disk_gives_up_the_leadership_of_its_quiescent_groups() {
        world.bootstrap(3);
        List<String> names = world.createMany(6);
        int full = world.leader("g0");
        world.host(full).disk.fill(3 * world.segmentBytes);
        world.pass(world.elections(12));
        assertThat(leaders(names)).doesNotContain(0, full);
    }
}
