package dev.multipaxos.runtime.calls;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import org.junit.jupiter.api.Test;

class ByteWindowTest {
    private static final long MILLI = 1_000_000;
    private static final long FRAME_BYTES = 4_000;
    private static final long FRAME_NANOS = 10 * MILLI;

    private record Frame(long sentNanos, long deliveredNanos, int framesAhead) {}

    private final ByteWindow window = new ByteWindow(64 << 10);
    private final ArrayDeque<Frame> frames = new ArrayDeque<>();
    private long nowNanos;
    private long linkFreeNanos;

    /** Sends all that the window admits over a narrow link, and returns the share of the link that was used. */
    private double fillLink(int roundTripMillis, int seconds) {
        int delivered = 0;
        for (int millis = 0; millis < seconds * 1_000; millis++, nowNanos += MILLI) {
            for (; !frames.isEmpty() && frames.getFirst().deliveredNanos() <= nowNanos; delivered++) {
                Frame frame = frames.remove();
                int ahead = frame.framesAhead();
                window.onDelivered(nowNanos - frame.sentNanos(), (ahead + 1) * FRAME_BYTES, ahead == 0);
            }
            while (window.admits(frames.isEmpty(), frames.size() * FRAME_BYTES < window.bytesMax(), nowNanos)) {
                linkFreeNanos = Math.max(linkFreeNanos, nowNanos) + FRAME_NANOS;
                frames.add(new Frame(nowNanos, linkFreeNanos + roundTripMillis * MILLI, frames.size()));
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
        assertThat(window.admits(false, true, 3_600_000 * MILLI)).isTrue();
    }

    @Test
    void the_queues_of_other_senders_raise_the_latency_only_to_a_limit() {
        for (int round = 0; round < 20; round++) {
            window.onDelivered(window.latency().targetNanos(), FRAME_BYTES, true);
        }

        assertThat(window.latency().nanos()).isEqualTo(500 * MILLI);
    }
}
