package dev.multipaxos.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

@Tag("extended")
class AssuranceMutantsTest {
    static List<Arguments> checks() {
        return List.of(
                arguments("ready", AssuranceMutants.READY),
                arguments("safe to stop", AssuranceMutants.SAFE_TO_STOP),
                arguments("passing problems", AssuranceMutants.PASSING_PROBLEMS),
                arguments("tolerance", AssuranceMutants.TOLERANCE),
                arguments("healed health", AssuranceMutants.HEALED_HEALTH),
                arguments("false unready", AssuranceMutants.FALSE_UNREADY),
                arguments("false unsafe", AssuranceMutants.FALSE_UNSAFE));
    }

    @ParameterizedTest
    @MethodSource("checks")
    void each_check_catches_its_planted_bug(String check, Mutant bug) {
        assertThat(bug.plant(0).apply(0)).containsPattern("event=\\d+: " + check + ": ");
    }
}
