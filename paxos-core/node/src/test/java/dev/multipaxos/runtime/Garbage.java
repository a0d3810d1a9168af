package dev.multipaxos.runtime;

import java.lang.ref.WeakReference;
import java.util.concurrent.locks.LockSupport;

/** Waits until an object has been garbage collected. If the object is never collected, the test times out. */
public final class Garbage {

    private Garbage() {}

    public static void await(WeakReference<?> watched) {
        while (!watched.refersTo(null)) {
            System.gc();
            LockSupport.parkNanos(1_000_000);
            if (Thread.interrupted()) {
                throw new AssertionError("the object is still reachable");
            }
        }
    }
}
