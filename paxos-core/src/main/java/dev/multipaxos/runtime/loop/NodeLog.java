package dev.multipaxos.runtime.loop;

import dev.multipaxos.wire.PeerText;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.Marker;
import org.slf4j.event.Level;
import org.slf4j.helpers.AbstractLogger;
import org.slf4j.helpers.LegacyAbstractLogger;
import org.slf4j.helpers.MessageFormatter;
import org.slf4j.spi.CallerBoundaryAware;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * The logger of a node's parts. Where a thread works for one of a host's groups, each line names the group, and the
 * host says at which level it is written: what is news of a single node is noise of ten thousand. A message is always
 * one line, because its arguments may come from peers and clients. Thread-safe.
 */
public final class NodeLog extends LegacyAbstractLogger {

    /** A group of a host. */
    public interface Speaker {

        /** {@return what its lines begin with} */
        String prefix();

        /** {@return the level of a line that a single node would write at this one} */
        Level level(Level wanted);
    }

    private static final long serialVersionUID = 1;
    private static final ThreadLocal<@Nullable Speaker> SPEAKER = new ThreadLocal<>();

    private final transient Logger log;

    private NodeLog(Logger log) {
        this.log = log;
        this.name = log.getName();
    }

    /** {@return the logger of a class} */
    public static Logger of(Class<?> type) {
        return new NodeLog(LoggerFactory.getLogger(type));
    }

    /** From now on the calling thread works for a group; null if for none. */
    public static void speakFor(@Nullable Speaker speaker) {
        SPEAKER.set(speaker);
    }

    @Override
    protected void handleNormalizedLoggingCall(
            Level level,
            @Nullable Marker marker,
            String pattern,
            Object @Nullable [] arguments,
            @Nullable Throwable cause) {
        Speaker speaker = SPEAKER.get();
        Level used = speaker == null ? level : speaker.level(level);
        if (!log.isEnabledForLevel(used)) {
            return;
        }
        LoggingEventBuilder line = log.atLevel(used).setCause(cause);
        if (line instanceof CallerBoundaryAware located) {
            located.setCallerBoundary(getFullyQualifiedCallerName());
        }
        // The name of a group may have braces, so it cannot be a part of the pattern.
        String prefix = speaker == null ? "" : speaker.prefix();
        String formatted = MessageFormatter.basicArrayFormat(pattern, arguments);
        String message = PeerText.oneLine(prefix + formatted);
        if (arguments != null && message.equals(formatted)) {
            line.log(pattern, arguments); // structured logs keep the arguments
        } else {
            line.log(message);
        }
    }

    @Override
    protected String getFullyQualifiedCallerName() {
        return AbstractLogger.class.getName();
    }

    @Override
    public boolean isTraceEnabled() {
        return log.isTraceEnabled();
    }

    @Override
    public boolean isDebugEnabled() {
        return log.isDebugEnabled();
    }

    @Override
    public boolean isInfoEnabled() {
        return log.isInfoEnabled();
    }

    @Override
    public boolean isWarnEnabled() {
        return log.isWarnEnabled();
    }

    @Override
    public boolean isErrorEnabled() {
        return log.isErrorEnabled();
    }
}
