package dev.multipaxos.transport.netty.server;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.multipaxos.util.OneLineLog;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

class RateLimitedWarningsTest {

    private final Logger backend = (Logger) LoggerFactory.getLogger(RateLimitedWarningsTest.class);
    private final ListAppender<ILoggingEvent> events = new ListAppender<>();
    private final RateLimitedWarnings rateLimitedWarnings =
            new RateLimitedWarnings(OneLineLog.of(RateLimitedWarningsTest.class));
    private List<Runnable> later = new ArrayList<>();

    @BeforeEach
    void listen() {
        events.start();
        backend.setLevel(Level.INFO);
        backend.addAppender(events);
    }

    @AfterEach
    void leave() {
        backend.detachAppender(events);
    }

    private List<String> lines() {
        return events.list.stream().map(ILoggingEvent::getFormattedMessage).toList();
    }

    private void inAMinute(Runnable task) {
        later.add(task);
    }

    private void aMinutePasses() {
        List<Runnable> due = later;
        later = new ArrayList<>();
        due.forEach(Runnable::run);
    }

    private void probe(int port) {
        String remote = "10.0.0.9:" + port;
        rateLimitedWarnings.unknownPeer(remote, remote + " announced a frame of " + port + " bytes", this::inAMinute);
    }

    @Test
    void repeated_warnings_are_summarized_once_a_minute_with_their_count() {
        for (int port = 1; port <= 1_000; port++) {
            probe(port);
        }
        assertThat(lines()).containsExactly("10.0.0.9:1 announced a frame of 1 bytes");

        aMinutePasses();
        assertThat(lines())
                .hasSize(2)
                .last()
                .isEqualTo(
                        "suppressed 999 similar warnings in the last minute; the latest: 10.0.0.9:1000 announced a frame of 1000 bytes");

        probe(2_000);
        assertThat(lines()).hasSize(2);
        aMinutePasses();
        assertThat(lines())
                .hasSize(3)
                .last()
                .asString()
                .contains("suppressed 1 similar warnings in the last minute; the latest");

        aMinutePasses();
        assertThat(lines()).as("after a quiet minute").hasSize(3);
        assertThat(later).as("scheduled tasks").isEmpty();
        probe(3_000);
        assertThat(lines()).hasSize(4).last().isEqualTo("10.0.0.9:3000 announced a frame of 3000 bytes");
    }

    @Test
    void a_refusal_is_logged_once_per_host_and_reason_regardless_of_the_port() {
        for (int port = 50_001; port < 50_100; port++) {
            for (String host : List.of("10.0.0.2:", "10.0.0.3:")) {
                String remote = host + port;
                rateLimitedWarnings.refusal(
                        remote, "was refused", "node 1 refuses " + remote + ": founded", this::inAMinute);
                rateLimitedWarnings.refusal(
                        remote, "was refused", "node 1 refuses " + remote + ": removed", this::inAMinute);
            }
        }
        assertThat(lines())
                .containsExactly(
                        "10.0.0.2:50001 was refused: node 1 refuses 10.0.0.2:50001: founded",
                        "10.0.0.2:50001 was refused: node 1 refuses 10.0.0.2:50001: removed",
                        "10.0.0.3:50001 was refused: node 1 refuses 10.0.0.3:50001: founded",
                        "10.0.0.3:50001 was refused: node 1 refuses 10.0.0.3:50001: removed");
    }

    @Test
    void refusals_with_ever_changing_reasons_cannot_flood_the_log() {
        for (int i = 0; i < 10_000; i++) {
            rateLimitedWarnings.refusal("10.0.0.9:7", "closed its connection", "reason " + i, this::inAMinute);
        }
        assertThat(lines()).hasSize(21);
        aMinutePasses();
        assertThat(lines())
                .hasSize(22)
                .last()
                .asString()
                .contains("suppressed 9979 similar warnings in the last minute; the latest");
        aMinutePasses();
        assertThat(later).isEmpty();
    }
}
