package dev.multipaxos.examples.kv.demo;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.MembershipChange.Stage;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ReplacementTest {
    private final Replacement replacement = new Replacement(1, 4, at(10));

    private static long at(int seconds) {
        return TimeUnit.SECONDS.toNanos(seconds);
    }

    @Test
    void each_stage_lasts_until_the_next_one_is_observed() {
        replacement.recordStage(Stage.WAITING, at(11));
        replacement.recordStage(Stage.CATCHING_UP, at(12));
        replacement.recordStage(Stage.CATCHING_UP, at(14));
        replacement.recordStage(Stage.PROPOSED, at(15));
        replacement.recordStage(Stage.GOVERNS, at(19));
        replacement.recordStage(Stage.SETTLED, at(20));
        assertThat(replacement)
                .hasToString("server 1 by 4 in 10.0 s:"
                        + " waiting 2.0 s, catching up 3.0 s, proposed 4.0 s, settling 1.0 s");
    }

    @Test
    void a_repeated_stage_is_summed_and_an_unobserved_stage_takes_no_time() {
        replacement.recordStage(Stage.CATCHING_UP, at(12));
        replacement.recordStage(Stage.WAITING, at(13)); // a new leader restarts the change
        replacement.recordStage(Stage.PROPOSED, at(16));
        replacement.recordStage(Stage.SETTLED, at(18));
        assertThat(replacement)
                .hasToString("server 1 by 4 in 8.0 s:"
                        + " waiting 5.0 s, catching up 1.0 s, proposed 2.0 s, settling 0.0 s");
    }
}
