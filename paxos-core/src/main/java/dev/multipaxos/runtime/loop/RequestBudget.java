package dev.multipaxos.runtime.loop;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/** Limits the number and total size of the pending requests at a node. Thread-safe. */
public sealed class RequestBudget permits GroupBudget {

    private final int countMax;
    private final long bytesMax;
    private final AtomicInteger count = new AtomicInteger();
    private final AtomicLong bytes = new AtomicLong();

    public RequestBudget(int countMax, long bytesMax) {
        this.countMax = countMax;
        this.bytesMax = bytesMax;
    }

    /** Acquires capacity for calls. Returns false, and acquires nothing, if there is not enough capacity. */
    public boolean enter(int calls, long size) {
        if (count.addAndGet(calls) > countMax) {
            count.addAndGet(-calls);
            return false;
        }
        if (bytes.addAndGet(size) > bytesMax) {
            leave(calls, size);
            return false;
        }
        return true;
    }

    /** Releases acquired capacity. */
    public void leave(int calls, long size) {
        count.addAndGet(-calls);
        bytes.addAndGet(-size);
    }

    public int count() {
        return count.get();
    }

    public long bytes() {
        return bytes.get();
    }

    @Override
    public String toString() {
        return count + " of " + countMax + " calls and " + bytes + " of " + bytesMax + " bytes are pending";
    }
}
