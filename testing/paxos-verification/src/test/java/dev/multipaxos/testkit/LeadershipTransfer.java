package dev.multipaxos.testkit;

import dev.multipaxos.PaxosException;
import dev.multipaxos.fixtures.Cluster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicReference;

/**
 * One attempt to transfer the leadership. A leader gives up a transfer after one election timeout, and an election can
 * overtake it, so on a busy machine a correct cluster may need several attempts.
 */
interface LeadershipTransfer {

    /** {@return whether the call has returned the intended leader} */
    boolean attempt() throws IOException;

    /** Repeats a transfer while the cluster refuses it or elects another leader. Any other failure ends the test. */
    static void complete(LeadershipTransfer transfer) {
        AtomicReference<Throwable> refusal = new AtomicReference<>();
        try {
            Cluster.await(() -> {
                try {
                    return transfer.attempt();
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                } catch (CompletionException | PaxosException e) {
                    Throwable cause = e instanceof CompletionException ? e.getCause() : e;
                    if (!(cause instanceof PaxosException.Unavailable || cause instanceof PaxosException.NotExecuted)) {
                        throw e;
                    }
                    refusal.set(cause);
                    return false;
                }
            });
        } catch (AssertionError e) {
            throw new AssertionError("the leadership was not transferred; the last refusal was " + refusal.get(), e);
        }
    }
}
