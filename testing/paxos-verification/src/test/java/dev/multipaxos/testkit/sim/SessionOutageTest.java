package dev.multipaxos.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Timing;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests how outages affect the sessions of complete nodes, in simulated time. Each node acts as a client and has its
 * own session. A session is <i>dead</i> if its node is gone.
 */
class SessionOutageTest {
    private static final Duration DEADLINE = Duration.ofSeconds(30);
    private static final Duration TIMEOUT = Timing.SESSION_TIMEOUT;
    private static final List<Integer> ALL = List.of(1, 2, 3);

    /** Records the sessions that end. */
    private static final class Holder extends SteppedCluster.Sum {
        final List<Long> ended = new ArrayList<>();
        long lastSession;

        @Override
        public Long apply(Context at, Long delta) {
            lastSession = at.sessionId();
            return super.apply(at, delta);
        }

        @Override
        public void sessionEnded(Context at, long session) {
            ended.add(session);
        }
    }

    private final SteppedCluster cluster = new SteppedCluster(id -> new Holder());
    private final long[] sessions = new long[SteppedCluster.SIZE + 1];

    @BeforeEach
    void openSessions() throws Exception {
        cluster.pass(Duration.ofSeconds(15));
        for (int id : ALL) {
            propose(id);
            sessions[id] = holder(id).lastSession;
            assertThat(sessions[id]).isPositive();
        }
    }

    private Holder holder(int id) {
        return (Holder) cluster.member(id).machine;
    }

    private void propose(int id) throws Exception {
        assertThat(cluster.propose(id, 1, DEADLINE)).isCompleted();
    }

    private void restart(int id) throws Exception {
        cluster.restart(id, new Holder(), 0);
    }

    private int leader() {
        return IntStream.rangeClosed(1, SteppedCluster.SIZE)
                .filter(id -> cluster.member(id).node.replica().isLeader())
                .findFirst()
                .orElseThrow();
    }

    private static int next(int id) {
        return id % SteppedCluster.SIZE + 1;
    }

    private void transferLeadership() throws Exception {
        int from = leader();
        var transfer = cluster.member(from).node.transferLeadership(next(from), DEADLINE);
        cluster.settle();
        for (int second = 0; second < 10 && !transfer.isDone(); second++) {
            cluster.pass(Duration.ofSeconds(1));
        }
        assertThat(transfer).isCompletedWithValue(next(from));
    }

    @ParameterizedTest
    @ValueSource(ints = {25, 65, 3_600})
    void after_a_majority_outage_only_dead_sessions_end_and_only_after_a_full_timeout(int seconds) throws Exception {
        int survivor = leader();
        int first = next(survivor);
        int second = next(first);
        cluster.kill(first);
        cluster.kill(second);
        cluster.pass(Duration.ofSeconds(seconds));
        restart(first);
        restart(second);

        propose(first);
        cluster.pass(Duration.ofSeconds(45));
        propose(first);
        assertThat(holder(survivor).ended).isEmpty();

        cluster.pass(Duration.ofSeconds(20));
        propose(survivor);
        assertThat(holder(survivor).ended).containsExactlyInAnyOrder(sessions[first], sessions[second]);
        assertThat(holder(survivor).lastSession).isEqualTo(sessions[survivor]);
    }

    /** Also checks that a node that replays its journal ends the same sessions. */
    @Test
    void sessions_get_a_full_timeout_after_a_total_outage() throws Exception {
        ALL.forEach(cluster::kill);
        cluster.pass(Duration.ofDays(8));
        for (int id : ALL) {
            restart(id);
        }

        propose(1);
        cluster.pass(Duration.ofSeconds(45));
        propose(1);
        assertThat(holder(1).ended).isEmpty();

        cluster.pass(Duration.ofSeconds(20));
        propose(1);
        List<Long> ended = List.copyOf(holder(1).ended);
        assertThat(ended).containsExactlyInAnyOrder(sessions[1], sessions[2], sessions[3]);

        restart(2);
        propose(2);
        assertThat(holder(2).ended).isEqualTo(ended);
    }

    @Test
    void a_paused_leader_without_a_successor_ends_no_session_when_it_resumes() throws Exception {
        int leader = leader();
        int live = next(leader);
        int dead = next(live);
        cluster.kill(dead);
        cluster.pause(leader);
        cluster.pass(TIMEOUT.multipliedBy(2));
        cluster.resume(leader);

        propose(leader);
        cluster.pass(Duration.ofSeconds(30));
        propose(live);
        assertThat(holder(live).ended).isEmpty();

        cluster.pass(TIMEOUT.multipliedBy(2));
        propose(live);
        assertThat(holder(live).ended).containsExactly(sessions[dead]);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void full_disks_end_no_session(boolean leaderToo) throws Exception {
        int leader = leader();
        List<Integer> full = leaderToo ? ALL : List.of(next(leader), next(next(leader)));
        for (int second = 0; second < 180; second += 10) {
            full.forEach(id -> cluster.member(id).disk.fill(100_000));
            cluster.pass(Duration.ofSeconds(10));
        }
        assertThat(cluster.propose(leader, 1, Duration.ofSeconds(5))).isCompletedExceptionally();
        full.forEach(id -> cluster.member(id).disk.freeSpace());
        cluster.pass(Duration.ofSeconds(30));

        for (int id : ALL) {
            propose(id);
            assertThat(holder(id).ended).isEmpty();
            assertThat(holder(id).lastSession).isEqualTo(sessions[id]);
        }
    }

    @Test
    void outages_with_short_breaks_between_them_end_no_session_of_a_live_client() throws Exception {
        for (int outage = 0; outage < 12; outage++) {
            cluster.kill(2);
            cluster.kill(3);
            cluster.pass(Duration.ofSeconds(40));
            restart(2);
            restart(3);
            propose(2);
            cluster.pass(Duration.ofSeconds(8));
        }
        propose(1);
        assertThat(holder(1).ended).doesNotContain(sessions[1]).contains(sessions[2], sessions[3]);
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 10, 45})
    void repeated_elections_do_not_keep_a_dead_session_open(int secondsBetween) throws Exception {
        int dead = next(leader());
        restart(dead);
        cluster.pass(Duration.ofSeconds(5));
        for (int seconds = 0; seconds < 240; seconds += secondsBetween) {
            transferLeadership();
            propose(leader());
            cluster.pass(Duration.ofSeconds(secondsBetween));
        }
        assertThat(holder(leader()).ended).containsExactly(sessions[dead]);
    }

    /** After an outage, the leader uses a slot to renew the sessions. A leadership transfer is not an outage. */
    @Test
    void an_ordinary_change_of_leader_needs_no_extra_slot() throws Exception {
        long before = cluster.member(leader()).node.replica().chosenUpTo();
        transferLeadership();
        propose(leader());
        assertThat(cluster.member(leader()).node.replica().chosenUpTo()).isEqualTo(before + 1);
    }
}
