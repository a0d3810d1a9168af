package dev.multipaxos.runtime.state.clock;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.state.session.SessionRules;
import dev.multipaxos.runtime.state.session.Sessions;
import dev.multipaxos.wire.CommandReader;
import dev.multipaxos.wire.WireException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests a leader's log clock, which gives each batch its timestamp and so determines log time. Before log time jumps
 * forward, the leader refreshes all sessions with keep-alives, so that none expires. The tests run with the real
 * session table and manual clocks. Slots are executed immediately.
 */
class LogClockTest {

    private static final int BATCH_BYTES = 64 << 10;
    private static final long HOUR = Duration.ofHours(1).toMillis();
    private static final long DAY = 24 * HOUR;

    private long wall = 1_700_000_000_000L;
    private long monotonic = 500;
    private long chosen;
    private boolean asked;
    private long timer = Long.MAX_VALUE;
    private final Sessions sessions = new Sessions(SessionRules.STANDARD);
    private LogClock clock = newClock();

    private LogClock newClock() {
        return new LogClock(() -> wall, () -> monotonic, sessions::logTimeMillis, () -> timer, () -> asked = true);
    }

    private void pass(long millis) {
        wall += millis;
        monotonic += millis;
    }

    /** Runs one iteration of the leader's event loop. The leader proposes only the batches that the clock requests. */
    private void turn() {
        clock.readClocks();
        clock.lead(chosen);
        SessionRefresh sessionRefresh = clock.sessionRefresh();
        while (sessionRefresh.hasCommands()) {
            long stamp = sessionRefresh.canRenewAll(BATCH_BYTES) ? clock.stampOfAll() : clock.stamp();
            execute(stamp, sessionRefresh.take(BATCH_BYTES));
            sessionRefresh.proposed(chosen);
        }
        if (asked) {
            asked = false;
            clock.onOpenSessions(sessions.ids());
        }
    }

    /** Advances the time and runs an iteration of the event loop every 10 ms. */
    private void run(long millis) {
        for (long left = millis; left > 0; left -= 10) {
            pass(10);
            turn();
        }
    }

    private void execute(long stamp, Bytes commands) {
        sessions.beginBatch(++chosen, stamp);
        try {
            CommandReader command = new CommandReader(commands);
            while (command.next()) {
                sessions.touch(command.session());
            }
            sessions.expire();
            command.rewind();
            while (command.next()) {
                sessions.keepAlive(command.session());
            }
        } catch (WireException e) {
            throw new AssertionError(e);
        }
    }

    /** {@return the log time after a command that is proposed now} */
    private long logTime() {
        turn();
        execute(clock.stamp(), Bytes.EMPTY);
        return sessions.logTimeMillis();
    }

    private long open() {
        logTime();
        return sessions.open();
    }

    @Test
    void log_time_normally_equals_the_wall_clock() {
        assertThat(logTime()).isEqualTo(wall);
        run(70_000);
        assertThat(logTime()).isEqualTo(wall);
        assertThat(chosen).as("the clock caused no extra proposals").isEqualTo(2);
    }

    @Test
    void a_due_timer_triggers_a_batch_and_is_retried_after_one_second() {
        timer = wall + 100;
        run(90);
        assertThat(clock.isTimerDue()).isFalse();
        run(10);
        assertThat(clock.isTimerDue()).isTrue();
        assertThat(clock.isTimerDue()).as("no batch was proposed yet").isTrue();

        clock.stamp();
        assertThat(clock.isTimerDue())
                .as("a batch with that timestamp is in flight")
                .isFalse();
        run(990);
        assertThat(clock.isTimerDue()).isFalse();
        run(10);
        assertThat(clock.isTimerDue()).as("the batch may not have been chosen").isTrue();
    }

    @Test
    void log_time_follows_a_small_step_and_a_slow_correction_of_the_wall_clock() {
        wall += 4_000;
        assertThat(logTime()).isEqualTo(wall);
        for (int i = 0; i < 1_000; i++) {
            run(1_000);
            wall += 9; // This is a drift of 9 s in 1,000 s.
            assertThat(logTime()).isEqualTo(wall);
        }
    }

    @Test
    void log_time_slows_down_after_the_clock_is_set_back_until_both_agree() {
        long before = logTime();
        wall -= 60_000;
        assertThat(logTime()).isEqualTo(before);
        run(100_000);
        assertThat(logTime() - before).isBetween(89_900L, 90_100L);
        run(501_000);
        assertThat(logTime()).isEqualTo(wall);
    }

    @Test
    void log_time_that_is_a_hundred_days_ahead_keeps_advancing_after_the_clock_is_corrected() {
        wall += 100 * DAY;
        clock = newClock();
        long ahead = logTime();
        wall -= 100 * DAY;
        clock = newClock(); // This simulates a restart.
        long session = open();
        assertThat(logTime()).isEqualTo(ahead);
        run(60_000);
        assertThat(logTime() - ahead).isBetween(53_900L, 54_100L);
        assertThat(sessions.count()).isOne();
        run(10_000);
        logTime();
        assertThat(sessions.keepAlive(session))
                .as("the session was idle for too long")
                .isFalse();
    }

    @Test
    @Tag("long")
    @Tag("slow")
    void after_an_eight_hour_suspend_log_time_catches_up_in_minutes_and_no_session_expires() {
        List<Long> open = new ArrayList<>();
        logTime();
        for (int i = 0; i < 5_000; i++) { // These sessions do not fit into one batch.
            open.add(sessions.open());
        }
        wall += 8 * HOUR;
        int seconds = 0;
        for (; sessions.logTimeMillis() < wall; seconds++) {
            run(1_000);
            open.add(open());
        }
        assertThat(seconds).isLessThan(600);
        assertThat(sessions.ids()).containsExactlyInAnyOrderElementsOf(open);
        run(20_000); // The sessions' clients would send a command within this time.
        logTime();
        assertThat(sessions.count()).as("no session has expired").isEqualTo(open.size());
        long slots = chosen;
        run(60_000);
        assertThat(chosen).as("the refreshes have stopped").isEqualTo(slots);
    }

    @Test
    void a_process_pause_during_which_the_monotonic_clock_advances_expires_no_session() {
        long session = open();
        pass(HOUR);
        logTime();
        run(60_000);
        assertThat(logTime()).isEqualTo(wall);
        assertThat(sessions.keepAlive(session)).isTrue();
    }

    @Test
    void log_time_does_not_follow_a_clock_jump_of_more_than_a_week() {
        long before = logTime();
        wall += 100 * DAY;
        run(60_000);
        assertThat(logTime() - before).isBetween(60_000L, 66_000L);
        wall -= 100 * DAY;
        run(60_000);
        assertThat(logTime()).isEqualTo(wall);
    }

    @Test
    void a_clock_that_is_set_for_the_first_time_is_followed_at_once_and_no_session_expires() {
        long now = wall;
        wall = 40_000; // The clock is unset and reads 40 s after 1970.
        clock = newClock();
        long founder = open();
        run(30_000);
        wall = now;
        run(500);
        assertThat(logTime()).isEqualTo(wall);
        assertThat(sessions.keepAlive(founder)).isTrue();

        wall = 40_000; // The machine was switched off for some weeks.
        clock = newClock();
        long session = open();
        run(30_000);
        wall = now + 30 * DAY;
        run(500);
        assertThat(logTime()).isEqualTo(wall);
        assertThat(sessions.keepAlive(session)).isTrue();
    }

    @Test
    void a_clock_that_runs_twice_as_fast_is_not_followed() {
        long before = logTime();
        for (int i = 0; i < 200; i++) {
            pass(10);
            wall += 10;
            logTime();
        }
        assertThat(logTime() - before).isEqualTo(4_000);
        for (int i = 0; i < 1_000; i++) {
            pass(10);
            wall += 10;
            clock.readClocks();
            clock.lead(chosen);
            execute(clock.stamp(), Bytes.EMPTY); // No session refresh is proposed.
        }
        assertThat(logTime() - before).isBetween(17_000L, 17_200L);
    }

    @Test
    void a_node_that_starts_with_a_wrong_clock_follows_the_timestamps_of_other_leaders() {
        long right = wall;
        sessions.beginBatch(++chosen, right);
        wall += 100 * DAY;
        clock = newClock();
        for (int i = 0; i < 10; i++) {
            pass(1_000);
            right += 1_000;
            sessions.beginBatch(++chosen, right);
            clock.readClocks();
            clock.follow(chosen, chosen);
        }
        assertThat(logTime()).isBetween(right, right + LogClock.NEAR_MILLIS + 100);
    }

    @Test
    void a_rarely_read_clock_is_not_set_back_by_old_timestamps_during_a_long_catch_up() {
        clock.readRarely(() -> monotonic);
        for (int days = 30; days > 20; days--) {
            sessions.beginBatch(++chosen, wall - days * DAY);
            clock.readClocks();
            clock.follow(chosen, chosen);
            pass(HOUR);
        }

        assertThat(logTime()).isEqualTo(wall);
    }

    @Test
    void a_wrong_clock_that_is_read_rarely_follows_the_timestamps_of_other_leaders() {
        wall += 100 * DAY;
        clock = newClock();
        clock.readRarely(() -> monotonic);
        for (int i = 0; i < 2; i++) {
            pass(HOUR);
            sessions.beginBatch(++chosen, wall - 100 * DAY);
            clock.readClocks();
            clock.follow(chosen, chosen);
        }

        assertThat(logTime()).isLessThan(wall - 99 * DAY);
    }

    @Test
    void an_old_slot_that_is_learned_late_does_not_discredit_a_correct_clock() {
        sessions.beginBatch(++chosen, wall - 14 * HOUR);
        clock = newClock();
        sessions.beginBatch(++chosen, wall - 14 * HOUR + 5);
        clock.readClocks();
        clock.follow(chosen, chosen);
        run(10_000);
        assertThat(logTime()).isEqualTo(wall);
    }

    /**
     * Follows another leader for the given number of seconds, and learns one slot per second. Each slot's timestamp has
     * the given age.
     */
    private void follow(int seconds, long ageMillis) {
        for (int i = 0; i < seconds; i++) {
            pass(1_000);
            sessions.beginBatch(++chosen, wall - ageMillis);
            clock.readClocks();
            clock.follow(chosen, chosen);
        }
    }

    /**
     * Another leader's timestamps are 30 s behind this node's clock. The node sets its log clock back to match them
     * only after five seconds without an up-to-date timestamp.
     */
    @Test
    void old_timestamps_are_trusted_only_after_five_seconds_without_a_recent_one() {
        run(60_000);
        follow(4, 30_000);
        assertThat(clock.stamp()).isEqualTo(wall);
        follow(1, 1_000);
        run(60_000);
        follow(4, 30_000);
        assertThat(clock.stamp()).as("the five seconds have started again").isEqualTo(wall);
        follow(3, 30_000);
        assertThat(clock.stamp()).isEqualTo(wall - 30_000 + LogClock.NEAR_MILLIS);
    }

    @Test
    void only_the_first_large_jump_of_an_unset_clock_is_followed() {
        long now = wall;
        wall = 40_000; // The clock is unset and reads 40 s after 1970.
        clock = newClock();
        wall = now;
        run(500);
        assertThat(logTime()).isEqualTo(wall);
        wall += 100 * DAY;
        run(500);
        assertThat(logTime()).isLessThan(now + 10_000);
    }

    @Test
    void log_time_jumps_forward_only_after_the_session_refresh_is_chosen() {
        logTime();
        wall += HOUR;
        turn();
        SessionRefresh sessionRefresh = clock.sessionRefresh();
        assertThat(sessionRefresh.take(BATCH_BYTES).length())
                .as("a refresh is proposed even if no session is open")
                .isPositive();
        sessionRefresh.proposed(chosen + 1);
        long ahead = sessions.logTimeMillis() + LogClock.NEAR_MILLIS;
        clock.lead(chosen);
        assertThat(clock.stamp()).as("the refresh is proposed but not chosen").isEqualTo(ahead);
        clock.lead(chosen + 1);
        assertThat(clock.stamp()).isGreaterThan(ahead);
    }

    @Test
    void a_session_list_is_ignored_if_it_arrives_after_the_refresh_was_dropped() {
        SessionRefresh sessionRefresh = new SessionRefresh(() -> wall, () -> asked = true);
        sessionRefresh.begin(wall);
        sessionRefresh.drop();
        sessionRefresh.onOpenSessions(List.of(7L, 8L));
        assertThat(sessionRefresh.hasCommands()).isFalse();
        sessionRefresh.begin(wall);
        sessionRefresh.onOpenSessions(List.of(7L, 8L));
        assertThat(sessionRefresh.hasCommands()).isTrue();
    }
}
