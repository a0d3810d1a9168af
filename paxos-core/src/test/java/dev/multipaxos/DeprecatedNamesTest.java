package dev.multipaxos;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Method;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Checks that each deprecated name has the same effect as the name that replaced it, and is not printed. */
@SuppressWarnings("deprecation")
class DeprecatedNamesTest {

    @Test
    void both_names_of_the_election_timeout_are_one_setting() {
        Duration timeout = Duration.ofMillis(777);
        Timing timing = Timing.defaults().withElection(timeout);

        assertThat(timing).isEqualTo(Timing.defaults().withElectionTimeout(timeout));
        assertThat(List.of(timing.election(), timing.electionTimeout())).containsOnly(timeout);
    }

    @Test
    void both_names_of_the_log_limit_for_unverified_snapshots_are_one_setting() {
        Retention retention = Retention.defaults().withUnprovedBytes(777);

        assertThat(retention).isEqualTo(Retention.defaults().withUnverifiedSnapshotLogBytes(777));
        assertThat(List.of(retention.unprovedBytes(), retention.unverifiedSnapshotLogBytes()))
                .containsOnly(777L);
    }

    @Test
    void the_timing_prints_every_setting_under_its_current_name() throws ReflectiveOperationException {
        assertPrintsCurrentNames(Timing.defaults());
    }

    @Test
    void the_retention_prints_every_setting_under_its_current_name() throws ReflectiveOperationException {
        assertPrintsCurrentNames(Retention.defaults().withKeepBytes(777));
    }

    @Test
    void the_limits_print_every_setting_under_its_current_name() throws ReflectiveOperationException {
        assertPrintsCurrentNames(Limits.defaults());
    }

    /** Checks that each printed name is an accessor that is not deprecated, and that returns the printed value. */
    private static void assertPrintsCurrentNames(Record settings) throws ReflectiveOperationException {
        Class<?> type = settings.getClass();
        List<MatchResult> printed = Pattern.compile("(\\w+)=([^,\\]]+)")
                .matcher(settings.toString())
                .results()
                .toList();
        assertThat(printed).hasSameSizeAs(type.getRecordComponents());
        for (MatchResult setting : printed) {
            Method accessor = type.getMethod(setting.group(1));
            assertThat(accessor.getAnnotation(Deprecated.class))
                    .as(accessor.getName())
                    .isNull();
            assertThat(accessor.invoke(settings)).hasToString(setting.group(2));
        }
    }

    @Test
    void a_listener_that_overrides_only_the_old_method_is_notified_of_divergence() {
        List<String> received = new ArrayList<>();
        NodeListener listener = new NodeListener() {
            @Override
            public void copiesDiffer(String description) {
                received.add(description);
            }
        };

        listener.divergenceDetected("nodes 1 and 2 differ");

        assertThat(received).containsExactly("nodes 1 and 2 differ");
    }
}
