package dev.multipaxos.runtime.loop;

import java.util.concurrent.atomic.AtomicIntegerFieldUpdater;
import java.util.concurrent.atomic.AtomicLongFieldUpdater;

/** Limits the number and total size of the pending requests at a node. Thread-safe. */
public sealed class RequestBudget permits GroupBudget {

    // Field updaters avoid separate atomic objects. That saves cache misses on a host, which has a budget for each of
    // its many groups.
    private static final AtomicIntegerFieldUpdater<RequestBudget> COUNT =
            AtomicIntegerFieldUpdater.newUpdater(RequestBudget.class, "count");
    private static final AtomicLongFieldUpdater<RequestBudget> BYTES =
            AtomicLongFieldUpdater.newUpdater(RequestBudget.class, "bytes");

    private final int countMax;
    private final long bytesMax;
    private volatile int count;
    private volatile long bytes;

    public RequestBudget(int countMax, long bytesMax) {
        this.countMax = countMax;
        this.bytesMax = bytesMax;
    }

    /** Acquires capacity for calls. Returns false, and acquires nothing, if there is not enough capacity. */
    public boolean enter(int calls, long size) {
        if (COUNT.addAndGet(this, calls) > countMax) {
            COUNT.addAndGet(this, -calls);
            return false;
        }
        if (BYTES.addAndGet(this, size) > bytesMax) {
            leave(calls, size);
            return false;
        }
        return true;
    }

    /** Releases acquired capacity. */
    public void leave(int calls, long size) {
        COUNT.addAndGet(this, -calls);
        BYTES.addAndGet(this, -size);
    }

    public int count() {
        return count;
    }

    public long bytes() {
        return bytes;
    }

    @Override
    public String toString() {
        return count + " of " + countMax + " calls and " + bytes + " of " + bytesMax + " bytes are pending";
    }
}
