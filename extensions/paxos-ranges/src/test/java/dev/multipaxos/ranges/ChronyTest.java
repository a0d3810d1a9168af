package dev.multipaxos.ranges;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the clock error bound that is derived from chrony's report. {@code cat} stands in for {@code chronyc}. */
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs POSIX commands, such as cat")
class ChronyTest {

    /** The offset is 1 ms, the root delay 4 ms, and the root dispersion 0.5 ms. */
    private static final String REPORT = "7F000001,127.0.0.1,3,1700000000.000000000,-0.001000000,0.000012000,"
            + "0.000020000,-5.200,0.001,0.030,0.004000000,0.000500000,64.2,Normal\n";

    private static final Instant BEGIN = Instant.parse("2026-01-01T00:00:00Z");

    @TempDir
    private Path directory;

    private volatile long nanos;
    private volatile Duration step = Duration.ZERO;

    private Chrony chrony(String report) throws IOException {
        Path file = Files.writeString(directory.resolve("report"), report);
        return new Chrony(
                List.of("cat", file.toString()), () -> BEGIN.plusNanos(nanos).plus(step), () -> nanos);
    }

    private static Duration bound(Chrony clock) {
        IntervalClock.Interval now = clock.now();
        return Duration.between(now.earliest(), now.latest()).dividedBy(2);
    }

    @Test
    void the_bound_starts_at_the_reported_error_and_grows_with_time_and_clock_steps() throws IOException {
        Chrony clock = chrony(REPORT);
        assertThat(bound(clock)).isBetween(Duration.ofNanos(3_500_000), Duration.ofNanos(3_500_001));
        nanos = 500_000_000;
        assertThat(bound(clock)).isBetween(Duration.ofNanos(3_600_000), Duration.ofNanos(3_600_001));
        step = Duration.ofMillis(-100);
        assertThat(bound(clock)).isBetween(Duration.ofNanos(103_600_000), Duration.ofNanos(103_600_001));
    }

    @Test
    void the_clock_eventually_fails_while_chrony_is_down_and_recovers_when_it_returns() throws IOException {
        Chrony clock = chrony(REPORT);
        Files.writeString(directory.resolve("report"), "506 Cannot talk to daemon");
        nanos = Duration.ofHours(3).toNanos();
        Servers.await("a refusal with its cause", () -> failureMessage(clock).contains("506 Cannot talk to daemon"));
        Files.writeString(directory.resolve("report"), REPORT);
        Servers.await("the clock recovers", () -> {
            long later = nanos + 1_000_000_000;
            nanos = later;
            return failureMessage(clock).isEmpty();
        });
    }

    @Test
    @Tag("slow")
    void a_chrony_in_local_mode_is_not_synchronised() {
        // This is the output of chrony 4.3 with "local stratum 8" and no source.
        String local = "7F7F0101,,8,1798272568.906325645,0.000000000,0.000000000,0.000000000,0.000,0.000,0.000,"
                + "0.000000000,0.000000000,0.0,Normal\n";
        assertThatThrownBy(() -> chrony(local))
                .isInstanceOf(RangesException.WrongClock.class)
                .hasMessageContainingAll("local mode", "7F7F0101", "time source");
    }

    @ParameterizedTest
    @CsvSource({"Insert second, -1", "Delete second, 1"})
    void a_leap_second_widens_the_bound_by_one_second_only_around_midnight(String status, int leap) throws IOException {
        step = Duration.ofHours(12);
        assertThat(bound(chrony(REPORT.replace("Normal", status))).toMillis()).isEqualTo(3);

        step = Duration.ofDays(1).minusMillis(1_500);
        Chrony clock = chrony(REPORT.replace("Normal", status));
        assertThat(bound(clock).toMillis()).isEqualTo(1_003);
        step = step.plusSeconds(leap);
        assertThat(bound(clock).toMillis())
                .as("the step is the leap second and counts only once")
                .isEqualTo(1_003);

        Files.writeString(directory.resolve("report"), REPORT);
        Servers.await("the usual bound", () -> {
            long later = nanos + 1_000_000_000;
            nanos = later;
            return failureMessage(clock).isEmpty() && bound(clock).toMillis() < 1_000;
        });
    }

    @Test
    void the_bound_stays_wide_during_a_leap_second_even_if_chrony_reports_the_status_normal() throws IOException {
        step = Duration.ofDays(1).minusMillis(500);
        Chrony clock = chrony(REPORT.replace("Normal", "Insert second"));
        Files.writeString(directory.resolve("report"), REPORT.replace("-0.001000000", "-0.101000000"));
        step = step.minusSeconds(1);
        nanos = 1_000_000_000;
        Servers.await("the next report", () -> bound(clock).toMillis() != 1_003);
        assertThat(bound(clock).toMillis()).isEqualTo(1_103);
    }

    private static String failureMessage(Chrony clock) {
        try {
            clock.now();
            return "";
        } catch (RangesException.WrongClock e) {
            return String.valueOf(e.getMessage());
        }
    }

    @Test
    void a_missing_or_unsynchronised_chrony_is_reported_at_startup() {
        assertThatThrownBy(() -> chrony(REPORT.replace("Normal", "Not synchronised")))
                .isInstanceOf(RangesException.WrongClock.class)
                .hasMessageContainingAll("Not synchronised", "waitsync");
        assertThatThrownBy(() ->
                        new Chrony(List.of(directory.resolve("chronyc").toString()), Instant::now, System::nanoTime))
                .isInstanceOf(RangesException.WrongClock.class)
                .hasMessageContaining("Install chrony");
    }
}
