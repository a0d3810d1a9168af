package dev.multipaxos.sql.machine;

import static dev.multipaxos.sql.machine.BusyFollowers.SILENCE_NANOS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.sql.proto.SqlProto.ApplyReport;
import org.junit.jupiter.api.Test;

/** Tests how long a leader holds the last command of a batch back for its followers. */
class BusyFollowersTest {
    private static final long BATCH = 7;
    private static final long DONE_NANOS = 10 * SILENCE_NANOS;

    private final BusyFollowers followers = new BusyFollowers(BATCH, 0);

    private void report(long follower, long batch, boolean busy, long nowNanos) {
        followers.onReport(
                ApplyReport.newBuilder()
                        .setFollower(follower)
                        .setBatch(batch)
                        .setBusy(busy)
                        .build(),
                nowNanos);
    }

    @Test
    void the_leader_waits_until_every_busy_follower_has_finished() {
        report(1, BATCH, true, DONE_NANOS);
        report(2, BATCH, true, DONE_NANOS);
        report(1, BATCH, false, DONE_NANOS + 1);
        assertThat(followers.delayNanos(DONE_NANOS, DONE_NANOS + 1)).isPositive();
        report(2, BATCH, false, DONE_NANOS + 2);
        assertThat(followers.delayNanos(DONE_NANOS, DONE_NANOS + 2)).isZero();
    }

    @Test
    void the_leader_does_not_wait_for_a_silent_follower_or_for_another_batch() {
        report(1, BATCH, true, DONE_NANOS);
        report(2, BATCH + 1, true, DONE_NANOS + SILENCE_NANOS);
        assertThat(followers.delayNanos(DONE_NANOS, DONE_NANOS + SILENCE_NANOS)).isZero();
    }

    @Test
    void the_leader_waits_at_most_as_long_as_its_own_work_took() {
        report(1, BATCH, true, 2 * DONE_NANOS - 1);
        assertThat(followers.delayNanos(DONE_NANOS, 2 * DONE_NANOS - 1)).isEqualTo(1);
        assertThat(followers.delayNanos(DONE_NANOS, 2 * DONE_NANOS)).isZero();
    }
}
