package dev.multipaxos.runtime.loop;

/** What one group may take of the {@link Room} of its host. Thread-safe. */
public final class PartOfRoom extends Room {

    private final Room whole;
    private final String group;
    private boolean closed; // guarded by this

    public PartOfRoom(Room whole, String group, int countMax, long bytesMax) {
        super(countMax, bytesMax);
        this.whole = whole;
        this.group = group;
    }

    @Override
    public synchronized boolean enter(int calls, long size) {
        if (closed) {
            return true; // the call is told that the group has stopped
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

    /** The group has stopped: the others get back all that it has taken. */
    public synchronized void close() {
        leave(count(), bytes());
        closed = true;
    }

    @Override
    public String toString() {
        return super.toString() + " for group \"" + group + "\", and " + whole + " for all groups";
    }
}
