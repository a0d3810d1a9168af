package dev.multipaxos.runtime.state.clock;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/**
 * Tests when a group on a host warns that the wall clock disagrees with log time (the time given by the batches'
 * timestamps). The host reads the clock for the group only while the group is awake (not quiescent).
 */
class ClockWarningTest {

    private static final long HOUR = 3_600_000;

    private final Logger backend = (Logger) LoggerFactory.getLogger(LogClock.class);
    private final ListAppender<ILoggingEvent> lines = new ListAppender<>();
    private final List<Long> stamps = new ArrayList<>(List.of(0L)); // by slot
    private long now = 1_700_000_000_000L;
    private long error; // how far the wall clock is ahead
    private long paused;
    private int executed;
    private LogClock clock = start();

    private LogClock start() {
        LogClock made = new LogClock(
                () -> now + error, () -> now - paused, () -> stamps.get(executed), () -> Long.MAX_VALUE, () -> {});
        made.readRarely(() -> now);
        return made;
    }

    @BeforeEach
    void listen() {
        lines.start();
        backend.setLevel(Level.WARN);
        backend.setAdditive(false);
        backend.addAppender(lines);
    }

    @AfterEach
    void leave() {
        backend.detachAppender(lines);
        backend.setAdditive(true);
        backend.setLevel(null);
    }

    private void follow() {
        clock.readClocks();
        clock.follow(stamps.size() - 1, executed);
    }

    private void lead() {
        clock.readClocks();
        clock.lead(executed);
    }

    /** Another leader chooses a slot each second, and this member executes it the given number of seconds later. */
    private void followBusyLeader(int seconds, int lagSeconds) {
        for (int i = 0; i < seconds; i++) {
            now += 1_000;
            stamps.add(now);
            executed = Math.max(executed, stamps.size() - 1 - lagSeconds);
            follow();
        }
    }

    @Test
    void a_group_that_lagged_before_it_became_idle_does_not_warn_when_it_leads() {
        followBusyLeader(60, 20);
        while (executed < stamps.size() - 1) {
            now += 1_000;
            executed++;
            follow();
        }
        now += 30_000;
        lead();

        assertThat(lines.list).isEmpty();
        assertThat(clock.stamp()).isEqualTo(now);
    }

    @Test
    void a_group_does_not_warn_merely_because_a_busy_host_checks_its_clock_late() {
        for (int i = 0; i < 5; i++) {
            stamps.add(now);
            executed++;
            now += 8_000;
            follow();
        }
        lead();

        assertThat(lines.list).isEmpty();
    }

    @Test
    void a_pause_of_the_process_gives_no_warning_but_a_clock_that_jumps_meanwhile_does() {
        lead();
        now += 60_000;
        paused += 55_000;
        lead();
        assertThat(lines.list).isEmpty();
        assertThat(clock.dueInMillis()).as("log time catches up").isZero();

        error = HOUR;
        lead();
        lead();
        assertThat(lines.list).singleElement().asString().contains("log time is catching up");
    }

    @Test
    void a_clock_that_is_already_ahead_at_startup_is_distrusted_and_causes_a_warning_on_the_leader() {
        error = HOUR;
        clock = start();
        followBusyLeader(10, 0);
        lead();

        assertThat(lines.list).singleElement().asString().contains("log time is catching up");
        assertThat(clock.stamp()).isLessThan(now + 10_000);
    }

    @Test
    void a_clock_that_is_ahead_is_distrusted_even_if_the_member_lags() {
        error = HOUR;
        clock = start();
        followBusyLeader(60, 10);
        lead();

        assertThat(lines.list).singleElement().asString().contains("log time is catching up");
    }

    @Test
    void a_clock_that_jumps_weeks_ahead_must_be_corrected_or_confirmed_by_a_restart() {
        clock = start();
        followBusyLeader(2, 0);
        error = 30 * 24 * HOUR;
        followBusyLeader(2, 0);
        lead();

        assertThat(lines.list)
                .singleElement()
                .asString()
                .contains("correct it", "stop all members and start them again");
    }

    @Test
    void a_clock_that_is_behind_causes_a_warning_on_the_leader() {
        error = -HOUR;
        clock = start();
        followBusyLeader(2, 0);
        lead();

        assertThat(lines.list).singleElement().asString().contains("log time is already");
    }
}
