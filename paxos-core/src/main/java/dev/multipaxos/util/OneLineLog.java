package dev.multipaxos.util;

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
 * A logger that reduces each message, and the message of each attached exception, to a single line. They may contain
 * text from users, peers and clients, which could otherwise forge a log line. Thread-safe.
 */
public class OneLineLog extends LegacyAbstractLogger {
    private static final long serialVersionUID = 1;

    protected final transient Logger log;

    protected OneLineLog(String name) {
        this.log = LoggerFactory.getLogger(name);
        this.name = name;
    }

    /** {@return the logger of a class} */
    public static Logger of(Class<?> type) {
        return of(type.getName());
    }

    /** {@return the logger with this name} */
    public static Logger of(String name) {
        return new OneLineLog(name);
    }

    @Override
    protected void handleNormalizedLoggingCall(
            Level level,
            @Nullable Marker marker,
            String pattern,
            Object @Nullable [] arguments,
            @Nullable Throwable cause) {
        String formatted = MessageFormatter.basicArrayFormat(pattern, arguments);
        String message = PeerText.oneLine(String.valueOf(formatted));
        write(level, message, pattern, message.equals(formatted) ? arguments : null, cause);
    }

    /**
     * Passes a line to the logging framework.
     *
     * @param message the complete line
     * @param arguments those that yield exactly the message if they are inserted into the pattern; otherwise null
     */
    protected final void write(
            Level level, String message, String pattern, Object @Nullable [] arguments, @Nullable Throwable cause) {
        LoggingEventBuilder line = log.atLevel(level).setCause(cause == null ? null : OneLineException.of(cause));
        if (line instanceof CallerBoundaryAware located) {
            located.setCallerBoundary(getFullyQualifiedCallerName());
        }
        if (arguments != null) {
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
