package dev.multipaxos.runtime.state.execution;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Codec;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Value;
import dev.multipaxos.runtime.state.session.SessionRules;
import dev.multipaxos.runtime.state.session.Sessions;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.Command.Kind;
import dev.multipaxos.wire.Commands;
import dev.multipaxos.wire.FeatureLevels;
import java.io.InputStream;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class LogEventsTest {

    private static final SessionRules RULES = new SessionRules(1_000, 16, 2, 4_000);

    /** Records its callbacks. The state machine has one timer, and each command sets that timer's deadline. */
    @SuppressWarnings("deprecation") // Tests the 0 of session().
    private static final class Notes implements StateMachine<Long, Bytes> {
        private final List<String> seen = new ArrayList<>();
        private final List<Long> sessionIds = new ArrayList<>();
        private @Nullable Instant next;
        private boolean keepsTimer; // If true, onTimer leaves the timer set.

        @Override
        public Bytes apply(Context at, Long deadline) {
            sessionIds.add(at.sessionId());
            seen.add("command of " + (at.session() >> 20));
            next = deadline == Long.MAX_VALUE ? Instant.MAX : Instant.ofEpochMilli(deadline);
            return Bytes.wrap(new byte[1_000]);
        }

        @Override
        public @Nullable Instant nextTimer() {
            return next;
        }

        @Override
        public void onTimer(Context at) {
            sessionIds.add(at.sessionId());
            seen.add("timer at " + at.logTime().toEpochMilli() + " of " + at.session());
            next = keepsTimer ? next : null;
        }

        @Override
        public void sessionEnded(Context at, long session) {
            if (session == 0) {
                throw new IllegalArgumentException("which session?");
            }
            sessionIds.add(at.sessionId());
            seen.add((session >> 20) + " ended at " + at.logTime().toEpochMilli());
        }

        @Override
        public Snapshot snapshot() {
            return out -> {};
        }

        @Override
        public void restore(InputStream in) {}
    }

    private final Notes notes = new Notes();
    private final Execution<Long, Bytes> execution = new Execution<>(
            notes,
            Codec.int64(),
            Codec.bytes(),
            new Sessions(RULES),
            new ClusterFeatureLevels(1, new FeatureLevels(FeatureLevels.KNOWN, 0, 0, 0)),
            new ChosenMembers(Configuration.majority(1)));
    private long slot;

    private void execute(long time, Command... commands) {
        execution.execute(++slot, new Value.Batch(time, Commands.encode(List.of(commands))), ResultSink.NONE);
    }

    private static Command command(Kind kind, long openedIn) {
        return new Command(kind, openedIn << 20, 0, 0, Bytes.EMPTY);
    }

    private static Command timer(long openedIn, long sequence, long deadline) {
        return new Command(
                Kind.APPLY, openedIn << 20, sequence, 1, Codec.int64().encode(deadline));
    }

    private void begin() {
        execute(0, new Command(Kind.RAISE, 0, 0, 0, FeatureLevels.EVENTS.encode()));
    }

    @Test
    void a_timer_fires_once_before_the_commands_of_the_first_slot_that_reaches_the_timer_deadline() {
        begin();
        execute(10, command(Kind.OPEN, 0));
        execute(20, timer(2, 1, 50));
        assertThat(execution.timerMillis()).isEqualTo(50);
        execute(49);
        execute(50, timer(2, 2, Long.MAX_VALUE));
        execute(60);
        assertThat(notes.seen).containsExactly("command of 2", "timer at 50 of 0", "command of 2");
        assertThat(execution.timerMillis()).as("Instant.MAX").isEqualTo(LogEvents.NEVER);
    }

    @Test
    void watches_are_evaluated_after_a_timer_fires_or_a_session_ends() {
        begin();
        execute(10, command(Kind.OPEN, 0));
        execute(20, timer(2, 1, 50));
        List<String> looked = new ArrayList<>();
        execution.watches().add("some topic", at -> looked.add(at.toString()));
        execute(40);
        Turns.reevaluate(execution.watches(), execution.at(slot));
        assertThat(looked).isEmpty();
        execute(50);
        Turns.reevaluate(execution.watches(), execution.at(slot));
        assertThat(looked).hasSize(1);
        execute(60, command(Kind.CLOSE, 2));
        Turns.reevaluate(execution.watches(), execution.at(slot));
        assertThat(looked).hasSize(2);
    }

    @Test
    void a_timer_that_stays_set_fires_once_per_slot_and_does_not_block_execution() {
        begin();
        notes.keepsTimer = true;
        execute(10, command(Kind.OPEN, 0));
        execute(20, timer(2, 1, 50));
        execute(50);
        execute(50);
        assertThat(notes.seen).containsExactly("command of 2", "timer at 50 of 0", "timer at 50 of 0");
    }

    @Test
    void the_state_machine_is_notified_when_a_session_is_closed_expires_or_is_evicted() {
        begin();
        execute(10, command(Kind.OPEN, 0));
        execute(20, command(Kind.CLOSE, 2));
        execute(30, command(Kind.OPEN, 0));
        execute(2_000);
        execute(2_010, command(Kind.OPEN, 0));
        execute(2_020, command(Kind.OPEN, 0));
        execute(2_030, command(Kind.OPEN, 0));
        assertThat(notes.seen).containsExactly("2 ended at 20", "4 ended at 2000", "6 ended at 2030");
    }

    @Test
    void a_session_ends_after_a_command_makes_the_stored_results_exceed_the_byte_limit() {
        begin();
        execute(10, command(Kind.OPEN, 0));
        execute(20, timer(2, 1, 99), timer(2, 2, 99), timer(2, 3, 99), timer(2, 4, 99), timer(2, 5, 99));
        assertThat(notes.seen)
                .containsExactly("command of 2", "command of 2", "command of 2", "command of 2", "2 ended at 20");
    }

    @Test
    void timers_and_session_events_are_disabled_until_the_feature_level_is_raised() {
        execute(10, command(Kind.OPEN, 0));
        execute(20, timer(1, 1, 30));
        execute(40);
        assertThat(execution.timerMillis()).isEqualTo(LogEvents.NEVER);
        execute(2_000);
        assertThat(notes.seen).containsExactly("command of 0");

        begin();
        assertThat(execution.timerMillis()).as("the timer is due").isEqualTo(30);
        execute(2_000);
        assertThat(notes.seen).containsExactly("command of 0", "timer at 2000 of 0");
    }

    @Test
    void a_session_that_ends_before_the_callbacks_begin_is_visible_but_its_end_is_never_reported() {
        execute(10, command(Kind.OPEN, 0));
        execute(20, timer(1, 1, 50));
        execute(30, command(Kind.CLOSE, 1));
        execute(40, command(Kind.OPEN, 0));
        begin();
        execute(50, command(Kind.CLOSE, 4));

        assertThat(notes.sessionIds).as("in apply, onTimer and sessionEnded").containsExactly(1L << 20, 0L, 0L);
        assertThat(notes.seen).containsExactly("command of 0", "timer at 50 of 0", "4 ended at 50");
    }

    @Test
    void a_timer_that_throws_causes_a_fatal_error_that_states_the_slot_and_gives_advice() {
        StateMachine<Long, Long> clumsy = new StateMachine<>() {
            @Override
            public Long apply(Context at, Long command) {
                return command;
            }

            @Override
            public Instant nextTimer() {
                return Instant.MIN;
            }

            @Override
            public void onTimer(Context at) {
                throw new IllegalStateException("no such order");
            }

            @Override
            public Snapshot snapshot() {
                return out -> {};
            }

            @Override
            public void restore(InputStream in) {}
        };
        ClusterFeatureLevels levels = new ClusterFeatureLevels(1, new FeatureLevels(FeatureLevels.KNOWN, 0, 0, 0));
        levels.raise("The test", FeatureLevels.EVENTS);
        assertThatThrownBy(
                        () -> new LogEvents(clumsy, levels, new Watches()).fire(new ApplyContext(7, Instant.EPOCH, 0)))
                .hasMessageContaining("onTimer threw at slot 7: java.lang.IllegalStateException (details in")
                .hasRootCauseMessage("no such order")
                .hasMessageContaining("correct the state machine on all members");
    }
}
