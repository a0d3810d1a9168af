package dev.multipaxos.runtime.base.loop;

import dev.multipaxos.util.OneLineLog;
import org.jspecify.annotations.Nullable;
import org.slf4j.event.Level;

/**
 * The logger of a node's components. While a thread works for one of a host's groups, each line includes the group's
 * name. The host also chooses the log level, because a line that is useful for one node is noise when ten thousand
 * groups log it. Thread-safe.
 */
public final class NodeLog extends OneLineLog {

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
     * @param logger the name of the logger
     * @param pattern the message before its arguments were inserted
     * @param message the complete message, including the group's prefix
     */
    public record Warning(
            String logger,
            Level level,
            String pattern,
            String message,
            @Nullable Throwable cause) {}

    private static final ThreadLocal<@Nullable GroupLogContext> LOG_CONTEXT = new ThreadLocal<>();

    private NodeLog(String name) {
        super(name);
    }

    /** {@return the logger of a class} */
    public static OneLineLog of(Class<?> type) {
        return of(type.getName());
    }

    /** {@return the logger with this name} */
    public static OneLineLog of(String name) {
        return new NodeLog(name);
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
    protected Level level(Level wanted) {
        GroupLogContext logContext = LOG_CONTEXT.get();
        return logContext == null ? wanted : logContext.level(wanted);
    }

    @Override
    protected String prefix() {
        GroupLogContext logContext = LOG_CONTEXT.get();
        return logContext == null ? "" : logContext.prefix();
    }

    @Override
    protected boolean admits(Level level, String pattern, String message, @Nullable Throwable cause) {
        GroupLogContext logContext = LOG_CONTEXT.get();
        return logContext == null
                || level.toInt() < Level.WARN.toInt()
                || logContext.admits(new Warning(name(), level, pattern, message, cause));
    }
}
