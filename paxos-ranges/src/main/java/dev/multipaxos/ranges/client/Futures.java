package dev.multipaxos.ranges.client;

import dev.multipaxos.PaxosException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What steps that never wait have in common. */
public final class Futures {

    private static final Logger LOG = LoggerFactory.getLogger(Futures.class);

    private Futures() {}

    public static CompletableFuture<Void> done() {
        return CompletableFuture.allOf();
    }

    /** {@return what a future has failed with, without its wrapper} */
    public static Throwable cause(Throwable failure) {
        Throwable cause = failure.getCause();
        return failure instanceof CompletionException && cause != null ? cause : failure;
    }

    /** {@return the results of all, once all have ended} */
    public static <T> CompletableFuture<List<T>> all(List<CompletableFuture<T>> futures) {
        return CompletableFuture.allOf(futures.toArray(CompletableFuture<?>[]::new))
                .thenApply(
                        ended -> futures.stream().map(CompletableFuture::join).toList());
    }

    /** Lets work go on that nobody waits for, and that somebody takes up again if a call of it fails. */
    public static void leave(CompletableFuture<?> work) {
        var unused = work.exceptionally(failure -> {
            Throwable cause = cause(failure);
            if (cause instanceof PaxosException) {
                LOG.debug("left for later: {}", cause.toString());
            } else {
                LOG.warn("work on ranges has failed, and is left for later", cause);
            }
            return null;
        });
    }
}
