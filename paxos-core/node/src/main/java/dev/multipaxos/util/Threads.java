package dev.multipaxos.util;

/** Waits for the library's own threads. */
public final class Threads {
    private Threads() {}

    /** Waits until a thread has ended. An interrupt does not end the wait, and is preserved. */
    public static void join(Thread thread) {
        boolean interrupted = false;
        while (thread.isAlive()) {
            try {
                thread.join();
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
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
}
