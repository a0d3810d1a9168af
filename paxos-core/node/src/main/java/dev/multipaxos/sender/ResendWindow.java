package dev.multipaxos.sender;

/**
 * Limits which commands a session sends after the log has deferred some of them. Resending all pending commands each
 * time would make the work quadratic in their number. Until the calls that were pending at the deferral have ended, two
 * rules therefore apply:
 *
 * <ol>
 *   <li>A command waits while an earlier call above the floor has ended. That call may have left a gap in the sequence,
 *       and only a higher floor closes the gap.
 *   <li>The window begins at twice the progress since the previous deferral, and grows with each call that ends.
 * </ol>
 *
 * <p>Owned by the session's thread.
 */
public final class ResendWindow {
    private static final int SIZE_MIN = 4;

    private final ClientSession<?> session;
    private long startFloor;
    private long endSequence;
    private long contiguousBelow; // All calls from the floor up to here were pending.
    private long initialSize;

    public ResendWindow(ClientSession<?> session) {
        this.session = session;
    }

    /** Records that all pending commands are about to be resent. */
    public void begin() {
        initialSize = Math.max(SIZE_MIN, 2 * (session.floor() - startFloor));
        startFloor = session.floor();
        contiguousBelow = startFloor;
        endSequence = session.next();
    }

    /** {@return whether a pending command, or the next new one, may be sent now} */
    public boolean allows(long sequence) {
        long floor = session.floor();
        if (floor >= endSequence) {
            return true;
        }
        contiguousBelow = Math.max(contiguousBelow, floor);
        while (contiguousBelow < sequence && session.find(contiguousBelow) != null) {
            contiguousBelow++;
        }
        return sequence <= contiguousBelow && sequence - floor < initialSize + (floor - startFloor);
    }

    /** Forgets the deferrals of a session that has ended. */
    public void clear() {
        startFloor = 0;
        endSequence = 0;
    }
}
