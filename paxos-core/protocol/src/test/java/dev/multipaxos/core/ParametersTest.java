package dev.multipaxos.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ParametersTest {

    @Test
    void the_minimum_values_are_accepted() {
        Parameters least = new Parameters(1, 2, 1, 2, 0, 1, 1, 0, 0, 0).withElectionGrowthMax(1);
        assertThat(least.ring()).isEqualTo(2);
    }

    @ParameterizedTest
    @CsvSource({
        "0, 2, 1, 2, 1, 1, 0, 0, 0, 1, alpha must",
        "2, 3, 1, 2, 1, 1, 0, 0, 0, 1, ring must",
        "1, 2, 0, 2, 1, 1, 0, 0, 0, 1, heartbeatTicks must",
        "1, 2, 2, 2, 1, 1, 0, 0, 0, 1, electionTicks",
        "1, 2, 1, 2, 0, 1, 0, 0, 0, 1, chunkBytes must",
        "1, 2, 1, 2, 2147483647, 1, 0, 0, 0, 1, chunkBytes must",
        "1, 2, 1, 2, 1, 0, 0, 0, 0, 1, inFlightBytesMax must",
        "1, 2, 1, 2, 1, 1, -1, 0, 0, 1, retainedBytesMax must",
        "1, 2, 1, 2, 1, 1, 0, -1, 0, 1, leaseNanos must",
        "1, 2, 1, 2, 1, 1, 0, 5, 6, 1, leaseUseNanos",
        "1, 2, 1, 2, 1, 1, 0, 5, -1, 1, leaseUseNanos",
        "1, 2, 1, 2, 1, 1, 0, 0, 0, 0, electionGrowthMax must"
    })
    void an_invalid_parameter_is_rejected_with_its_name_in_the_message(
            int alpha,
            int ring,
            int heartbeat,
            int election,
            int chunk,
            long inFlight,
            long retained,
            long lease,
            long use,
            int growth,
            String why) {
        assertThatThrownBy(
                        () -> new Parameters(alpha, ring, heartbeat, election, 0, chunk, inFlight, retained, lease, use)
                                .withElectionGrowthMax(growth))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageStartingWith(why);
    }
}
