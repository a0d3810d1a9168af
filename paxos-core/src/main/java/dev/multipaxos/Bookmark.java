package dev.multipaxos;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Provides read-your-writes and monotonic reads by recording the highest slot whose effects a user has observed. Pass
 * the same bookmark to all of a user's commands and reads. The user then always sees their own writes, and never sees a
 * state that is older than a state they have already seen. This holds for reads on any member:
 * <pre>{@code
 * Bookmark seen = new Bookmark();
 * node.propose(command, seen).join();
 * reader.read(Freshness.after(seen), Counter::value); // on any member
 * }</pre>
 *
 * <p>If the user's next request may reach another process, send {@link #slot} along with that request, for example in a
 * cookie. In the other process, recreate the bookmark with {@link #at}. A bookmark is only valid in the cluster that it
 * came from.
 *
 * <p>This class is thread-safe.
 */
public final class Bookmark {

    private final AtomicLong slot;

    /** Creates a bookmark that has observed no slot. */
    public Bookmark() {
        this(0);
    }

    private Bookmark(long slot) {
        this.slot = new AtomicLong(slot);
    }

    /**
     * Recreates a bookmark from another process.
     *
     * @param slot the value that {@link #slot} returned in that process
     * @return a new bookmark
     * @throws IllegalArgumentException if the slot is negative
     */
    public static Bookmark at(long slot) {
        if (slot < 0) {
            throw new IllegalArgumentException(
                    "slot " + slot + " must not be negative; use 0 if no slot has been observed");
        }
        return new Bookmark(slot);
    }

    /** {@return the highest slot whose effects were observed, or 0 if there is none} */
    public long slot() {
        return slot.get();
    }

    /**
     * Advances the bookmark to a slot. The library does this automatically when a request that uses the bookmark
     * receives its response.
     *
     * @param seen the observed slot, which is ignored unless it is greater than {@link #slot}. {@link Long#MAX_VALUE}
     *     means that the slot is unknown. This happens when the response comes from a member that runs an earlier
     *     version of the library. All later reads with this bookmark are then linearizable
     */
    public void raise(long seen) {
        slot.accumulateAndGet(seen, Math::max);
    }

    /** {@return a human-readable description of the slot} */
    @Override
    public String toString() {
        return slot() == Long.MAX_VALUE ? "an unknown slot" : "slot " + slot;
    }
}
