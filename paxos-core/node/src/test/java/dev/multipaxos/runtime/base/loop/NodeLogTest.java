package dev.multipaxos.runtime.base.loop;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.multipaxos.util.OneLineLog;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

class NodeLogTest {

    private record Quiet(String prefix) implements NodeLog.GroupLogContext {
        @Override
        public Level level(Level wanted) {
            return wanted == Level.WARN ? Level.INFO : Level.DEBUG;
        }
    }

    private final OneLineLog log = NodeLog.of(NodeLogTest.class);
    private final ch.qos.logback.classic.Logger backend =
            (ch.qos.logback.classic.Logger) LoggerFactory.getLogger(NodeLogTest.class);
    private final ListAppender<ILoggingEvent> lines = new ListAppender<>() {
        @Override
        protected void append(ILoggingEvent line) {
            line.getCallerData(); // Logback reads the caller from the stack on first access.
            super.append(line);
        }
    };

    @BeforeEach
    void listen() {
        lines.start();
        backend.setLevel(ch.qos.logback.classic.Level.INFO);
        backend.setAdditive(false);
        backend.addAppender(lines);
    }

    @AfterEach
    void leave() {
        NodeLog.setLogContext(null);
        backend.detachAppender(lines);
    }

    @Test
    void a_log_line_of_a_standalone_node_keeps_its_pattern_arguments_cause_and_caller() {
        log.warn("node {} stops", 3, new IllegalStateException("why"));

        assertThat(lines.list).singleElement().satisfies(line -> {
            assertThat(line.getMessage()).isEqualTo("node {} stops");
            assertThat(line.getArgumentArray()).containsExactly(3);
            assertThat(line.getThrowableProxy().getMessage()).isEqualTo("why");
            assertThat(line.getCallerData()[0].getClassName()).isEqualTo(NodeLogTest.class.getName());
        });
    }

    @Test
    void an_argument_with_line_breaks_and_escape_codes_stays_on_one_line() {
        log.warn("node {} refuses: {}", 3, "no\r\nERROR \u001b[31m{}");

        assertThat(lines.list).map(Object::toString).containsExactly("[WARN] node 3 refuses: no??ERROR ?[31m{}");
    }

    @Test
    void a_log_line_of_a_group_has_the_group_prefix_and_the_level_that_the_host_sets() {
        NodeLog.setLogContext(new Quiet("group {}: "));
        log.info("node {} leads", 3);
        log.warn("node {} lags", 3);

        assertThat(lines.list).map(Object::toString).containsExactly("[INFO] group {}: node 3 lags");
    }

    @Test
    void the_group_prefix_applies_only_to_the_current_thread_and_only_until_it_is_cleared() {
        NodeLog.setLogContext(new Quiet("group a: "));
        CompletableFuture.runAsync(() -> log.warn("elsewhere"), work -> new Thread(work).start())
                .join();
        NodeLog.setLogContext(null);
        log.warn("later");

        assertThat(lines.list).map(Object::toString).containsExactly("[WARN] elsewhere", "[WARN] later");
    }
}
