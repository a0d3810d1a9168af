package peerbench;

import java.util.concurrent.locks.LockSupport;

/**
 * Slows down or blocks a replica's state machine. The apply thread sleeps instead of computing, so a slow replica takes
 * no CPU from the others. Any thread may set the cost, and only the apply thread pays it.
 */
public final class ApplyCost {
    /** This cost blocks the state machine until another cost is set. */
    static final long BLOCKED = -1;

    private static final long SLEEP_NANOS_MIN = 2_000_000;

    private static volatile long costNanos;
    private static long owedNanos;

    private ApplyCost() {}

    static void set(long nanos) {
        costNanos = nanos;
    }

    /** Waits for the time that one command costs. A sleep that lasts too long shortens the next sleep. */
    public static void pay() {
        long nanos;
        while ((nanos = costNanos) == BLOCKED) {
            LockSupport.parkNanos(SLEEP_NANOS_MIN);
        }
        if (nanos == 0) {
            return;
        }
        owedNanos += nanos;
        if (owedNanos >= SLEEP_NANOS_MIN) {
            long began = System.nanoTime();
            LockSupport.parkNanos(owedNanos);
            owedNanos -= System.nanoTime() - began;
        }
    }
}
