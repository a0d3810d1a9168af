package dev.multipaxos.runtime;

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

/** How often a node says that it does not do its work. */
class HealthLogTest {

    private NodeStatusBuilder status = NodeStatus.builder().leader(2);
    private final HealthLog log = new HealthLog(1, () -> status.build().health(), 0);
    private int seconds;

    /** {@return what is said in these seconds} */
    private List<String> pass(int more) {
        List<String> lines = new ArrayList<>();
        for (int end = seconds + more; seconds < end; seconds++) {
            String line = log.judge(TimeUnit.SECONDS.toNanos(seconds));
            if (line != null) {
                lines.add(line);
            }
        }
        return lines;
    }

    @Test
    void once_a_minute_and_not_when_it_is_soon_over() {
        assertThat(pass(1_000)).isEmpty();
        status = status.leader(0);
        assertThat(pass(9)).isEmpty();
        status = status.leader(2);
        assertThat(pass(100)).isEmpty();
        status = status.leader(0);
        assertThat(pass(600))
                .hasSize(10)
                .allSatisfy(line -> assertThat(line).startsWith("node 1 does not do its work: it knows no leader"));
        status = status.leader(3);
        assertThat(pass(600)).containsExactly("node 1 does its work again");
    }

    @Test
    void a_key_warning_is_logged_when_it_appears_and_then_once_an_hour() {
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
    void nothing_of_what_others_say() {
        status = NodeStatus.builder().awaitedFounders(List.of(2));
        assertThat(pass(600)).isEmpty();
        status = NodeStatus.builder().role(NodeStatus.Role.STOPPED);
        assertThat(pass(600)).isEmpty();
    }

    @Test
    void what_does_not_keep_a_node_from_its_work_is_not_given_as_a_reason() {
        status = status.leader(0).disk(new DiskSpace(DiskSpace.Level.LOW, 5, ""));
        assertThat(pass(11)).singleElement().asString().contains("no leader").doesNotContain("disk has room");
    }
}
