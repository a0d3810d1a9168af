package dev.multipaxos.runtime.state.clock;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.wire.stored.LeaseLimit;
import org.junit.jupiter.api.Test;

/**
 * Tests how long a restarted node waits for earlier leases to expire. Also tests at what time the node records the
 * maximum duration of the leases that it may grant.
 */
class LeaseClockTest {

    private static final TimeSource STILL = new TimeSource() {
        @Override
        public long nanoTime() {
            return -5;
        }

        @Override
        public long currentTimeMillis() {
            return 0;
        }
    };

    /**
     * The journal contains no lease duration. The node cannot conclude that this is its first start, because the record
     * of the duration may have been lost.
     */
    @Test
    void a_node_waits_for_earlier_leases_even_at_its_first_start() {
        LeaseClock clock = new LeaseClock(STILL, 400, 0);
        assertThat(clock.awaited()).isEqualTo(400);
        assertThat(clock.toNote(399)).isNull();
        assertThat(clock.toNote(400)).isEqualTo(new LeaseLimit(400));
        assertThat(clock.toNote(401)).as("once").isNull();
    }

    @Test
    void a_changed_lease_limit_is_recorded_again() {
        LeaseClock clock = new LeaseClock(STILL, 0, 0);
        assertThat(clock.toNote(0)).isNull();
        clock.mayGrant(400);
        assertThat(clock.toNote(1)).isEqualTo(new LeaseLimit(400));
        clock.mayGrant(400);
        assertThat(clock.toNote(2)).as("the limit is the same").isNull();
        clock.mayGrant(900);
        assertThat(clock.toNote(3)).isEqualTo(new LeaseLimit(900));
    }

    @Test
    void a_shorter_or_zero_lease_limit_is_recorded_only_after_the_longer_leases_have_expired() {
        LeaseClock shorter = new LeaseClock(STILL, 100, 400);
        assertThat(shorter.awaited()).isEqualTo(400);
        assertThat(shorter.toNote(399))
                .as("a restart at this point must still wait for 400")
                .isNull();
        assertThat(shorter.toNote(400)).isEqualTo(new LeaseLimit(100));

        LeaseClock none = new LeaseClock(STILL, 0, 100);
        assertThat(none.awaited()).isEqualTo(100);
        assertThat(none.toNote(99)).isNull();
        assertThat(none.toNote(100)).isEqualTo(new LeaseLimit(0));
    }

    @Test
    void a_node_restarted_with_longer_leases_waits_for_the_longer_duration() {
        LeaseClock clock = new LeaseClock(STILL, 400, 100);
        assertThat(clock.awaited()).isEqualTo(400);
        assertThat(clock.toNote(399)).isNull();
    }

    @Test
    void without_leases_a_node_neither_waits_nor_records_a_limit() {
        LeaseClock clock = new LeaseClock(STILL, 0, 0);
        assertThat(clock.awaited()).isZero();
        assertThat(clock.toNote(0)).isNull();
        assertThat(clock.isHeld()).isFalse();
    }
}
