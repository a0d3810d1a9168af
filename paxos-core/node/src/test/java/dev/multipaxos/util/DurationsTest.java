package dev.multipaxos.util;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class DurationsTest {

    @ParameterizedTest
    @CsvSource({
        "500ms,PT0.5S",
        "1.5 s,PT1.5S",
        "2M,PT2M",
        "5 minutes,PT5M",
        "1h,PT1H",
        "1d,PT24H",
        "pt10s,PT10S",
        "0s,PT0S"
    })
    void a_number_with_a_unit_or_iso_text_is_a_duration(String text, Duration expected) {
        assertThat(Durations.parse(text)).isEqualTo(expected);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "10", "-1s", "PT-1S", "1w", "1,5s", "P", "999999999d", "P999999999D", "0.0000001ms"})
    void other_text_is_refused_with_the_format(String text) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Durations.parse(text))
                .withMessageContaining("such as 10s");
    }
}
