package dev.multipaxos.runtime.loop;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.session.SessionRules;
import dev.multipaxos.runtime.session.Sessions;
import dev.multipaxos.wire.CommandReader;
import dev.multipaxos.wire.WireException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A leader's clock and a log whose slots are executed at once, with the real table of sessions. All clocks are the test's. */
class StampClockTest {

    private static final int BATCH_BYTES = 64 << 10;
    private static final long HOUR = Duration.ofHours(1).toMillis();
    private static final long DAY = 24 * HOUR;

    private long wall = 1_700_000_000_000L;
    private long monotonic = 500;
    private long chosen;
    private boolean asked;
    private long timer = Long.MAX_VALUE;
    private final Sessions sessions = new Sessions(SessionRules.STANDARD);
    private StampClock clock = newClock();

    private StampClock newClock() {
        return new StampClock(() -> wall, () -> monotonic, sessions::logTimeMillis, () -> timer, () -> asked = true);
    }

    private void pass(long millis) {
        wall += millis;
        monotonic += millis;
    }

    /** A turn of a leader that proposes nothing but what the clock wants. */
    private void turn() {
        clock.look();
        clock.lead(chosen);
        Renewal renewal = clock.renewal();
        while (renewal.hasCommands()) {
            long stamp = renewal.isWhole(BATCH_BYTES) ? clock.stampOfAll() : clock.stamp();
            execute(stamp, renewal.take(BATCH_BYTES));
            renewal.proposed(chosen);
        }
        if (asked) {
            asked = false;
            clock.onOpenSessions(sessions.ids());
        }
    }

    /** Time passes, and a turn is taken every 10 ms. */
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

    /** {@return the time of the log behind a command that is proposed now} */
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
    void a_stamp_is_the_wall_clock() {
        assertThat(logTime()).isEqualTo(wall);
        run(70_000);
        assertThat(logTime()).isEqualTo(wall);
        assertThat(chosen).as("nothing was proposed for the clock's sake").isEqualTo(2);
    }

    @Test
    void a_timer_is_due_once_until_its_batch_may_be_lost() {
        timer = wall + 100;
        run(90);
        assertThat(clock.isTimerDue()).isFalse();
        run(10);
        assertThat(clock.isTimerDue()).isTrue();
        assertThat(clock.isTimerDue()).as("nothing was proposed yet").isTrue();

        clock.stamp();
        assertThat(clock.isTimerDue())
                .as("a batch with that time is on its way")
                .isFalse();
        run(990);
        assertThat(clock.isTimerDue()).isFalse();
        run(10);
        assertThat(clock.isTimerDue()).as("perhaps it was not chosen").isTrue();
    }

    @Test
    void a_small_step_and_a_slow_correction_are_followed() {
        wall += 4_000;
        assertThat(logTime()).isEqualTo(wall);
        for (int i = 0; i < 1_000; i++) {
            run(1_000);
            wall += 9; // 9 s in 1,000 s
            assertThat(logTime()).isEqualTo(wall);
        }
    }

    @Test
    void a_clock_that_is_put_back_makes_the_log_go_on_more_slowly_until_they_agree() {
        long before = logTime();
        wall -= 60_000;
        assertThat(logTime()).isEqualTo(before);
        run(100_000);
        assertThat(logTime() - before).isBetween(89_900L, 90_100L);
        run(501_000);
        assertThat(logTime()).isEqualTo(wall);
    }

    @Test
    void a_log_whose_time_is_a_hundred_days_ahead_goes_on_when_the_clock_is_right_again() {
        wall += 100 * DAY;
        clock = newClock();
        long ahead = logTime();
        wall -= 100 * DAY;
        clock = newClock(); // another life
        long session = open();
        assertThat(logTime()).isEqualTo(ahead);
        run(60_000);
        assertThat(logTime() - ahead).isBetween(53_900L, 54_100L);
        assertThat(sessions.count()).isOne();
        run(10_000);
        logTime();
        assertThat(sessions.keepAlive(session)).as("it was idle for too long").isFalse();
    }

    @Test
    @Tag("long")
    void after_a_night_asleep_log_time_catches_up_in_minutes_and_no_session_expires() {
        List<Long> open = new ArrayList<>();
        logTime();
        for (int i = 0; i < 5_000; i++) { // more than fit into a batch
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
        run(20_000); // by then their clients say something
        logTime();
        assertThat(sessions.count()).as("all are still there").isEqualTo(open.size());
        long slots = chosen;
        run(60_000);
        assertThat(chosen).as("it is over").isEqualTo(slots);
    }

    @Test
    void a_process_that_stood_still_while_its_monotonic_clock_went_on_does_not_lose_sessions() {
        long session = open();
        pass(HOUR);
        logTime();
        run(60_000);
        assertThat(logTime()).isEqualTo(wall);
        assertThat(sessions.keepAlive(session)).isTrue();
    }

    @Test
    void a_clock_that_jumps_by_more_than_a_week_does_not_take_the_log_along() {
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
        wall = 40_000; // since 1970
        clock = newClock();
        long founder = open();
        run(30_000);
        wall = now;
        run(500);
        assertThat(logTime()).isEqualTo(wall);
        assertThat(sessions.keepAlive(founder)).isTrue();

        wall = 40_000; // the machine was off for some weeks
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
            clock.look();
            clock.lead(chosen);
            execute(clock.stamp(), Bytes.EMPTY); // nothing is renewed
        }
        assertThat(logTime() - before).isBetween(17_000L, 17_200L);
    }

    @Test
    void whoever_starts_in_a_cluster_with_a_wrong_clock_goes_by_what_others_stamp() {
        long right = wall;
        sessions.beginBatch(++chosen, right);
        wall += 100 * DAY;
        clock = newClock();
        for (int i = 0; i < 10; i++) {
            pass(1_000);
            right += 1_000;
            sessions.beginBatch(++chosen, right);
            clock.look();
            clock.follow();
        }
        assertThat(logTime()).isBetween(right, right + StampClock.NEAR_MILLIS + 100);
    }

    @Test
    void a_clock_that_is_read_rarely_is_not_set_back_by_a_long_way_of_catching_up() {
        clock.readRarely();
        for (int days = 30; days > 20; days--) {
            sessions.beginBatch(++chosen, wall - days * DAY);
            clock.look();
            clock.follow();
            pass(HOUR);
        }

        assertThat(logTime()).isEqualTo(wall);
    }

    @Test
    void a_wrong_clock_that_is_read_rarely_goes_by_what_others_stamp() {
        wall += 100 * DAY;
        clock = newClock();
        clock.readRarely();
        for (int i = 0; i < 2; i++) {
            pass(HOUR);
            sessions.beginBatch(++chosen, wall - 100 * DAY);
            clock.look();
            clock.follow();
        }

        assertThat(logTime()).isLessThan(wall - 99 * DAY);
    }

    @Test
    void an_old_slot_that_is_learned_late_does_not_make_a_right_clock_doubtful() {
        sessions.beginBatch(++chosen, wall - 14 * HOUR);
        clock = newClock();
        sessions.beginBatch(++chosen, wall - 14 * HOUR + 5);
        clock.look();
        clock.follow();
        run(10_000);
        assertThat(logTime()).isEqualTo(wall);
    }

    /** For some seconds another member leads, and a slot is learned in each that was stamped so long before. */
    private void follow(int seconds, long ageMillis) {
        for (int i = 0; i < seconds; i++) {
            pass(1_000);
            sessions.beginBatch(++chosen, wall - ageMillis);
            clock.look();
            clock.follow();
        }
    }

    @Test
    void old_stamps_are_believed_only_after_five_seconds_without_one_that_is_near() {
        run(60_000);
        follow(4, 30_000);
        assertThat(clock.stamp()).isEqualTo(wall);
        follow(1, 1_000);
        run(60_000);
        follow(4, 30_000);
        assertThat(clock.stamp()).as("the doubt has begun anew").isEqualTo(wall);
        follow(3, 30_000);
        assertThat(clock.stamp()).isEqualTo(wall - 30_000 + StampClock.NEAR_MILLIS);
    }

    @Test
    void a_clock_that_was_set_once_is_not_followed_far_a_second_time() {
        long now = wall;
        wall = 40_000; // since 1970
        clock = newClock();
        wall = now;
        run(500);
        assertThat(logTime()).isEqualTo(wall);
        wall += 100 * DAY;
        run(500);
        assertThat(logTime()).isLessThan(now + 10_000);
    }

    @Test
    void sessions_are_renewed_in_chosen_slots_before_log_time_runs_ahead() {
        logTime();
        wall += HOUR;
        turn();
        Renewal renewal = clock.renewal();
        assertThat(renewal.take(BATCH_BYTES).length()).as("though none is open").isPositive();
        renewal.proposed(chosen + 1);
        long ahead = sessions.logTimeMillis() + StampClock.NEAR_MILLIS;
        clock.lead(chosen);
        assertThat(clock.stamp()).as("proposed, not chosen").isEqualTo(ahead);
        clock.lead(chosen + 1);
        assertThat(clock.stamp()).isGreaterThan(ahead);
    }

    @Test
    void whoever_leads_no_more_keeps_nothing_of_a_renewal_whose_sessions_are_told_later() {
        Renewal renewal = new Renewal(() -> wall, () -> asked = true);
        renewal.begin(wall);
        renewal.drop();
        renewal.onOpenSessions(List.of(7L, 8L));
        assertThat(renewal.hasCommands()).isFalse();
        renewal.begin(wall);
        renewal.onOpenSessions(List.of(7L, 8L));
        assertThat(renewal.hasCommands()).isTrue();
    }
}
