package dev.multipaxos.runtime.cluster.leadership;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Timing;
import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.runtime.base.loop.TurnClock;
import dev.multipaxos.runtime.replication.peer.PeerLinks;
import dev.multipaxos.wire.peer.ControlMessage.Fitness.Echo;
import dev.multipaxos.wire.peer.ControlMessage.Fitness.Purpose;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests when, and for how long, the processes of a cluster pause its commands. A window lasts one second. */
class LinkDrainTest {
    private static final long SECOND = 1_000_000_000;

    private static final long MILLI = SECOND / 1_000;

    private final DistanceTracker link = new DistanceTracker(0);
    private final LinkDrain drain = new LinkDrain(new FitnessRules(SECOND / 4), Map.of(2, link));

    /** Its clock is past the whole test, so all frames from before a drain count as delivered. */
    private final PeerLinks transit = new PeerLinks(Timing.defaults(), new TurnClock(new TimeSource() {
        @Override
        public long nanoTime() {
            return 100 * SECOND;
        }

        @Override
        public long currentTimeMillis() {
            return 0;
        }
    }));

    private void want(long second) {
        drain.begin(SECOND, SECOND / 10, second * SECOND);
    }

    /** Lets a peer drain its links, and returns whether this process has begun to drain its own. */
    private boolean joinsPeerAt(long second) {
        drain.onReport(2, Purpose.DRAIN, second * SECOND);
        drain.onReport(2, Purpose.DRAIN, second * SECOND + 1);
        drain.onReport(2, Purpose.REQUEST, second * SECOND + 2);
        return drain.holdsCommands();
    }

    /** Lets the peer confirm a report of the given time, and say that all frames from before the drain have arrived. */
    private void confirm(long sentMillis, long roundTripMillis) {
        long nowNanos = (sentMillis + roundTripMillis) * MILLI;
        link.onEcho(new Echo(1, sentMillis * MILLI, 0), DistanceTracker.UNKNOWN, nowNanos);
        drain.onReport(2, Purpose.DRAINED, nowNanos);
        drain.advance(transit, nowNanos);
    }

    @Test
    void a_drain_lasts_until_the_frames_that_were_sent_during_it_no_longer_queue() {
        want(1);

        confirm(1_100, 400);
        confirm(1_300, 300);
        assertThat(drain.holdsCommands()).isTrue();

        confirm(1_400, 300);
        assertThat(drain.holdsCommands()).isFalse();
    }

    @Test
    void the_drain_of_a_peer_delays_the_next_one_like_an_own_drain() {
        assertThat(joinsPeerAt(1)).isFalse();
        assertThat(joinsPeerAt(11)).isFalse();

        want(30);
        assertThat(drain.holdsCommands()).isFalse();
        want(31);
        assertThat(drain.holdsCommands()).isTrue();
    }

    @Test
    void a_process_that_waits_for_its_turn_measures_during_the_next_drain_of_a_peer() {
        joinsPeerAt(1);
        want(10);

        assertThat(joinsPeerAt(11)).isTrue();
    }

    @Test
    void a_process_that_no_longer_looks_distant_does_not_join_a_drain() {
        joinsPeerAt(1);
        want(8);

        assertThat(joinsPeerAt(11)).isFalse();
    }
}
