package dev.multipaxos.codecs;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TimeZone;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;

/**
 * Checks that every stored command decodes to the same value, and every value encodes to the same bytes, as with the
 * release 8685de0a2, which used Jackson 2.22.4.
 *
 * <p>The file {@code golden-values.txt} is the output of {@link #main} on JDK 17, with the jars of that release. For
 * the recording, the classes {@code Golden*} and {@code ValueGenerator} were compiled with {@code -parameters}, after
 * {@code tools.jackson} in their imports was replaced by {@code com.fasterxml.jackson}. Record a new case in the same
 * way, and never with the current code.
 */
class GoldenValuesTest {
    private static final long STACK_BYTES = 64 << 20; // Some values have 1,000 levels.

    /** The recorded lines of commands that may no longer enter the log, with today's lines. They decode as before. */
    private static final Map<String, String> NEW_REFUSALS = Map.of(
            "Date | stored 5 | decode Date(5)",
            "Date | stored 5 | decode Date(5) | at version 1 INVALID",
            "Time | encode \"13:04:05\" | exactly same | decode Time(65045000)",
            "Time | encode \"13:04:05\" | exactly REFUSED | decode Time(65045000)");

    public static void main(String[] args) throws Exception {
        recordOnLargeStack().forEach(System.out::println);
    }

    private static List<String> recordOnLargeStack() throws Exception {
        FutureTask<List<String>> lines = new FutureTask<>(GoldenValuesTest::record);
        new Thread(null, lines, "golden-values", STACK_BYTES).start();
        return lines.get();
    }

    private static List<String> record() {
        TimeZone original = TimeZone.getDefault();
        TimeZone.setDefault(TimeZone.getTimeZone("America/New_York")); // The types of java.sql use this zone.
        try {
            GoldenRecorder golden = new GoldenRecorder();
            GoldenJdkValues.record(golden);
            GoldenClassValues.record(golden);
            GoldenLayoutValues.record(golden);
            return golden.lines();
        } finally {
            TimeZone.setDefault(original);
        }
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "the values include paths")
    void valuesAreEncodedAndDecodedAsByTheRelease() throws Exception {
        List<String> lines = new ArrayList<>(Files.readAllLines(Path.of("src/test/resources/golden-values.txt")));
        // The line of java.sql.Date follows an equal line of java.util.Date.
        NEW_REFUSALS.forEach((recorded, today) -> lines.set(lines.lastIndexOf(recorded), today));
        assertThat(recordOnLargeStack()).containsExactlyElementsOf(lines);
    }
}
