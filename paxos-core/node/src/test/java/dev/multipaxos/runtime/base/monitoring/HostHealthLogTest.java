package dev.multipaxos.runtime.base.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.multipaxos.HostStatus;
import dev.multipaxos.NodeHealth;
import dev.multipaxos.NodeStatus;
import dev.multipaxos.SecurityStatus;
import dev.multipaxos.spi.DiskSpace;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Tests how often a host logs its health. */
class HostHealthLogTest {

    private final Logger backend = (Logger) LoggerFactory.getLogger(HealthLog.class);
    private final ListAppender<ILoggingEvent> lines = new ListAppender<>();
    private final HealthLog log = HealthLog.ofHost(1, this::health, 0);
    private List<Integer> inTouch = List.of(2, 3);
    private int seconds;

    private NodeHealth health() {
        NodeStatus catalog = NodeStatus.builder()
                .node(1)
                .role(inTouch.isEmpty() ? NodeStatus.Role.FOLLOWER : NodeStatus.Role.LEADER)
                .leader(inTouch.isEmpty() ? 0 : 1)
                .members(List.of(1, 2, 3), true)
                .connected(inTouch)
                .build();
        return new HostStatus(
                        1,
                        List.of(1, 2, 3),
                        inTouch,
                        inTouch.isEmpty() ? 0 : 1,
                        0,
                        0,
                        0,
                        0,
                        0,
                        0,
                        0,
                        Duration.ZERO,
                        List.of(),
                        0,
                        DiskSpace.PLENTY,
                        true,
                        null,
                        SecurityStatus.NONE,
                        catalog,
                        HostStatus.Backlog.NONE,
                        List.of(),
                        List.of(),
                        List.of())
                .health();
    }

    @BeforeEach
    void listen() {
        lines.start();
        backend.setLevel(Level.INFO);
        backend.setAdditive(false);
        backend.addAppender(lines);
    }

    @AfterEach
    void leave() {
        backend.detachAppender(lines);
        backend.setAdditive(true);
        backend.setLevel(null);
    }

    private List<String> pass(int more, Integer... reachable) {
        inTouch = List.of(reachable);
        lines.list.clear();
        for (int end = seconds + more; seconds < end; seconds++) {
            log.logIfDue(TimeUnit.SECONDS.toNanos(seconds));
        }
        return lines.list.stream().map(Object::toString).toList();
    }

    @Test
    void a_lasting_warning_is_logged_every_ten_minutes_and_its_end_once() {
        assertThat(pass(9, 2)).isEmpty();
        assertThat(pass(1_000, 2, 3)).isEmpty();
        assertThat(pass(1_000, 2))
                .hasSize(2)
                .allMatch(line -> line.startsWith("[WARN] host 1: hosts [3] are unreachable"));
        assertThat(pass(1_000, 2, 3))
                .containsExactly("[INFO] host 1: all hosts are reachable and all groups are healthy again");
    }

    @Test
    void a_host_that_is_not_ready_logs_one_line_a_minute() {
        assertThat(pass(120))
                .hasSize(2)
                .allMatch(line -> line.startsWith("[WARN] host 1 is not ready: no leader is known"));
        assertThat(pass(120, 2, 3)).containsExactly("[INFO] host 1 is ready again");
    }
}
