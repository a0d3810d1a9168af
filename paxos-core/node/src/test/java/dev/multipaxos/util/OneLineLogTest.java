package dev.multipaxos.util;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.read.ListAppender;
import java.io.IOException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

class OneLineLogTest {
    private final OneLineLog log = OneLineLog.of(OneLineLogTest.class);
    private final ch.qos.logback.classic.Logger backend =
            (ch.qos.logback.classic.Logger) LoggerFactory.getLogger(OneLineLogTest.class);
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
        backend.setLevel(Level.INFO);
        backend.setAdditive(false);
        backend.addAppender(lines);
    }

    @AfterEach
    void leave() {
        backend.detachAppender(lines);
    }

    @Test
    @Tag("oldest-libraries")
    void a_line_has_its_level_text_exception_and_caller() {
        log.debug("hidden");
        log.info("{} of {}", 1, "{}");
        log.warn("no arguments {}");
        log.error("lost {}", 3, new IOException("why"));

        assertThat(lines.list)
                .map(Object::toString)
                .containsExactly("[INFO] 1 of {}", "[WARN] no arguments {}", "[ERROR] lost 3");
        assertThat(lines.list.get(2).getThrowableProxy().getMessage()).isEqualTo("why");
        assertThat(lines.list)
                .allMatch(line ->
                        line.getCallerData()[0].getClassName().equals(getClass().getName()));
    }

    @Test
    @Tag("oldest-libraries")
    void a_message_stays_on_one_line_however_it_is_logged() {
        log.warn("lost {}", "a\nb");
        log.warn("lost a\rb");
        log.log(org.slf4j.event.Level.WARN, "lost {}", "a\u2028b");

        assertThat(lines.list).map(Object::toString).hasSize(3).containsOnly("[WARN] lost a?b");
    }

    @Test
    void a_harmless_line_keeps_its_arguments_and_its_exception() {
        log.warn("lost {}", 3, new IOException("why"));

        assertThat(lines.list.get(0).getArgumentArray()).containsExactly(3);
        assertThat(lines.list.get(0).getThrowableProxy().getClassName()).isEqualTo("java.io.IOException");
    }

    @Test
    void the_messages_of_causes_and_suppressed_exceptions_stay_on_one_line_even_in_a_cycle() {
        IOException cause = new IOException("a\nforged");
        IllegalStateException thrown = new IllegalStateException("harmless", cause);
        cause.initCause(thrown);
        thrown.addSuppressed(new IOException("b\nforged"));

        log.warn("failed", thrown);

        assertThat(ThrowableProxyUtil.asString(lines.list.get(0).getThrowableProxy()))
                .contains("IllegalStateException: harmless", "IOException: a?forged", "IOException: b?forged")
                .contains(thrown.getStackTrace()[0].toString())
                .doesNotContain("\nforged");
    }
}
