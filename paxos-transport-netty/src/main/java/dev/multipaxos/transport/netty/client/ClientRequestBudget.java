package dev.multipaxos.transport.netty.client;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/** Limits the number and total size of a client's pending calls. Thread-safe. */
public final class ClientRequestBudget {

    private final int callsMax;
    private final long bytesMax;
    private final AtomicInteger calls = new AtomicInteger();
    private final AtomicLong bytes = new AtomicLong();
    private final AtomicLong refusals = new AtomicLong();

    public ClientRequestBudget(int callsMax, long bytesMax) {
        this.callsMax = callsMax;
        this.bytesMax = bytesMax;
    }

    /**
     * {@return whether capacity was reserved for the call} The caller must release reserved capacity with {@link
     * #leave}.
     */
    public boolean enter(int callBytes) {
        if (calls.incrementAndGet() > callsMax) {
            calls.decrementAndGet();
            refusals.incrementAndGet();
            return false;
        }
        if (bytes.addAndGet(callBytes) > bytesMax) {
            leave(callBytes);
            refusals.incrementAndGet();
            return false;
        }
        return true;
    }

    void leave(int callBytes) {
        calls.decrementAndGet();
        bytes.addAndGet(-callBytes);
    }

    /** {@return how many calls have found no capacity} */
    long refusals() {
        return refusals.get();
    }

    /** {@return the limits and their current usage} */
    @Override
    public String toString() {
        return calls.get() + " of " + callsMax + " calls and " + bytes.get() + " of " + bytesMax + " bytes are pending";
    }
}
