package dev.multipaxos.util;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.event.Level;
import org.slf4j.spi.CallerBoundaryAware;
import org.slf4j.spi.LocationAwareLogger;
import org.slf4j.spi.LoggingEventBuilder;

/** Passes the lines of a {@link OneLineLog} to SLF4J 2 or 1.7. A backend sees that logger's caller as their source. */
final class LogOutput {
    private static final String BOUNDARY = OneLineLog.class.getName();
    private static final boolean IS_VERSION_2 = Arrays.stream(Logger.class.getMethods())
            .anyMatch(method -> method.getName().equals("atLevel"));

    private LogOutput() {}

    static boolean isEnabled(Logger log, Level level) {
        return switch (level) {
            case TRACE -> log.isTraceEnabled();
            case DEBUG -> log.isDebugEnabled();
            case INFO -> log.isInfoEnabled();
            case WARN -> log.isWarnEnabled();
            case ERROR -> log.isErrorEnabled();
        };
    }

    /**
     * Writes a line.
     *
     * @param message the complete line
     * @param arguments those that yield exactly the message if they are inserted into the pattern; otherwise null
     */
    static void write(
            Logger log,
            Level level,
            String message,
            String pattern,
            @Nullable Object @Nullable [] arguments,
            @Nullable Throwable cause) {
        if (IS_VERSION_2) {
            Version2.write(log, level, message, pattern, arguments, cause);
        } else if (log instanceof LocationAwareLogger located) {
            // Some backends of 1.7 ignore the arguments of this method, so it gets the complete line.
            located.log(null, BOUNDARY, level.toInt(), message, null, cause);
        } else {
            switch (level) {
                case TRACE -> log.trace(message, cause);
                case DEBUG -> log.debug(message, cause);
                case INFO -> log.info(message, cause);
                case WARN -> log.warn(message, cause);
                case ERROR -> log.error(message, cause);
            }
        }
    }

    /** This class is loaded only with SLF4J 2. */
    private static final class Version2 {
        static void write(
                Logger log,
                Level level,
                String message,
                String pattern,
                @Nullable Object @Nullable [] arguments,
                @Nullable Throwable cause) {
            LoggingEventBuilder line = log.atLevel(level).setCause(cause);
            if (line instanceof CallerBoundaryAware located) {
                located.setCallerBoundary(BOUNDARY);
            }
            if (arguments != null && arguments.length > 0) {
                line.log(pattern, arguments); // structured logs keep the arguments
            } else {
                line.log(message);
            }
        }
    }
}
