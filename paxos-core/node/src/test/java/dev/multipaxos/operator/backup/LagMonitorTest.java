package dev.multipaxos.operator.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.operator.FollowListener;
import dev.multipaxos.operator.FollowStatus;
import dev.multipaxos.operator.format.BackupProgress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests how lag and stalls of a continuous backup are reported. The cluster regularly confirms its last chosen slot to
 * the backup. The test controls the clock.
 */
final class LagMonitorTest implements FollowListener {
    private final List<String> events = new ArrayList<>();
    private FollowStatus last = new FollowStatus(0, 0, Duration.ZERO, "");
    private long millis;
    private final LagMonitor monitor = new LagMonitor(
            () -> millis * 1_000_000, () -> millis, Duration.ofSeconds(10), this, new BackupProgress(5, 0), 5);

    @Override
    public void event(String message) {
        events.add(message);
    }

    @Override
    public void status(FollowStatus status) {
        last = status;
    }

    private void advanceSeconds(int seconds) {
        for (int i = 0; i < seconds; i++) {
            millis += 1_000;
            monitor.report();
        }
    }

    @Test
    void an_idle_cluster_that_keeps_confirming_its_slot_is_not_a_stall() {
        for (int i = 0; i < 100; i++) {
            monitor.confirmed(5, millis);
            advanceSeconds(1);
        }
        assertThat(events).isEmpty();
        assertThat(last).isEqualTo(new FollowStatus(5, 5, Duration.ofSeconds(1), ""));
    }

    @Test
    void a_backup_stuck_below_the_confirmed_slot_is_reported_every_minute_until_it_resumes() {
        advanceSeconds(1);
        monitor.confirmed(9, millis);
        advanceSeconds(9);
        assertThat(events).isEmpty();
        advanceSeconds(121);
        assertThat(events).hasSize(3).allMatch(event -> event.contains("stalled at slot 5"));
        assertThat(last.lagSlots()).isEqualTo(4);
        assertThat(last.stall()).contains("slot 9 is chosen");
        assertThat(monitor.progress()).isEqualTo(new BackupProgress(5, 0));

        monitor.copied(9);
        monitor.report();
        assertThat(events).last().asString().contains("resumed");
        assertThat(last).isEqualTo(new FollowStatus(9, 9, Duration.ofSeconds(130), ""));
        assertThat(monitor.progress()).isEqualTo(new BackupProgress(9, 1_000));
    }

    @Test
    void the_lag_is_reported_although_the_directory_was_written_while_a_clock_was_ahead() {
        monitor.confirmed(5, Duration.ofDays(100).toMillis());
        monitor.confirmed(5, millis);
        advanceSeconds(3);
        assertThat(last.lag()).isEqualTo(Duration.ofSeconds(3));
    }

    @Test
    void a_source_member_without_new_slots_and_without_a_quorum_is_reported_as_a_stall() {
        monitor.chosen(5);
        advanceSeconds(11);
        assertThat(last.stall()).contains("no quorum confirms");
        assertThat(last.lag()).isEqualTo(Duration.ofSeconds(11));
    }
}
