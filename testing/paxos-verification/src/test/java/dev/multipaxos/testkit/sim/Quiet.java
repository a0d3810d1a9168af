package dev.multipaxos.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ConcurrentModificationException;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/** Waits for running nodes and clients to release all their resources. */
public final class Quiet {

    private static final long QUIET_NANOS = 60_000_000_000L;

    private Quiet() {}

    /**
     * Waits until the leak check finds no retained resources.
     *
     * @param who the name to use in the failure message
     * @param all the node or the client
     */
    public static void await(String who, Object all) {
        LeakCheck leakCheck = new LeakCheck();
        long until = System.nanoTime() + QUIET_NANOS;
        while (!leakCheck.areNone()) {
            assertThat(System.nanoTime())
                    .as("%s still holds resources: %s", who, leakCheck)
                    .isLessThan(until);
            LockSupport.parkNanos(7_000_000);
            try {
                leakCheck.scan(List.of(all));
            } catch (ConcurrentModificationException e) {
                // The node or client is busy, so check again later.
            }
        }
    }
}
