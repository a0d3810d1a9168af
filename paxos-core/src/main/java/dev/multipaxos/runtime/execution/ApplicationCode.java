package dev.multipaxos.runtime.execution;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** Tells from a thread's stack whether it is in the application's code: only that may keep a node from ending, and not for long. */
public final class ApplicationCode {

    /** What is between the application and a thread that sleeps or computes. */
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

    /** {@return where in the application's code a thread is; null if it is at work for the library, or has ended} */
    public static @Nullable StackTraceElement where(Thread thread) {
        for (StackTraceElement frame : thread.getStackTrace()) {
            String type = frame.getClassName();
            if (type.equals(CallFuture.class.getName()) || JDK.stream().anyMatch(type::startsWith)) {
                continue; // called by whoever is below
            }
            return LIBRARY.stream().anyMatch(type::startsWith) ? null : frame;
        }
        return null;
    }

    /** {@return whether a thread has called {@link System#exit}: it does not come back, and waits for the shutdown hooks} */
    public static boolean isExiting(Thread thread) {
        for (StackTraceElement frame : thread.getStackTrace()) {
            if (frame.getClassName().equals("java.lang.Shutdown")) {
                return true;
            }
        }
        return false;
    }

    /** {@return whether a thread is in a method of a class, or in what that has called} */
    public static boolean isIn(Thread thread, Class<?> type) {
        for (StackTraceElement frame : thread.getStackTrace()) {
            if (frame.getClassName().equals(type.getName())) {
                return true;
            }
        }
        return false;
    }
}
