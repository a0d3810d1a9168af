package dev.multipaxos.runtime.base.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.NodeMeter;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Value;
import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.Commands;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class MetersTest {

    private static final Value.Batch TWO = new Value.Batch(
            7,
            Commands.encode(List.of(
                    new Command(Command.Kind.APPLY, 1, 1, 1, Bytes.utf8("x")),
                    new Command(Command.Kind.APPLY, 1, 2, 1, Bytes.utf8("y")))));

    private final List<String> events = new ArrayList<>();
    private int clockReads; // The number of clock reads. Each read advances the clock by 1 ns.
    private final Meters meters = new Meters(1, new TimeSource() {
        @Override
        public long nanoTime() {
            return ++clockReads;
        }

        @Override
        public long currentTimeMillis() {
            throw new AssertionError("durations must not be measured with the wall clock");
        }
    });

    private final NodeMeter meter = new NodeMeter() {
        @Override
        public void journalForced(long nanos) {
            events.add("forced in " + nanos);
        }

        @Override
        public void slotExecuted(long slot, int commands, int bytes, long nanos) {
            events.add("slot " + slot + ": " + commands + " commands, " + bytes + " bytes in " + nanos);
        }

        @Override
        public void snapshotWritten(long bytes, long nanos) {
            events.add("snapshot of " + bytes + " bytes in " + nanos);
        }
    };

    private void work() {
        meters.synced(meters.sync());
        meters.reportFsyncs();
        meters.applied(meters.apply(), 5, TWO);
        meters.applied(meters.apply(), 6, Value.NO_OP);
        meters.wrote(meters.snapshot(), 5, 100);
    }

    @Test
    void the_clock_is_not_read_while_no_meter_is_registered() {
        work();
        meters.add(meter);
        meters.remove(meter);
        work();
        assertThat(clockReads).isZero();
        assertThat(events).isEmpty();
    }

    @Test
    void a_meter_receives_sizes_and_durations_except_for_slots_without_commands() {
        meters.add(meter);
        work();
        assertThat(events)
                .containsExactly(
                        "forced in 1",
                        "slot 5: 2 commands, " + TWO.bytes() + " bytes in 1",
                        "snapshot of 100 bytes in 1");
    }

    @Test
    void an_operation_that_started_before_a_meter_was_added_is_not_reported() {
        Meters.TimerSample begun = meters.sync();
        meters.add(meter);
        meters.synced(begun);
        meters.reportFsyncs();
        assertThat(events).isEmpty();
    }

    @Test
    void a_meter_that_throws_and_interrupts_its_thread_does_not_affect_the_next_meter() {
        meters.add(new NodeMeter() {
            @Override
            public void journalForced(long nanos) {
                Thread.currentThread().interrupt();
                throw new AssertionError("no more room for another series");
            }
        });
        meters.add(meter);
        meters.synced(meters.sync());
        meters.synced(meters.sync());
        meters.synced(meters.sync());
        meters.reportFsyncs();
        assertThat(events).hasSize(3);
        assertThat(Thread.interrupted()).isFalse();
    }
}
