package dev.multipaxos.operator.backup;

import dev.multipaxos.operator.FollowListener;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Tells a {@link FollowListener} that a continuous backup is reading its own files, which takes as long as a restore.
 * These are events and not statuses, because the lag is not known until the files have been checked.
 */
final class DirectoryCheckReporter {
    private static final Duration INTERVAL = Duration.ofSeconds(5);

    /** Reads files of the directory. */
    interface Check<T> {
        T run() throws IOException;
    }

    private DirectoryCheckReporter() {}

    /** Runs a check of a file or a directory, with a reminder every five seconds. */
    static <T> T run(Path place, FollowListener listener, Check<T> check) throws IOException {
        return run(place, listener, INTERVAL, check);
    }

    /** Runs a check on this thread. It is reported at its start, and from another thread after each interval. */
    static <T> T run(Path place, FollowListener listener, Duration interval, Check<T> check) throws IOException {
        String event = "checking " + place;
        listener.event(event + "; the log is copied afterwards");
        long startNanos = System.nanoTime();
        CountDownLatch done = new CountDownLatch(1);
        Thread reminder = new Thread(
                () -> {
                    try {
                        while (!done.await(interval.toNanos(), TimeUnit.NANOSECONDS)) {
                            listener.event("still " + event + " after "
                                    + TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - startNanos) + " s");
                        }
                    } catch (InterruptedException e) {
                        Thread.currentThread().interrupt();
                    }
                },
                "paxos-backup-check");
        reminder.setDaemon(true);
        reminder.start();
        try {
            return check.run();
        } finally {
            done.countDown();
            try {
                reminder.join();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt(); // An interrupt is the normal way to stop a continuous backup.
            }
        }
    }
}
