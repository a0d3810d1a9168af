package dev.multipaxos.runtime.base.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.NodeHealth;
import dev.multipaxos.NodeStatus;
import dev.multipaxos.NodeStatusBuilder;
import dev.multipaxos.SecurityStatus;
import dev.multipaxos.spi.CertificateStatus;
import dev.multipaxos.spi.DiskSpace;
import dev.multipaxos.spi.EncryptionStatus;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Tests how often a node logs that it is unhealthy. */
class HealthLogTest {

    private NodeStatusBuilder status = NodeStatus.builder().leader(2);
    private final HealthLog log = new HealthLog(1, () -> status.build().health(), 0);
    private int seconds;

    /** {@return the lines that are logged during the next {@code more} seconds} */
    private List<String> pass(int more) {
        List<String> lines = new ArrayList<>();
        for (int end = seconds + more; seconds < end; seconds++) {
            String line = log.nextLine(TimeUnit.SECONDS.toNanos(seconds));
            if (line != null) {
                lines.add(line);
            }
        }
        return lines;
    }

    @Test
    void a_lasting_problem_is_logged_once_a_minute_and_a_brief_one_is_not_logged() {
        assertThat(pass(1_000)).isEmpty();
        status = status.leader(0);
        assertThat(pass(9)).isEmpty();
        status = status.leader(2);
        assertThat(pass(100)).isEmpty();
        status = status.leader(0);
        assertThat(pass(600))
                .hasSize(10)
                .allSatisfy(line -> assertThat(line).startsWith("node 1 is not ready: no leader is known"));
        status = status.leader(3);
        assertThat(pass(600)).containsExactly("node 1 is ready again");
    }

    @Test
    void a_warning_about_an_encryption_key_is_logged_when_it_appears_and_then_once_an_hour() {
        EncryptionStatus missing = new EncryptionStatus("a", 0, 0, List.of("a"), "key 'a' is gone");
        List<NodeHealth.Problem> problems =
                new SecurityStatus(CertificateStatus.NONE, missing, Instant.EPOCH).problems();

        assertThat(log.warnings(problems, 1)).singleElement().asString().contains("node 1", "key 'a' is gone");
        assertThat(log.warnings(problems, TimeUnit.MINUTES.toNanos(59))).isEmpty();
        assertThat(log.warnings(problems, TimeUnit.MINUTES.toNanos(61))).hasSize(1);
        assertThat(log.warnings(List.of(), TimeUnit.MINUTES.toNanos(62))).isEmpty();
        assertThat(log.warnings(problems, TimeUnit.MINUTES.toNanos(63))).hasSize(1);
    }

    @Test
    void waiting_for_bootstrap_and_being_stopped_are_not_logged() {
        status = NodeStatus.builder().awaitedFounders(List.of(2));
        assertThat(pass(600)).isEmpty();
        status = NodeStatus.builder().role(NodeStatus.Role.STOPPED);
        assertThat(pass(600)).isEmpty();
    }

    @Test
    void a_mere_warning_is_not_logged_as_a_reason_for_being_unhealthy() {
        status = status.leader(0).disk(new DiskSpace(DiskSpace.Level.LOW, 5, ""));
        assertThat(pass(11)).singleElement().asString().contains("no leader").doesNotContain("free space");
    }
}
