package dev.multipaxos.transport.netty;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.netty.buffer.ByteBufAllocator;
import io.netty.util.ResourceLeakDetector;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.slf4j.LoggerFactory;

/**
 * Captures the log of each test, and fails the class if one of its tests has leaked a buffer. The methods that JUnit
 * calls are public, because Surefire opens only the packages of the selected tests.
 */
@SuppressWarnings({"exports", "missing-explicit-ctor"}) // Public only for tests in other packages.
public abstract class LeakChecked {

    private static final List<String> LEAKS = new CopyOnWriteArrayList<>();
    public static final List<ILoggingEvent> LOG = new CopyOnWriteArrayList<>();

    private static final AppenderBase<ILoggingEvent> APPENDER = new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
            event.prepareForDeferredProcessing();
            LOG.add(event);
            if (event.getFormattedMessage().contains("LEAK:")) {
                LEAKS.add(event.getFormattedMessage());
            }
        }
    };

    /** {@return whether a line that contains the text was logged at the level} */
    public static boolean logged(Level level, String text) {
        return loggedTimes(level, text) > 0;
    }

    public static long loggedTimes(Level level, String text) {
        return LOG.stream()
                .filter(e -> e.getLevel() == level && e.getFormattedMessage().contains(text))
                .count();
    }

    @BeforeEach
    public void readTheLog() {
        ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.PARANOID);
        LOG.clear();
        ((Logger) LoggerFactory.getLogger("dev.multipaxos")).setLevel(Level.INFO);
        APPENDER.setContext(root().getLoggerContext());
        APPENDER.start();
        root().addAppender(APPENDER); // This has no effect after the first test.
    }

    /** Runs once per class, because the collections take longer than most tests. A report names the allocation. */
    @AfterAll
    public static void no_buffer_has_leaked() {
        // Netty reports a leaked buffer at the first allocation after the buffer was garbage-collected.
        for (int i = 0; i < 3; i++) {
            System.gc();
            for (int j = 0; j < 10; j++) {
                ByteBufAllocator.DEFAULT.directBuffer(16).release();
                ByteBufAllocator.DEFAULT.heapBuffer(16).release();
            }
        }
        root().detachAppender(APPENDER);
        assertThat(LEAKS).isEmpty();
    }

    private static Logger root() {
        return (Logger) LoggerFactory.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME);
    }
}
