package dev.multipaxos.util;

import dev.multipaxos.wire.PeerText;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;
import org.slf4j.helpers.MessageFormatter;

/**
 * A logger that reduces each message, and the message of each attached exception, to a single line. They may contain
 * text from users, peers and clients, which could otherwise forge a log line. Thread-safe.
 *
 * <p>The arguments are those of SLF4J: each fills one {@code {}} of the pattern, and an exception that comes last is
 * attached. This class is not a {@link Logger}, so that no caller can use a method that SLF4J 1.7 lacks.
 */
public class OneLineLog {
    private final Logger log;

    protected OneLineLog(String name) {
        this.log = LoggerFactory.getLogger(name);
    }

    /** {@return the logger of a class} */
    public static OneLineLog of(Class<?> type) {
        return of(type.getName());
    }

    /** {@return the logger with this name} */
    public static OneLineLog of(String name) {
        return new OneLineLog(name);
    }

    public final String name() {
        return log.getName();
    }

    public final void debug(String pattern, @Nullable Object... arguments) {
        log(Level.DEBUG, pattern, arguments);
    }

    public final void info(String pattern, @Nullable Object... arguments) {
        log(Level.INFO, pattern, arguments);
    }

    public final void warn(String pattern, @Nullable Object... arguments) {
        log(Level.WARN, pattern, arguments);
    }

    public final void error(String pattern, @Nullable Object... arguments) {
        log(Level.ERROR, pattern, arguments);
    }

    public final void log(Level level, String pattern, @Nullable Object... arguments) {
        int count = arguments.length;
        if (count > 0 && arguments[count - 1] instanceof Throwable cause) {
            log(level, cause, pattern, Arrays.copyOf(arguments, count - 1));
        } else {
            log(level, null, pattern, arguments);
        }
    }

    /** Logs a line, with an exception if there is one. */
    public final void log(Level wanted, @Nullable Throwable cause, String pattern, @Nullable Object... arguments) {
        Level level = level(wanted);
        if (!LogOutput.isEnabled(log, level)) {
            return;
        }
        String formatted = String.valueOf(
                MessageFormatter.arrayFormat(pattern, arguments, null).getMessage());
        String message = PeerText.oneLine(prefix() + formatted);
        LogOutput.write(
                log,
                admits(level, pattern, message, cause) ? level : Level.DEBUG,
                message,
                pattern,
                message.equals(formatted) ? arguments : null,
                cause == null ? null : OneLineException.of(cause));
    }

    /** {@return the level at which a line is logged} */
    protected Level level(Level wanted) {
        return wanted;
    }

    /** {@return the text before each line} It is not part of the pattern, so it may contain braces. */
    protected String prefix() {
        return "";
    }

    /** {@return whether a line keeps its level} Otherwise it is logged at level DEBUG. */
    protected boolean admits(Level level, String pattern, String message, @Nullable Throwable cause) {
        return true;
    }
}
