package dev.multipaxos;

import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A freshness requirement for a read that {@link Consistency} alone cannot express: read-your-writes or bounded
 * staleness. Any member can serve such reads.
 * <pre>{@code
 * reader.read(Freshness.after(bookmark), Counter::value);               // read-your-writes, monotonic reads
 * reader.read(Freshness.within(Duration.ofSeconds(1)), Counter::value); // at most a second old
 * }</pre>
 *
 * <p>This class is immutable.
 */
public final class Freshness {

    /** Longer ages are capped at this value, so that they do not overflow in nanoseconds. */
    private static final Duration AGE_MAX = Duration.ofDays(365);

    private final Consistency consistency;
    private final @Nullable Duration age;
    private final @Nullable Bookmark bookmark;

    private Freshness(Consistency consistency, @Nullable Duration age, @Nullable Bookmark bookmark) {
        this.consistency = consistency;
        this.age = age;
        this.bookmark = bookmark;
    }

    /**
     * Creates a requirement from a consistency level.
     *
     * @return the equivalent requirement, which can be combined with a bookmark
     */
    public static Freshness of(Consistency consistency) {
        return new Freshness(Objects.requireNonNull(consistency, "consistency"), null, null);
    }

    /**
     * Requires a state that includes the bookmark's slot. If the member has not applied that slot yet, it delays its
     * response until it has applied that slot or the whole log. The response advances the bookmark.
     */
    public static Freshness after(Bookmark bookmark) {
        return of(Consistency.LOCAL).andAfter(bookmark);
    }

    /**
     * Requires a state that is at most {@code age} out of date. The state includes every command that any member
     * acknowledged at least {@code age} before the read started. To serve such a read, a member needs the leader's
     * confirmation of how up to date the member's state is. If the last confirmation is recent enough, the member
     * responds locally. Otherwise the member requests a new confirmation, which all such reads share. The member
     * requests confirmations only while it is serving such reads. If no confirmation arrives, the read fails at its
     * deadline with an error that reports the age of the state.
     *
     * <p>The age is measured on one member's clock, so that clock must not stop. Suspending a machine can stop its
     * clock and violate this requirement.
     *
     * @param age the maximum staleness
     * @throws IllegalArgumentException if the age is not positive
     */
    public static Freshness within(Duration age) {
        if (age.isNegative() || age.isZero()) {
            throw new IllegalArgumentException(
                    "the age " + age + " must be positive; use Consistency.LINEARIZABLE to read the latest state");
        }
        return new Freshness(Consistency.LOCAL, age, null);
    }

    /**
     * Additionally requires a state that includes the bookmark's slot. The response advances the bookmark.
     *
     * @param seen the bookmark
     * @return the combined requirement
     */
    public Freshness andAfter(Bookmark seen) {
        return new Freshness(consistency, age, Objects.requireNonNull(seen, "bookmark"));
    }

    /**
     * Adapts the requirement for one read from a group of a {@link PaxosHost}. The library calls this method;
     * applications do not need it.
     *
     * <p>If the bookmark came from the same group, it is enough to wait for the bookmark's slot. Otherwise a majority
     * must confirm the read, because the replica that serves the read may be outdated. For example, the group may have
     * been removed and created again. The bookmark then comes from the new group, but the read may reach a replica of
     * the old group.
     *
     * @param id the group's id
     * @return the requirement that the group's replica must meet
     */
    public Freshness inGroup(int id) {
        if (bookmark == null) {
            return this;
        }
        long slot = bookmark.slot();
        Bookmark view = bookmark.inGroup(id);
        boolean isOwn =
                bookmark.slot() != Long.MAX_VALUE && (bookmark.group() == 0 ? slot == 0 : bookmark.group() == id);
        return new Freshness(isOwn || consistency != Consistency.LOCAL ? consistency : Consistency.QUORUM, age, view);
    }

    /** {@return the consistency level, which is {@link Consistency#LOCAL} if only an age or a bookmark was given} */
    public Consistency consistency() {
        return consistency;
    }

    /** {@return the maximum staleness in nanoseconds, capped at one year, or 0 if none was given} */
    public long ageNanos() {
        return age == null ? 0 : (age.compareTo(AGE_MAX) < 0 ? age : AGE_MAX).toNanos();
    }

    /** {@return the bookmark's current slot, which the read must observe, or 0 if there is no bookmark} */
    public long afterSlot() {
        return bookmark == null ? 0 : bookmark.slot();
    }

    /** {@return the bookmark that the response advances, or null if there is none} */
    public @Nullable Bookmark bookmark() {
        return bookmark;
    }

    /** {@return a human-readable description of the requirement} */
    @Override
    public String toString() {
        return (age == null ? consistency.toString() : "at most " + age + " old")
                + (bookmark == null ? "" : ", after " + bookmark);
    }
}
