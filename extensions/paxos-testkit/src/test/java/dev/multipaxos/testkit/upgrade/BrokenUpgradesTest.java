package dev.multipaxos.testkit.upgrade;

import static dev.multipaxos.testkit.junit.DefaultSeeds.failures;
import static dev.multipaxos.testkit.junit.DefaultSeeds.firstFailure;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.testkit.sim.SimulationConfig;
import dev.multipaxos.testkit.sim.Workload;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Simulates upgrades to releases that each break one rule of {@code docs/guide/upgrading.md}. */
class BrokenUpgradesTest {

    private static final int SEEDS = 5;
    private static final String IN_EARLIER = "(in the earlier release, version 1; the later release must keep this"
            + " snapshot format until the cluster version has risen)";
    private static final String IN_LATER = "(in the later release, version 2)";

    /** Snapshots are not canonical, so no comparison of their bytes can reveal the mistake. */
    private static List<String> inEverySeed(Supplier<Meter> later) {
        return failures(SEEDS, new Release(later, false).afterFirst());
    }

    private static void assertUnreadable(List<String> failures) {
        assertThat(failures).allSatisfy(what -> assertThat(what).endsWith("unknown format 2 " + IN_EARLIER));
    }

    // ---- snapshots

    private static final class Impatient extends Meter.WithPeak {
        @Override
        int format() {
            return 2;
        }
    }

    @Test
    void a_new_format_that_is_written_from_the_start_fails_every_seed() {
        assertUnreadable(inEverySeed(Impatient::new));
        assertUnreadable(failures(SEEDS, new Release(Impatient::new, true).afterFirst()));
    }

    @Test
    void a_new_format_that_is_written_from_the_start_is_caught_on_hosts() {
        assertThat(firstFailure(SimulationConfig.parse("groups=1"), new Release(Impatient::new, false)::afterFirst))
                .contains("unknown format 2 " + IN_EARLIER);
    }

    @Test
    void a_new_format_that_is_written_after_any_command_fails_every_seed() {
        class OffByOne extends Meter.WithPeak {
            @Override
            public Long apply(Context at, Long reading) {
                Long result = super.apply(at, reading);
                version++;
                return result;
            }
        }
        assertUnreadable(inEverySeed(OffByOne::new));
    }

    @Test
    void a_new_format_that_is_written_between_a_restore_and_the_next_command_fails_every_seed() {
        class Presuming extends Meter.WithPeak {
            @Override
            void read(int format, DataInputStream in) throws IOException {
                super.read(format, in);
                version = 2;
            }
        }
        assertUnreadable(inEverySeed(Presuming::new));
    }

    @Test
    void a_new_format_without_a_new_version_fails_every_seed() {
        Release later = new Release(Impatient::new, false);

        assertUnreadable(failures(SEEDS, Workload.rollingUpgrade(new Release(Meter::new, false), 1, later, 1)));
    }

    @Test
    void a_release_that_cannot_read_the_earlier_format_fails_every_seed() {
        class Forgetful extends Meter.WithPeak {
            @Override
            void read(int format, DataInputStream in) throws IOException {
                super.read(2, in);
            }
        }
        assertThat(inEverySeed(Forgetful::new))
                .allSatisfy(what -> assertThat(what).endsWith("EOFException " + IN_LATER));
    }

    @Test
    void a_snapshot_that_is_misread_without_an_exception_is_caught() {
        class Reordered extends Meter {
            @Override
            void write(DataOutputStream out) throws IOException {
                out.writeLong(readings);
                out.writeLong(total);
            }

            @Override
            void read(int format, DataInputStream in) throws IOException {
                readings = in.readLong();
                total = in.readLong();
            }
        }
        assertThat(firstFailure(new Release(Reordered::new, false)::afterFirst))
                .matches("determinism: slot .* \\(restored from the other release's snapshot of slot \\d+\\) .*");
    }

    // ---- behaviour

    @Test
    void a_result_that_changes_before_the_version_rises_fails_every_seed() {
        class Rounding extends Meter {
            @Override
            public Long apply(Context at, Long reading) {
                return super.apply(at, reading + 1);
            }
        }
        assertThat(inEverySeed(Rounding::new))
                .allSatisfy(what -> assertThat(what).startsWith("determinism: slot "));
    }

    @Test
    void a_state_that_changes_before_the_version_rises_is_caught_although_the_results_agree() {
        class Silent extends Meter {
            @Override
            public Long query(Long ignored) {
                return readings;
            }
        }
        class Doubling extends Silent {
            @Override
            public Long apply(Context at, Long reading) {
                return super.apply(at, 2 * reading);
            }
        }
        assertThat(firstFailure(() -> Workload.rollingUpgrade(
                        new Release(Silent::new, true), 1, new Release(Doubling::new, true), 2)))
                .matches("determinism: after slot \\d+ the snapshots of .* differ, .*");
    }

    @Test
    void a_timer_that_is_added_before_the_version_rises_is_caught() {
        class Watchful extends Meter {
            @Override
            public void sessionEnded(Context at, long session) {}
        }
        class Alarmed extends Watchful {
            @Override
            public @Nullable Instant nextTimer() {
                return total % 2 == 0 ? null : Instant.EPOCH;
            }
        }
        assertThat(firstFailure(() -> Workload.rollingUpgrade(
                        new Release(Watchful::new, true), 1, new Release(Alarmed::new, true), 2)))
                .matches("determinism: after slot \\d+ the next timer of .*");
    }

    @Test
    @SuppressWarnings("deprecation") // Tests the 0 of session().
    void a_first_callback_in_a_state_machine_whose_state_depends_on_the_session_fails_every_seed() {
        class Attributing extends Meter {
            @Override
            public Long apply(Context at, Long reading) {
                return super.apply(at, reading + Long.signum(at.session()));
            }
        }
        class Watchful extends Attributing {
            @Override
            public void sessionEnded(Context at, long session) {}
        }
        Workload<?, ?> upgrade =
                Workload.rollingUpgrade(new Release(Attributing::new, false), 1, new Release(Watchful::new, false), 2);

        assertThat(failures(SEEDS, upgrade)).allSatisfy(what -> assertThat(what).startsWith("determinism: slot "));
    }

    // ---- codecs

    @Test
    void a_new_command_that_declares_no_version_is_caught() {
        assertThat(firstFailure(new Release.WithCorrections(Meter::new, 0)::afterFirst))
                .matches("codec: decoding .* a negative reading \\(in the earlier release, version 1, at which"
                        + " `decodeAtVersion` of the later release must refuse a new command\\)");
    }

    @Test
    void a_release_that_cannot_decode_an_earlier_command_is_caught() {
        Workload<?, ?> upgrade = Workload.rollingUpgrade(
                new Release.WithCorrections(Meter::new, 0), 1, new Release(Meter::new, true), 2);

        assertThat(firstFailure(() -> upgrade)).matches("codec: decoding .* a negative reading");
    }

    @Test
    void a_release_that_cannot_decode_an_earlier_result_is_caught() {
        Release later = new Release(Meter::new, true) {
            @Override
            public Codec<Long> answers() {
                return Codec.of(
                        result -> result.toString().getBytes(UTF_8), bytes -> Long.valueOf(new String(bytes, UTF_8)));
            }
        };

        assertThat(firstFailure(later::afterFirst)).matches("(?s)codec: decoding .*NumberFormatException.*");
    }
}
