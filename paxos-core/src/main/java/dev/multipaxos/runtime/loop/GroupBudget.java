package dev.multipaxos.runtime.loop;

/** One group's share of its host's request budget ({@link RequestBudget}). Thread-safe. */
public final class GroupBudget extends RequestBudget {

    private final RequestBudget whole;
    private final String group;
    private boolean closed; // guarded by this

    public GroupBudget(RequestBudget whole, String group, int countMax, long bytesMax) {
        super(countMax, bytesMax);
        this.whole = whole;
        this.group = group;
    }

    @Override
    public synchronized boolean enter(int calls, long size) {
        if (closed) {
            return true; // the call will fail because the group has stopped
        } else if (!super.enter(calls, size)) {
            return false;
        } else if (!whole.enter(calls, size)) {
            super.leave(calls, size);
            return false;
        }
        return true;
    }

    @Override
    public synchronized void leave(int calls, long size) {
        if (!closed) {
            super.leave(calls, size);
            whole.leave(calls, size);
        }
    }

    /** Gives back to the host's budget all capacity that the stopped group was still using. */
    public synchronized void close() {
        leave(count(), bytes());
        closed = true;
    }

    @Override
    public String toString() {
        return super.toString() + " for group \"" + group + "\", and " + whole + " for all groups";
    }
}
