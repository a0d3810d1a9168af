package dev.multipaxos.runtime.execution;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Determines from a thread's stack whether it is running application code. Only such code is allowed to delay the
 * shutdown of a node, and only briefly.
 */
public final class ApplicationCode {

    /** The packages whose frames may lie above the application's when a thread sleeps or computes. */
    private static final List<String> JDK = List.of("java.", "javax.", "jdk.", "sun.", "com.sun.");

    private static final List<String> LIBRARY = List.of(
            "dev.multipaxos.core.",
            "dev.multipaxos.runtime.",
            "dev.multipaxos.session.",
            "dev.multipaxos.wire.",
            "dev.multipaxos.storage.",
            "dev.multipaxos.transport.",
            "io.netty.");

    private ApplicationCode() {}

    /** {@return the application frame that a thread is in; null if it is running library code or has ended} */
    public static @Nullable StackTraceElement where(Thread thread) {
        for (StackTraceElement frame : thread.getStackTrace()) {
            String type = frame.getClassName();
            if (type.equals(CallFuture.class.getName()) || JDK.stream().anyMatch(type::startsWith)) {
                continue; // attributed to the calling frame
            }
            return LIBRARY.stream().anyMatch(type::startsWith) ? null : frame;
        }
        return null;
    }

    /** {@return whether a thread is in {@link System#exit}, which waits for the shutdown hooks and never returns} */
    public static boolean isExiting(Thread thread) {
        for (StackTraceElement frame : thread.getStackTrace()) {
            if (frame.getClassName().equals("java.lang.Shutdown")) {
                return true;
            }
        }
        return false;
    }

    /** {@return whether a thread's stack contains a method of the given class} */
    public static boolean isIn(Thread thread, Class<?> type) {
        for (StackTraceElement frame : thread.getStackTrace()) {
            if (frame.getClassName().equals(type.getName())) {
                return true;
            }
        }
        return false;
    }
}
