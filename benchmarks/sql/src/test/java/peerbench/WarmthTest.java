package peerbench;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.util.Iterator;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class WarmthTest {
    private static Callable<Map<String, String>> measurements(String... jitPercents) {
        Iterator<String> next = Stream.of(jitPercents).iterator();
        return () -> Map.of(Warmth.JIT_PERCENT, next.next());
    }

    @Test
    void a_measurement_is_repeated_until_the_compilers_use_less_than_five_percent() throws Exception {
        Map<String, String> row = Warmth.await(600, measurements("48.00", "NaN", "5.00", "4.99", "1.00"));

        assertEquals("4.99", row.get(Warmth.JIT_PERCENT));
    }

    @Test
    void without_a_limit_the_first_measurement_counts() throws Exception {
        assertEquals("48.00", Warmth.await(0, measurements("48.00")).get(Warmth.JIT_PERCENT));
    }

    @Test
    void a_system_that_stays_cold_fails_and_names_the_setting() {
        IOException failure =
                assertThrows(IOException.class, () -> Warmth.await(1e-9, () -> Map.of(Warmth.JIT_PERCENT, "48.00")));

        assertTrue(failure.getMessage().contains("--warmlimit"), failure.getMessage());
    }
}
