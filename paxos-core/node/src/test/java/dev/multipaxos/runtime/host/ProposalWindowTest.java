package dev.multipaxos.runtime.host;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Timing;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests the window that limits how many groups of a host (a process that runs many groups) have a new slot in flight.
 * Each such group holds a place in the window.
 */
class ProposalWindowTest {
    private static final int PLACES = 32;
    private static final long T = Timing.defaults().electionTimeout().toNanos();

    private final ProposalWindow window = new ProposalWindow(() -> {}, Timing.defaults(), 0);
    private final List<Long> places = new ArrayList<>();

    private void request(int groups) {
        for (int i = 0; i < groups; i++) {
            window.request(new ProposalWindow.Group() {
                @Override
                public void admit() {
                    places.add(window.occupy());
                }

                @Override
                public void announce(long slot) {}
            });
        }
    }

    @Test
    void a_slot_that_is_not_chosen_loses_its_place_within_the_election_timeout() {
        request(4 * PLACES);
        assertThat(window.turn(0)).isEqualTo(PLACES);
        assertThat(window.turn(T / 2)).isZero();

        assertThat(window.turn(T)).isEqualTo(PLACES);

        places.subList(0, PLACES).forEach(window::release);
        assertThat(window.turn(T)).as("an expired place is not freed twice").isZero();
    }

    @Test
    void slowly_chosen_slots_enlarge_the_window_only_if_the_event_loop_is_idle() {
        request(100 * PLACES);
        window.onChosen(15_000_000);

        assertThat(admittedInPeriod(1, T / 4)).isEqualTo(PLACES);
        assertThat(admittedInPeriod(2, 0)).isEqualTo(2 * PLACES);
        assertThat(admittedInPeriod(3, 0)).isEqualTo(4 * PLACES);
        assertThat(admittedInPeriod(4, T / 4)).isEqualTo(2 * PLACES);
    }

    @Test
    void a_long_round_trip_enlarges_the_window_even_if_the_event_loop_is_busy() {
        request(100 * PLACES);
        window.onChosen(80_000_000);

        assertThat(admittedInPeriod(1, T / 4)).isEqualTo(8 * PLACES);
        assertThat(admittedInPeriod(2, T / 4)).isEqualTo(8 * PLACES);
    }

    private int admittedInPeriod(int period, long busyNanos) {
        places.forEach(window::release);
        places.clear();
        window.onBusy(busyNanos);
        while (window.turn(period * T / 2) > 0) {
            assertThat(places).hasSizeLessThan(10 * PLACES);
        }
        return places.size();
    }
}
