package dev.multipaxos.runtime.base.loop;

import java.util.concurrent.atomic.AtomicIntegerFieldUpdater;
import java.util.concurrent.atomic.AtomicLongFieldUpdater;
import org.jspecify.annotations.Nullable;

/**
 * Limits the number and total size of the pending requests at a node. The callers are the node itself and the remote
 * senders of commands, which each have an {@link Account}. So that no caller can lock out the others, the limits have
 * a margin of an eighth, which a caller may use as long as it holds less than what remains free. Thread-safe.
 */
public sealed class RequestBudget permits GroupBudget {

    // Field updaters avoid separate atomic objects. That saves cache misses on a host, which has a budget for each of
    // its many groups.
    private static final AtomicIntegerFieldUpdater<RequestBudget> COUNT =
            AtomicIntegerFieldUpdater.newUpdater(RequestBudget.class, "pendingCalls");
    private static final AtomicLongFieldUpdater<RequestBudget> BYTES =
            AtomicLongFieldUpdater.newUpdater(RequestBudget.class, "bytes");

    private static final AtomicLongFieldUpdater<RequestBudget> REFUSALS =
            AtomicLongFieldUpdater.newUpdater(RequestBudget.class, "refusals");

    private static final AtomicLongFieldUpdater<RequestBudget> REJECTED =
            AtomicLongFieldUpdater.newUpdater(RequestBudget.class, "rejected");

    /** The capacity beyond the limits that only {@link #enterReserved} and priority calls may use. */
    private static final int RESERVED_CALLS = 64;

    private static final int RESERVED_BYTES = 64 << 10;

    private static final int MARGIN_DIVISOR = 8;

    /** The part of the budget that one remote sender holds. Owned by the event loop. */
    public final class Account {
        private int heldCalls;
        private long heldBytes;

        /** Acquires capacity for commands, or returns false. A refusal is not counted, because a sender may retry. */
        public boolean enter(int calls, long size, boolean usesReserve) {
            boolean hasEntered = acquire(calls, size, usesReserve, this);
            if (hasEntered) {
                hold(calls, size);
            }
            return hasEntered;
        }

        public void leave(int calls, long size) {
            RequestBudget.this.leave(calls, size);
            hold(-calls, -size);
        }

        private void hold(int calls, long size) {
            heldCalls += calls;
            heldBytes += size;
            addRemote(calls, size);
        }

        public long bytes() {
            return heldBytes;
        }
    }

    private final int countMax;
    private final long bytesMax;
    private volatile int pendingCalls;
    private volatile long bytes;
    // The part that the accounts hold.
    private volatile int remoteCalls;
    private volatile long remoteBytes;
    private volatile long refusals;
    private volatile long rejected;

    public RequestBudget(int countMax, long bytesMax) {
        this.countMax = countMax;
        this.bytesMax = bytesMax;
    }

    /** {@return a budget that holds one call, for a call that is limited elsewhere or must not be refused} */
    public static RequestBudget ofOneCall() {
        RequestBudget own = new RequestBudget(1, 0);
        own.enter(1, 0);
        return own;
    }

    /** Acquires capacity for calls. Returns false, and acquires nothing, if there is not enough capacity. */
    public final boolean enter(int calls, long size) {
        boolean hasEntered = acquire(calls, size, false, null);
        if (!hasEntered) {
            REFUSALS.addAndGet(this, calls);
            countShed(calls);
        }
        return hasEntered;
    }

    public final Account newAccount() {
        return new Account();
    }

    /**
     * Like {@link #enter}, for one request that must not fail merely because the application's calls fill the budget:
     * a renewal of a session, a membership change or an operator's request.
     */
    public final boolean enterReserved(long size) {
        return acquire(1, size, true, null);
    }

    /** Like {@link #enter}, and like {@link #enterReserved} for priority calls. */
    public final boolean enter(int calls, long size, boolean isPriority) {
        return isPriority ? acquire(calls, size, true, null) : enter(calls, size);
    }

    /** Counts calls that were refused because of overload. */
    public void countShed(int calls) {
        REJECTED.addAndGet(this, calls);
    }

    /** {@return how many calls were refused so far because of overload, for any reason} */
    public final long rejected() {
        return rejected;
    }

    /** {@return how many calls {@link #enter} has refused so far} */
    public final long refusals() {
        return refusals;
    }

    /** Acquires capacity for a remote sender, or for this node if {@code sender} is null. */
    boolean acquire(int calls, long size, boolean usesReserve, @Nullable Account sender) {
        long total = COUNT.addAndGet(this, calls);
        long own = sender == null ? total - remoteCalls : sender.heldCalls + calls;
        if (!fits(total, countMax, own, remoteCalls, usesReserve ? RESERVED_CALLS : 0)) {
            COUNT.addAndGet(this, -calls);
            return false;
        }
        total = BYTES.addAndGet(this, size);
        own = sender == null ? total - remoteBytes : sender.heldBytes + size;
        if (!fits(total, bytesMax, own, remoteBytes, usesReserve ? RESERVED_BYTES : 0)) {
            COUNT.addAndGet(this, -calls);
            BYTES.addAndGet(this, -size);
            return false;
        }
        return true;
    }

    private static boolean fits(long total, long max, long own, long remote, int reserve) {
        long margin = max / MARGIN_DIVISOR;
        // The reserve begins above the margin, which is in use only as far as remote senders hold anything.
        return total - max <= Math.max(margin - own, reserve == 0 ? 0 : Math.min(margin, remote) + reserve);
    }

    synchronized void addRemote(int calls, long size) {
        remoteCalls += calls;
        remoteBytes += size;
    }

    /** Releases everything, including the capacity that accounts hold. */
    final void leaveAll() {
        addRemote(-remoteCalls, -remoteBytes);
        leave(pendingCalls, bytes);
    }

    /** Releases acquired capacity. */
    public void leave(int calls, long size) {
        COUNT.addAndGet(this, -calls);
        BYTES.addAndGet(this, -size);
    }

    public int count() {
        return pendingCalls;
    }

    public long bytes() {
        return bytes;
    }

    @Override
    public String toString() {
        return pendingCalls + " of " + countMax + " calls and " + bytes + " of " + bytesMax + " bytes are pending";
    }
}
