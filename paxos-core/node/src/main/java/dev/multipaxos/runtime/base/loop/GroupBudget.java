package dev.multipaxos.runtime.base.loop;

import org.jspecify.annotations.Nullable;

/** One group's share of its host's request budget ({@link RequestBudget}). Thread-safe. */
public final class GroupBudget extends RequestBudget {

    private final RequestBudget hostBudget;
    private final String group;
    private boolean closed; // guarded by this

    public GroupBudget(RequestBudget whole, String group, int countMax, long bytesMax) {
        super(countMax, bytesMax);
        this.hostBudget = whole;
        this.group = group;
    }

    @Override
    synchronized boolean acquire(int calls, long size, boolean usesReserve, @Nullable Account sender) {
        if (closed) {
            return true; // the call will fail because the group has stopped
        } else if (!super.acquire(calls, size, usesReserve, sender)) {
            return false;
        } else if (!hostBudget.acquire(calls, size, usesReserve, sender)) {
            super.leave(calls, size);
            return false;
        }
        return true;
    }

    @Override
    public synchronized void leave(int calls, long size) {
        if (!closed) {
            super.leave(calls, size);
            hostBudget.leave(calls, size);
        }
    }

    @Override
    synchronized void addRemote(int calls, long size) {
        if (!closed) {
            super.addRemote(calls, size);
            hostBudget.addRemote(calls, size);
        }
    }

    @Override
    public void countShed(int calls) {
        super.countShed(calls);
        hostBudget.countShed(calls);
    }

    /** Gives back to the host's budget all capacity that the stopped group was still using. */
    public synchronized void close() {
        leaveAll();
        closed = true;
    }

    @Override
    public String toString() {
        return super.toString() + " for group \"" + group + "\", and " + hostBudget + " for all groups";
    }
}
