package dev.multipaxos.runtime.cluster.leadership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import dev.multipaxos.Timing;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Durable;
import dev.multipaxos.core.Effects;
import dev.multipaxos.core.Input;
import dev.multipaxos.core.Message;
import dev.multipaxos.core.Parameters;
import dev.multipaxos.core.Quorums;
import dev.multipaxos.core.Replica;
import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.runtime.state.execution.ResultSink;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.CommandReader;
import dev.multipaxos.wire.Commands;
import dev.multipaxos.wire.client.ClientMessage.Status;
import dev.multipaxos.wire.peer.ControlMessage.Fitness.Echo;
import java.lang.reflect.Proxy;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the measurements on which the comparison of members relies. */
class FitnessMeasurementTest {
    private static final long MILLI = 1_000_000;

    private static final class Clock implements TimeSource {
        private long nanos = 1;
        private int reads;

        @Override
        public long nanoTime() {
            reads++;
            return nanos;
        }

        @Override
        public long currentTimeMillis() {
            return 0;
        }
    }

    private final Clock clock = new Clock();

    /** {@return a timer for slots of 100 commands} */
    private ApplyTimer timer(long commandNanos) {
        Bytes encoded = Commands.encode(List.of(new Command(Command.Kind.APPLY, 1, 1, 1, Bytes.EMPTY)));
        CommandReader command = assertDoesNotThrow(() -> new CommandReader(encoded));
        command.next();
        return new ApplyTimer(
                (slot, value, sink) -> {
                    for (int i = 0; i < 100; i++) {
                        clock.nanos += commandNanos;
                        sink.ended(command, Status.OK, Bytes.EMPTY);
                    }
                },
                clock);
    }

    @SuppressWarnings("NullAway") // The timer only passes the value on.
    private static void execute(ApplyTimer timer, ResultSink sink) {
        timer.execute(1, null, sink);
    }

    @Test
    void slow_callbacks_do_not_count_as_a_slow_state_machine() {
        ApplyTimer timer = timer(1_000);
        ResultSink callbacks = (command, status, answer) -> clock.nanos += MILLI;
        execute(timer, callbacks);
        long before = timer.totalNanos();

        execute(timer, callbacks);

        assertThat(timer.totalNanos() - before).isEqualTo(100 * 1_000);
    }

    @Test
    void cheap_commands_cost_no_clock_reads() {
        execute(timer(1_000), ResultSink.NONE);

        assertThat(clock.reads).isEqualTo(2);
    }

    @Test
    void the_first_slot_after_an_idle_hour_has_no_lag() {
        LagTracker lag = new LagTracker();
        lag.update(5, 5, 0);

        assertThat(lag.update(6, 5, 3_600_000 * MILLI)).isZero();
    }

    @Test
    void a_member_that_follows_at_a_constant_delay_has_that_lag() {
        LagTracker lag = new LagTracker();
        for (long millis = 0; millis < 60_000; millis += 20) { // One slot is chosen per millisecond.
            long nanos = lag.update(millis, Math.max(0, millis - 8_000), millis * MILLI);
            if (millis > 10_000) {
                assertThat(nanos).isBetween(6_900 * MILLI, 8_020 * MILLI);
            }
        }
    }

    @Test
    void a_sample_with_an_earlier_time_gives_no_negative_duration() {
        Replica behind = new Replica(1, Configuration.majority(1, 2, 3), Parameters.DEFAULT, Durable.EMPTY);
        Class<?>[] types = {Effects.class};
        Effects ignored =
                (Effects) Proxy.newProxyInstance(Effects.class.getClassLoader(), types, (proxy, method, args) -> null);
        behind.step(new Input.Received(2, new Message.Heartbeat(new Ballot(1, 2), 5, 0, 0, 0, 0)), ignored);
        ApplyGauge gauge = new ApplyGauge(timer(0), () -> 0, behind, FitnessRules.of(Timing.defaults()), 0);

        gauge.update(0, 10 * MILLI);
        gauge.update(0, 9 * MILLI);
        assertThat(gauge.report().lagNanos()).isZero();

        gauge.update(0, 12 * MILLI);
        assertThat(gauge.report().lagNanos()).isEqualTo(2 * MILLI);
    }

    @Test
    void a_pause_of_the_process_is_no_hang_unless_the_stall_outlasts_it() {
        Replica replica = new Replica(1, Configuration.majority(1, 2, 3), Parameters.DEFAULT, Durable.EMPTY);
        FitnessRules rules = FitnessRules.of(Timing.defaults());
        ApplyTimer timer = timer(0);
        ApplyGauge gauge = new ApplyGauge(timer, () -> 0, replica, rules, 0);
        timer.stall().onQueued(1, 0);
        gauge.update(0, MILLI);

        gauge.update(0, 60_000 * MILLI);
        gauge.update(0, 60_001 * MILLI);
        assertThat(gauge.report().stallNanos()).isLessThan(rules.windowNanos());

        gauge.update(0, 60_000 * MILLI + rules.periodNanos());
        assertThat(gauge.report().stallNanos()).isEqualTo(60_000 * MILLI + rules.periodNanos());
    }

    @Test
    void a_link_stalls_only_beyond_what_its_distance_explains_and_a_pause_counts_once() {
        DistanceTracker link = new DistanceTracker(0);
        link.onEcho(new Echo(7, link.echo(1).sentNanos(), 0), DistanceTracker.UNKNOWN, 1 + 300 * MILLI);

        link.sampleStall(1_099 * MILLI, 1_099 * MILLI, 250 * MILLI);
        assertThat(link.stalledPeriods()).isZero();

        link.sampleStall(60_000 * MILLI, 0, 250 * MILLI);
        assertThat(link.stalledPeriods()).isOne();
        assertThat(link.wasUnheard()).isFalse();

        link.sampleStall(1_100 * MILLI, 1_100 * MILLI, 250 * MILLI);
        assertThat(link.wasUnheard()).isTrue();

        for (int period = 0; period < 32; period++) {
            link.sampleStall(0, 0, 250 * MILLI);
        }
        assertThat(link.stalledPeriods()).isZero();
    }

    @Test
    void a_distance_excludes_the_time_that_the_peer_held_the_report_and_ignores_a_pause() {
        DistanceTracker link = new DistanceTracker(0);
        link.onEcho(new Echo(7, link.echo(1).sentNanos(), 200 * MILLI), DistanceTracker.UNKNOWN, 1 + 280 * MILLI);
        link.onEcho(new Echo(9, link.echo(300 * MILLI).sentNanos(), 0), DistanceTracker.UNKNOWN, 2_000 * MILLI);

        assertThat(link.recentNanos()).isEqualTo(80 * MILLI);
    }

    @Test
    void a_distance_is_no_longer_than_the_round_trip_of_the_last_probe() {
        DistanceTracker link = new DistanceTracker(0);
        link.onEcho(new Echo(7, link.echo(1).sentNanos(), 200 * MILLI), 3 * MILLI, 1 + 280 * MILLI);

        assertThat(link.recentNanos()).isEqualTo(3 * MILLI);
    }

    @Test
    void an_echo_from_an_earlier_run_is_ignored() {
        DistanceTracker link = new DistanceTracker(1_000 * MILLI);
        link.onEcho(new Echo(7, 999 * MILLI, 0), DistanceTracker.UNKNOWN, 1_001 * MILLI);
        link.onEcho(new Echo(9, 5_000 * MILLI, 0), DistanceTracker.UNKNOWN, 1_002 * MILLI);

        assertThat(link.recentNanos()).isEqualTo(DistanceTracker.UNKNOWN);
    }

    @Test
    void the_distance_to_a_quorum_follows_the_quorum_system() {
        Configuration majority = Configuration.majority(1, 2, 3, 4, 5);
        Configuration flexible = new Configuration(new Quorums(5, 4, 2), 1, 2, 3, 4, 5);

        assertThat(FitnessRules.quorumNanos(majority, 5, member -> member)).isEqualTo(2);
        assertThat(FitnessRules.quorumNanos(flexible, 5, member -> member)).isEqualTo(1);
        assertThat(FitnessRules.quorumNanos(majority, 5, member -> member == 1 ? 1 : DistanceTracker.UNKNOWN))
                .isEqualTo(DistanceTracker.UNKNOWN);
    }
}
