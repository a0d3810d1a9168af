package dev.multipaxos.runtime.base.loop;

/**
 * Keeps an interrupt flag from crossing the boundary between the library and the application. Application code often
 * sets the flag after it has caught an {@link InterruptedException}. If the flag stays set, the next file that the
 * thread reads or writes is closed. Likewise, the next callback fails if it has to wait.
 */
public final class InterruptFlag {
    private InterruptFlag() {}

    /** Clears the current thread's flag, and returns whether it was set. */
    public static boolean clear() {
        return Thread.interrupted();
    }

    /** Clears the flag if the current thread belongs to the library. The flag of an application thread is preserved. */
    public static void clearOnNodeThread() {
        if (Thread.currentThread() instanceof NodeThread) {
            Thread.interrupted();
        }
    }

    /**
     * Sets the flag again if {@link #clear} found it set. Use this method on a thread that may belong to the
     * application.
     */
    public static void restore(boolean wasSet) {
        if (wasSet) {
            Thread.currentThread().interrupt();
        }
    }

    /** Runs application code with the flag cleared, and then restores the flag's previous value. */
    public static void isolate(Runnable callback) {
        boolean wasSet = clear();
        try {
            callback.run();
        } finally {
            clear();
            restore(wasSet);
        }
    }
}
