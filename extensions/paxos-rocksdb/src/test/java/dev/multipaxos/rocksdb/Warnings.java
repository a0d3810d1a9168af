package dev.multipaxos.rocksdb;

import static dev.multipaxos.rocksdb.GrownCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/** Collects the library's warnings until it is closed. Thread-safe. */
final class Warnings extends AppenderBase<ILoggingEvent> implements AutoCloseable {
    private final Logger logger = (Logger) LoggerFactory.getLogger("dev.multipaxos");
    private final @Nullable Level level = logger.getLevel();
    private final Queue<String> lines = new ConcurrentLinkedQueue<>();

    Warnings() {
        this(Level.WARN);
    }

    /** Collects the lines of this level and above. */
    Warnings(Level lowest) {
        start();
        logger.setLevel(lowest);
        logger.addAppender(this);
    }

    @Override
    protected void append(ILoggingEvent event) {
        lines.add(event.getFormattedMessage());
    }

    boolean has(String text) {
        return lines.stream().anyMatch(line -> line.contains(text));
    }

    /** Waits for a warning that contains all of these texts, and returns it. */
    String await(String... texts) {
        eventually(() -> assertThat(lines).anySatisfy(line -> assertThat(line).contains(texts)));
        return lines.stream()
                .filter(line -> Stream.of(texts).allMatch(line::contains))
                .findFirst()
                .orElseThrow();
    }

    @Override
    public void close() {
        logger.detachAppender(this);
        logger.setLevel(level);
    }
}
