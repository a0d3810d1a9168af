package dev.multipaxos;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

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
 * <p>If the user's next request may reach another process, send {@link #token} along with that request, for example in
 * a cookie. In the other process, recreate the bookmark with {@link #parse}.
 *
 * <p>Each group of a {@link PaxosHost} numbers its slots separately, so a bookmark also records its group. The recorded
 * slot is meaningless in any other group, even in a later group of the same name. Using the bookmark with another group
 * therefore marks the slot as unknown. Reads with the bookmark are then linearizable: they are still correct, but need
 * a majority of the replicas. To avoid that cost, keep one bookmark for each user and group.
 *
 * <p>A member that has not executed the bookmark's slot waits for it, and asks the leader where the log ends if the
 * slot does not arrive at once. A bookmark that is ahead of the log, such as one from another cluster, therefore makes
 * a read linearizable and never blocks it. A bookmark stays usable after a restore or a recovery.
 *
 * <p>This class is thread-safe.
 */
public final class Bookmark {

    private final AtomicLong slot;
    private final AtomicInteger group;

    /**
     * The original bookmark, if {@link #inGroup} created this bookmark as a view of it; otherwise null. Advancing the
     * view also advances the original.
     */
    private final @Nullable Bookmark viewed;

    /** Creates a bookmark that has observed no slot. */
    public Bookmark() {
        this(0, 0, null);
    }

    private Bookmark(int group, long slot, @Nullable Bookmark viewed) {
        this.group = new AtomicInteger(group);
        this.viewed = viewed;
        this.slot = new AtomicLong(slot);
    }

    /**
     * Recreates a bookmark from its slot alone. Such a bookmark does not know its group, so its first read from a group
     * of a {@link PaxosHost} needs a majority of the replicas. {@link #parse} has no such cost.
     *
     * @param slot the value that {@link #slot} returned in the process that had the bookmark
     * @throws IllegalArgumentException if the slot is negative
     */
    public static Bookmark at(long slot) {
        if (slot < 0) {
            throw new IllegalArgumentException(
                    "slot " + slot + " must not be negative; use 0 if no slot has been observed");
        }
        return new Bookmark(0, slot, null);
    }

    /**
     * Recreates a bookmark from the text that {@link #token} returned in another process.
     *
     * @param token the value that {@link #token} returned in the other process
     * @throws IllegalArgumentException if the text is not a token
     */
    public static Bookmark parse(String token) {
        String problem = "the text is not a bookmark token; pass the value of Bookmark.token(), such as 7.1042";
        if (!token.matches("[0-9]+\\.[0-9]+")) {
            throw new IllegalArgumentException(problem);
        }
        int dot = token.indexOf('.');
        try {
            return new Bookmark(
                    Integer.parseInt(token.substring(0, dot)), Long.parseLong(token.substring(dot + 1)), null);
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException(problem, e);
        }
    }

    /** {@return the group and the slot as text for {@link #parse}} The text can be used in a cookie or a URL. */
    public String token() {
        // Read the slot before the group, because an update sets the group before the slot.
        long seen = slot();
        return group() + "." + seen;
    }

    /** {@return the id of the first group of a {@link PaxosHost} that advanced this bookmark, or 0 if there is none} */
    public int group() {
        return group.get();
    }

    /**
     * Returns a view of this bookmark for one call to a group of a {@link PaxosHost}. The library calls this method;
     * applications do not need it.
     *
     * @param id the group's id
     * @return a bookmark whose slot is 0 if this bookmark's slot is unknown or belongs to another group. Advancing the
     *     view also advances this bookmark
     */
    public Bookmark inGroup(int id) {
        long seen = slot();
        return new Bookmark(id, seen != Long.MAX_VALUE && (group() == 0 || group() == id) ? seen : 0, this);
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
     *     version of the library, or from a group other than this bookmark's {@link #group}. All later reads with this
     *     bookmark are then linearizable
     */
    public void raise(long seen) {
        slot.accumulateAndGet(seen, Math::max);
        if (viewed != null) {
            int first = viewed.group.compareAndExchange(0, group());
            viewed.raise(first == 0 || first == group() ? seen : Long.MAX_VALUE);
        }
    }

    /** {@return a human-readable description of the slot} */
    @Override
    public String toString() {
        return slot() == Long.MAX_VALUE
                ? "an unknown slot"
                : "slot " + slot + (group() == 0 ? "" : " of group " + group);
    }
}
