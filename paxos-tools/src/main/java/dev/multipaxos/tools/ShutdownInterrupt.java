package dev.multipaxos.tools;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Interrupts the creating thread on Ctrl-C or SIGTERM, and gives that thread a few seconds to clean up. */
final class ShutdownInterrupt {

    private static final long CLEANUP_SECONDS = 5;

    private final CompletableFuture<Boolean> ended = new CompletableFuture<>();

    ShutdownInterrupt() {
        Thread working = Thread.currentThread();
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            if (!ended.isDone()) {
                working.interrupt();
                ended.completeOnTimeout(false, CLEANUP_SECONDS, TimeUnit.SECONDS)
                        .join();
            }
        }));
    }

    /** Reports that the thread has nothing left to clean up. */
    void end() {
        ended.complete(true);
    }
}
