package dev.multipaxos.util;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.util.RetryGuard.Fate;
import dev.multipaxos.util.RetryGuard.Verdict;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RetryGuardTest {
    private Fate fate = Fate.CRASHED;

    @ParameterizedTest
    @CsvSource({
        "0, false, false, 1",
        "3, false, false, 1",
        "3, true, true, 1",
        "3, true, false, 2",
        "4, false, false, 1",
        "5, false, true, 2",
        "5, true, false, 2",
        "7, false, false, 3"
    })
    void the_retries_end_after_this_many_crashes(int voters, boolean isFamiliar, boolean isSlow, int expected) {
        RetryGuard guard = new RetryGuard(() -> isFamiliar);
        int crashes = 0;
        for (; crashes < 9 && guard.beforeSending(null, voters) == Verdict.SEND; crashes++) {
            guard.onSent(wasBusy -> fate);
            guard.onPending(isSlow);
        }
        assertThat(crashes).isEqualTo(expected);
    }

    @Test
    void a_request_waits_for_the_check_that_decides_about_its_retry() {
        RetryGuard guard = new RetryGuard(() -> false);
        guard.onSent(wasBusy -> fate);
        fate = Fate.UNKNOWN;
        assertThat(guard.beforeSending(null, 3)).isEqualTo(Verdict.WAIT);
        fate = Fate.UNHARMED;
        assertThat(guard.beforeSending(null, 3)).isEqualTo(Verdict.SEND);
        assertThat(guard.hasSeenCrash()).isFalse();
    }

    @Test
    void a_crash_after_the_response_does_not_count() {
        RetryGuard guard = new RetryGuard(() -> false);
        guard.onSent(wasBusy -> fate);
        guard.onResponse();
        assertThat(guard.beforeSending(null, 3)).isEqualTo(Verdict.SEND);
    }
}
