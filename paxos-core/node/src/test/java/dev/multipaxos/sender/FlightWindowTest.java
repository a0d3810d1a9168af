package dev.multipaxos.sender;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class FlightWindowTest {
    private static final long MILLI = 1_000_000;
    private static final long FRAME_BYTES = 4_000;
    private static final long FRAME_NANOS = 10 * MILLI;

    private static final class Frame extends FlightWindow.Flight {
        final long deliveredNanos;

        Frame(long sentNanos, long deliveredNanos) {
            super(sentNanos, FRAME_BYTES);
            this.deliveredNanos = deliveredNanos;
        }
    }

    private final FlightWindow<Frame> window = new FlightWindow<>(64 << 10);
    private long nowNanos;
    private long linkFreeNanos;

    /** Sends all that the window admits over a narrow link, and returns the share of the link that was used. */
    private double fillLink(int roundTripMillis, int seconds) {
        int delivered = 0;
        for (int millis = 0; millis < seconds * 1_000; millis++, nowNanos += MILLI) {
            for (; !window.isEmpty() && window.first().deliveredNanos <= nowNanos; delivered++) {
                Frame frame = window.removeFirst();
                window.onDelivered(frame, nowNanos - frame.sentNanos, frame.wasAlone());
            }
            while (window.admits(window.bytes() < window.bytesMax(), nowNanos)) {
                linkFreeNanos = Math.max(linkFreeNanos, nowNanos) + FRAME_NANOS;
                window.add(new Frame(nowNanos, linkFreeNanos + roundTripMillis * MILLI));
            }
        }
        return delivered * FRAME_NANOS / (seconds * 1e9);
    }

    @Test
    void the_latency_of_a_full_link_follows_its_round_trip_and_not_its_queue() {
        for (int roundTripMillis : new int[] {20, 240, 300, 80, 20}) {
            fillLink(roundTripMillis, 25);
            assertThat(window.latency().nanos()).isEqualTo(roundTripMillis * MILLI + FRAME_NANOS);

            assertThat(fillLink(roundTripMillis, 300)).isGreaterThan(0.98);
            assertThat(window.latency().nanos()).isEqualTo(roundTripMillis * MILLI + FRAME_NANOS);
        }
    }

    @Test
    void a_pipeline_that_has_room_never_pauses() {
        window.add(new Frame(0, 0));

        assertThat(window.admits(true, 3_600_000 * MILLI)).isTrue();
    }

    @Test
    void a_stuck_flight_raises_the_transit_time_only_until_it_is_overdue() {
        assertThat(window.transitNanos(100 * MILLI)).isZero();

        window.onDelivered(new Frame(-10_001 * MILLI, 0), MILLI, true);
        window.onDelivered(new Frame(-10_000 * MILLI, 0), 5_000 * MILLI, false);
        window.onDelivered(new Frame(-5_000 * MILLI, 0), 5_000 * MILLI, false);
        window.add(new Frame(0, 0));

        assertThat(window.transitNanos(100 * MILLI)).isEqualTo(100 * MILLI);
        assertThat(window.transitNanos(10_000 * MILLI))
                .isEqualTo(2 * window.latency().targetNanos());
    }

    @Test
    void the_queues_of_other_senders_raise_the_latency_only_to_a_limit() {
        for (int round = 0; round < 20; round++) {
            window.onDelivered(new Frame(0, 0), window.latency().targetNanos(), true);
        }

        assertThat(window.latency().nanos()).isEqualTo(500 * MILLI);
    }
}
