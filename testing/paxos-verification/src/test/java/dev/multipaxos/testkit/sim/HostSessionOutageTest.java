package dev.multipaxos.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests how outages affect the sessions of a hosted group, in simulated time. Each host acts as a client and has its
 * own session. A session is <i>dead</i> if its host is gone.
 */
class HostSessionOutageTest {
    private static final String GROUP = "locks";
    private static final Duration OUTAGE = Duration.ofSeconds(150);

    private final SteppedHosts world = new SteppedHosts(1);
    private int group;
    private SteppedHost leader;
    private List<SteppedHost> followers;

    @BeforeEach
    void openSessions() {
        Duration tick = Duration.ofMillis(500);
        world.timing = world.timing.withTick(tick).withHeartbeat(tick).withElectionTimeout(tick.multipliedBy(4));
        world.bootstrap(3);
        group = world.create(Ledger.Kind.HOLDING, GROUP);
        world.all().forEach(this::propose);
        leader = world.host(world.leader(GROUP));
        followers = world.all().stream().filter(host -> host.id != leader.id).toList();
    }

    private void propose(SteppedHost at) {
        world.await(world.propose(at.id, GROUP, Duration.ZERO, SteppedHosts.TIMEOUT));
    }

    private long endedSessions() {
        return world.witness.history(group).stream()
                .filter(line -> line.what() == HostInvariantChecker.SESSION_ENDED)
                .count();
    }

    private void assertOnlyDeadSessionsEndAfterAFullTimeout(int dead) {
        propose(followers.get(0));
        world.pass(Duration.ofSeconds(40));
        propose(followers.get(0));
        assertThat(endedSessions()).isZero();

        world.pass(Duration.ofSeconds(90));
        propose(followers.get(0));
        assertThat(endedSessions()).isEqualTo(dead);
    }

    @Test
    void after_a_lost_majority_only_dead_sessions_end() {
        followers.forEach(SteppedHost::kill);
        world.pass(OUTAGE);
        followers.forEach(SteppedHost::start);
        assertOnlyDeadSessionsEndAfterAFullTimeout(2);
    }

    @Test
    void after_all_hosts_were_down_sessions_get_a_full_timeout() {
        world.all().forEach(SteppedHost::kill);
        world.pass(OUTAGE);
        world.all().forEach(SteppedHost::start);
        assertOnlyDeadSessionsEndAfterAFullTimeout(3);
    }

    @Test
    void a_pause_of_all_hosts_ends_no_session() {
        world.spend(OUTAGE);
        assertOnlyDeadSessionsEndAfterAFullTimeout(0);
    }

    @Test
    void hung_disks_end_no_session() {
        world.all().forEach(host -> host.stall(SteppedHost.STORAGE, OUTAGE));
        world.pass(OUTAGE);
        assertOnlyDeadSessionsEndAfterAFullTimeout(0);
    }

    @Test
    void full_disks_end_no_session() {
        for (int second = 0; second < OUTAGE.toSeconds(); second += 10) {
            world.all().forEach(host -> host.disk.fill(100_000));
            world.pass(Duration.ofSeconds(10));
        }
        world.all().forEach(host -> host.disk.freeSpace());
        world.pass(Duration.ofSeconds(20));
        assertOnlyDeadSessionsEndAfterAFullTimeout(0);
    }
}
