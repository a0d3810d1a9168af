package dev.multipaxos.runtime.state.execution;

import dev.multipaxos.spi.ForwardingStorage;
import dev.multipaxos.spi.ForwardingTransport;
import dev.multipaxos.util.GuardedFuture;
import dev.multipaxos.util.Threads;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Inspects a thread's stack to determine whether the thread is running application code. A node that shuts down waits
 * only a limited time for such a thread.
 */
public final class ApplicationCode {

    /**
     * The JDK packages. When application code sleeps or computes, stack frames from these packages may lie above the
     * application's own frames.
     */
    private static final List<String> JDK = List.of("java.", "javax.", "jdk.", "sun.", "com.sun.");

    /** The classes in which both the library and an application may wait. */
    private static final List<String> WAITS = List.of(GuardedFuture.class.getName(), Threads.class.getName());

    private static final List<String> LIBRARY = List.of(
            "dev.multipaxos.core.",
            "dev.multipaxos.driver.",
            "dev.multipaxos.runtime.",
            "dev.multipaxos.sender.",
            "dev.multipaxos.wire.",
            "dev.multipaxos.storage.",
            "dev.multipaxos.transport.",
            ForwardingStorage.class.getName(),
            ForwardingTransport.class.getName(),
            "io.netty.");

    private ApplicationCode() {}

    /**
     * {@return the stack frame of the application code that a thread is running; null if the thread is running library
     * code or has ended}
     */
    public static @Nullable StackTraceElement where(Thread thread) {
        for (StackTraceElement frame : thread.getStackTrace()) {
            String type = frame.getClassName();
            if (WAITS.contains(type) || JDK.stream().anyMatch(type::startsWith)) {
                continue; // this frame counts as part of the code that called it
            }
            return LIBRARY.stream().anyMatch(type::startsWith) ? null : frame;
        }
        return null;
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
