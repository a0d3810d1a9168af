package dev.multipaxos.runtime.leadership;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.wire.peer.ControlMessage.Fitness.Purpose;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests how often the processes of a cluster pause its commands. A window lasts one second. */
class LinkDrainTest {
    private static final long SECOND = 1_000_000_000;

    private final LinkDrain drain = new LinkDrain(new FitnessRules(SECOND / 4), Map.of());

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
