package dev.multipaxos.live;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.PaxosException;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.ranges.RangeStatus;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class RangeStatusCacheTest {
    private static final long SECOND = 1_000_000_000;

    private final AtomicLong nanos = new AtomicLong();
    private final AtomicInteger polls = new AtomicInteger();

    private static RangeStatus range(int number, int leader, long calls) {
        return new RangeStatus(number, "", false, leader != 0, List.of(1, 2, 3), leader, 0, calls, 0, 0, false);
    }

    private static void await(RangeStatusCache survey, String text) {
        Cluster.await(() -> Json.of(survey.poll()).contains(text));
    }

    @Test
    void a_rate_is_computed_only_from_two_samples_of_the_same_leader() {
        CallRates rates = new CallRates();
        assertThat(rates.next(List.of(range(1, 1, 100), range(2, 1, 100), range(3, 1, 100), range(4, 1, 9)), 0))
                .isEmpty();
        List<RangeStatus> later =
                List.of(range(1, 1, 150), range(2, 2, 900), range(3, 1, 7), range(4, 0, 0), range(5, 1, 40));
        assertThat(rates.next(later, 2 * SECOND)).isEqualTo(Map.of(1, 25.0));
        assertThat(rates.next(List.of(range(2, 2, 910), range(4, 1, 500)), 3 * SECOND))
                .isEqualTo(Map.of(2, 10.0));
    }

    @Test
    void a_start_key_is_shown_only_if_the_application_has_chosen_it() {
        List<RangeStatus> ranges = List.of(
                new RangeStatus(1, "users/ann@example.com/a", false, true, List.of(1), 1, 0, 0, 0, 0, false),
                new RangeStatus(2, "users/m", true, true, List.of(1), 1, 0, 0, 0, 0, false));
        try (RangeStatusCache survey = new RangeStatusCache(() -> ranges, nanos::get)) {
            await(survey, "users/m");
            assertThat(Json.of(survey.poll())).containsOnlyOnce("users/m").doesNotContain("ann@");
        }
    }

    @Test
    void ranges_are_polled_only_on_demand_and_no_rate_spans_an_idle_period() {
        try (RangeStatusCache survey =
                new RangeStatusCache(() -> List.of(range(1, 1, 100L * polls.incrementAndGet())), nanos::get)) {
            assertThat(polls).hasValue(0);
            await(survey, "\"rate\":null");
            nanos.addAndGet(2 * SECOND);
            await(survey, "\"rate\":50.0");
            nanos.addAndGet(60 * SECOND);
            await(survey, "\"rate\":null");
            assertThat(polls).hasValue(3);
        }
    }

    @Test
    void a_request_does_not_wait_for_unresponsive_ranges_and_close_interrupts_the_poll() {
        AtomicBoolean interrupted = new AtomicBoolean();
        RangeStatusCache survey = new RangeStatusCache(
                () -> {
                    polls.incrementAndGet();
                    try {
                        return new CompletableFuture<List<RangeStatus>>().get();
                    } catch (InterruptedException | ExecutionException e) {
                        interrupted.set(true);
                        throw new PaxosException.Unavailable("interrupted");
                    }
                },
                nanos::get);
        assertThat(survey.poll()).containsEntry("ranges", List.of());
        nanos.addAndGet(7 * SECOND);
        assertThat(survey.poll()).containsEntry("waitingMillis", 7_000L);
        survey.close();
        Cluster.await(interrupted::get);
        assertThat(polls).hasValue(1);
    }

    @Test
    void a_failed_poll_is_reported_with_the_last_known_status_until_a_poll_succeeds() {
        try (RangeStatusCache survey = new RangeStatusCache(
                () -> {
                    if (polls.incrementAndGet() == 2) {
                        throw new PaxosException.Unavailable("no leader");
                    }
                    return List.of(range(7, 1, 0));
                },
                nanos::get)) {
            await(survey, "\"range\":7");
            nanos.addAndGet(SECOND);
            await(survey, "no leader");
            assertThat(Json.of(survey.poll())).contains("\"range\":7", "\"ageMillis\":1000");
            nanos.addAndGet(SECOND);
            await(survey, "\"problem\":\"\"");
        }
    }
}
