package dev.multipaxos.runtime.host.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.multipaxos.runtime.base.loop.NodeLog;
import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.util.OneLineLog;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

class GroupWarningsTest implements TimeSource {

    private final OneLineLog log = NodeLog.of(GroupWarningsTest.class);
    private final ch.qos.logback.classic.Logger backend =
            (ch.qos.logback.classic.Logger) LoggerFactory.getLogger(GroupWarningsTest.class);
    private final ListAppender<ILoggingEvent> lines = new ListAppender<>();
    private final GroupWarnings warnings = new GroupWarnings(1, this);
    private long seconds;

    @Override
    public long nanoTime() {
        return TimeUnit.SECONDS.toNanos(seconds);
    }

    @Override
    public long currentTimeMillis() {
        return 0;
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
    }

    private void as(String group, Runnable logs) {
        NodeLog.inContext(warnings.context(group), logs);
    }

    private List<String> pass(int more) {
        for (int i = 0; i < more; i++) {
            seconds++;
            warnings.logIfDue();
        }
        return lines.list.stream().map(Object::toString).toList();
    }

    @Test
    void the_same_error_in_a_thousand_groups_is_logged_at_once_and_then_summarized() {
        for (int i = 0; i < 1_000; i++) {
            String text = "node 1 differs after slot " + i + ", hash " + Long.toHexString(i * 0x9e3779b97f4a7c15L);
            as("{}" + i, () -> log.error(text));
        }
        assertThat(pass(0)).containsExactly("[ERROR] node 1 differs after slot 0, hash 0");

        assertThat(pass(600))
                .hasSize(2)
                .last()
                .asString()
                .startsWith(
                        "[ERROR] host 1: a message was repeated 999 times by 999 groups (\"{}1\", \"{}2\", \"{}3\" and 996 more)")
                .contains("after slot 999");
        as("a", () -> log.error("node 1 differs after slot 5, hash 1f"));
        assertThat(pass(0)).as("a problem that returns is logged at once").hasSize(3);
    }

    @Test
    void a_flood_of_one_warning_hides_neither_another_warning_nor_another_exception() {
        for (int i = 0; i < 100; i++) {
            as("g" + i, () -> log.error("stopped", new IllegalStateException("one bug")));
        }
        as("a", () -> log.error("stopped", new IllegalStateException("another bug")));
        as("b", () -> log.warn("the disk is full"));

        assertThat(pass(0)).containsExactly("[ERROR] stopped", "[ERROR] stopped", "[WARN] the disk is full");
    }

    @Test
    void a_lasting_problem_is_summarized_once_a_minute_and_again_on_close() {
        for (int i = 0; i < 200; i++) {
            as("a", () -> log.warn("no snapshot"));
            pass(1);
        }
        assertThat(pass(0)).hasSize(5);
        warnings.close();

        assertThat(pass(0)).hasSize(6).last().asString().contains("repeated 10 times by 1 group (\"a\")");
    }

    @Test
    void the_number_of_lines_is_bounded_even_if_all_warnings_differ() {
        for (int i = 1; i <= 200; i++) {
            String text = "x".repeat(i);
            as("g" + i, () -> log.warn(text));
        }

        assertThat(pass(5))
                .hasSize(52)
                .last()
                .asString()
                .contains("149 warnings of various kinds were reported by 149 groups");
    }
}
