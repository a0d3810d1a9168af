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
 * The logger of a node's components. While a thread works for one of a host's groups, each line includes the group's
 * name. The host also chooses the log level, because a line that is useful for one node is noise when ten thousand
 * groups log it. A message is always reduced to a single line, because its arguments may come from peers and clients.
 * Thread-safe.
 */
public final class NodeLog extends LegacyAbstractLogger {

    /** The logging context of a hosted group. */
    public interface GroupLogContext {

        /** {@return the prefix of the group's log lines} */
        String prefix();

        /** {@return the level to use for a line that a standalone node would log at the given level} */
        Level level(Level wanted);

        /** {@return whether a warning or error is logged at its level} Otherwise it is logged at level DEBUG. */
        default boolean admits(Warning warning) {
            return true;
        }
    }

    /**
     * A line at level WARN or ERROR.
     *
     * @param pattern the message before its arguments were inserted
     * @param message the complete message, including the group's prefix
     */
    public record Warning(
            Logger log,
            Level level,
            String pattern,
            String message,
            @Nullable Throwable cause) {}

    private static final long serialVersionUID = 1;
    private static final ThreadLocal<@Nullable GroupLogContext> LOG_CONTEXT = new ThreadLocal<>();

    private final transient Logger log;

    private NodeLog(Logger log) {
        this.log = log;
        this.name = log.getName();
    }

    /** {@return the logger of a class} */
    public static Logger of(Class<?> type) {
        return of(type.getName());
    }

    /** {@return the logger with this name} */
    public static Logger of(String name) {
        return new NodeLog(LoggerFactory.getLogger(name));
    }

    /** Sets the group for which the calling thread logs from now on; null for none. */
    public static void setLogContext(@Nullable GroupLogContext logContext) {
        LOG_CONTEXT.set(logContext);
    }

    /** Runs an action in a context, or in the current context if the given one is null. */
    public static void inContext(@Nullable GroupLogContext logContext, Runnable action) {
        GroupLogContext before = LOG_CONTEXT.get();
        LOG_CONTEXT.set(logContext == null ? before : logContext);
        try {
            action.run();
        } finally {
            LOG_CONTEXT.set(before);
        }
    }

    @Override
    protected void handleNormalizedLoggingCall(
            Level level,
            @Nullable Marker marker,
            String pattern,
            Object @Nullable [] arguments,
            @Nullable Throwable cause) {
        GroupLogContext logContext = LOG_CONTEXT.get();
        Level used = logContext == null ? level : logContext.level(level);
        if (!log.isEnabledForLevel(used)) {
            return;
        }

        // A group's name may contain braces, so it cannot be part of the pattern.
        String prefix = logContext == null ? "" : logContext.prefix();
        String formatted = MessageFormatter.basicArrayFormat(pattern, arguments);
        String message = PeerText.oneLine(prefix + formatted);
        if (logContext != null
                && used.toInt() >= Level.WARN.toInt()
                && !logContext.admits(new Warning(log, used, pattern, message, cause))) {
            used = Level.DEBUG;
        }
        LoggingEventBuilder line = log.atLevel(used).setCause(cause);
        if (line instanceof CallerBoundaryAware located) {
            located.setCallerBoundary(getFullyQualifiedCallerName());
        }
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
