package dev.multipaxos.sender;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.Command;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The client side of a session ({@code docs/internals/protocol.md} §10). A session lets the members detect a client's
 * duplicate commands. This class tracks whether a session exists, and the session's pending calls, which are numbered
 * from 1. The pending sequence numbers must lie within a window of fixed size, because members reject commands that are
 * further ahead. After a session is lost, a new session may be opened, and numbering restarts. A
 * {@link SessionSender} drives the session.
 *
 * <p>An instance is owned by one thread, but other threads may call the methods whose documentation allows it. The
 * thread that removes a call from the pending calls must complete that call.
 *
 * @param <C> the call type
 */
public final class ClientSession<C extends NumberedCall> {

    /**
     * A circular buffer of the calls whose sequence number is at least {@code from}, indexed by sequence number modulo
     * the buffer size. When a ring is full, a larger ring is created for new calls. The earlier calls stay in the
     * previous ring, because another thread may be removing them concurrently.
     */
    private record Ring<C>(
            AtomicReferenceArray<@Nullable C> calls,
            long from,
            @Nullable Ring<C> before) {

        Ring<C> of(long sequence) {
            return sequence >= from || before == null ? this : before.of(sequence);
        }

        int index(long sequence) {
            return (int) (sequence & (calls.length() - 1));
        }
    }

    private static final int INITIAL_CAPACITY = 8;
    private static final int GROWTH = 8;

    private final int window; // The window is a power of two.
    private volatile Ring<C> open;
    private volatile long id; // This is 0 if there is no session.
    private volatile long nonce; // The nonce of the pending OPEN, or 0 if there is none.
    private long next = 1;
    private long floor = 1; // No call with a lower sequence number is pending.
    private long lastSentNanos;
    private volatile @Nullable ClientSession<C> priority;
    private final KeepAliveSchedule keepAlives = new KeepAliveSchedule();
    private final AtomicInteger results = new AtomicInteger(); // wraps around
    private int takenResults;

    /**
     * Creates an instance without a session.
     *
     * @param window how far the newest command may be ahead of the oldest pending command; a power of two that matches
     *     the members' setting
     */
    public ClientSession(int window) {
        this.window = window;
        this.open = smallest();
    }

    private Ring<C> smallest() {
        return new Ring<>(new AtomicReferenceArray<>(Math.min(window, INITIAL_CAPACITY)), 0, null);
    }

    /** Creates the same caller's second session, which carries its {@link PriorityCalls}. */
    public ClientSession<C> addPriority() {
        ClientSession<C> added = new ClientSession<>(Math.min(window, PriorityCalls.WINDOW));
        priority = added;
        return added;
    }

    /** {@return the result of {@link #addPriority}; null before that call} Any thread may call this method. */
    public @Nullable ClientSession<C> priority() {
        return priority;
    }

    // ---- session lifecycle

    /** {@return the session's id, or 0 if there is no session} Any thread may call this method. */
    public long id() {
        return id;
    }

    /** {@return whether there is a session} */
    public boolean isOpen() {
        return id != 0;
    }

    /**
     * {@return the random number that identifies the pending request to open a session, or 0 if there is none} Any
     * thread may call this method.
     */
    public long nonce() {
        return nonce;
    }

    /**
     * Creates the {@code OPEN} command, which requests a session. Call this method again to retry the request.
     *
     * @param nonces generates the random number that identifies the response. All attempts share one nonce, so that the
     *     response to any of them is accepted
     * @param nowNanos the time at which the command is sent
     * @return the command to send
     */
    public Command openCommand(LongSupplier nonces, long nowNanos) {
        if (nonce == 0) {
            nonce = nonces.getAsLong();
        }
        lastSentNanos = nowNanos;
        keepAlives.onRenewed(0, nowNanos);
        return new Command(Command.Kind.OPEN, nonce, 0, 0, Bytes.EMPTY);
    }

    /** {@return a keep-alive that is sent now} It also acknowledges the results below the floor. */
    public Command keepAlive(long nowNanos) {
        lastSentNanos = nowNanos;
        keepAlives.onRenewed(floor, nowNanos);
        if (floor == next) {
            keepAlives.onAcknowledged();
        }
        return new Command(Command.Kind.KEEP_ALIVE, id, 0, floor, Bytes.EMPTY);
    }

    /** Counts a command's result on a member. Only the apply thread may call this. */
    public void onResult(int bytes) {
        keepAlives.onResult(bytes);
        results.lazySet(results.get() + 1);
    }

    /** {@return how often {@link #onResult} was called since the last call of this method} */
    public int takeResults() {
        int added = results.get() - takenResults;
        takenResults += added;
        return added;
    }

    public KeepAliveSchedule keepAlives() {
        return keepAlives;
    }

    /** {@return whether the members keep many bytes of results that a keep-alive would release} */
    public boolean owesAcknowledgement() {
        return isOpen() && keepAlives.owesAcknowledgement(floor);
    }

    /** {@return whether a keep-alive should acknowledge results now} */
    public boolean isAcknowledgementDue(long nowNanos) {
        return owesAcknowledgement() && isSilent(nowNanos, KeepAliveSchedule.ACKNOWLEDGE_NANOS);
    }

    /**
     * Handles the response to an {@code OPEN}.
     *
     * @param requestNonce the nonce of the {@code OPEN}
     * @param opened the id of the new session
     * @return whether this is the first response to this client's request
     */
    public boolean opened(long requestNonce, long opened) {
        if (id != 0 || requestNonce != nonce) {
            return false;
        }
        nonce = 0;
        next = 1;
        floor = 1;
        open = smallest();
        id = opened;
        return true;
    }

    /** {@return whether more than {@code forNanos} have passed since the last command or session request was sent} */
    public boolean isSilent(long nowNanos, long forNanos) {
        return nowNanos - lastSentNanos > forNanos;
    }

    /** {@return when the last command or session request was sent} */
    public long lastSentNanos() {
        return lastSentNanos;
    }

    /** Records that a command was sent, which keeps the session alive. */
    public void recordSent(long nowNanos) {
        lastSentNanos = nowNanos;
    }

    /**
     * Marks the session as lost.
     *
     * @param each receives the session's pending calls, in order
     */
    public void lost(Consumer<? super C> each) {
        id = 0;
        takeAll(each);
    }

    // ---- sequence numbers

    /** {@return whether there is a session and its window allows one more call} */
    public boolean hasCapacity() {
        return id != 0 && next - floor < window;
    }

    /** {@return the sequence number for the next call} */
    public long next() {
        return next;
    }

    /** Adds a call that was assigned the {@linkplain #next next sequence number}, and makes it visible to lookups. */
    public void add(C call) {
        Ring<C> ring = open;
        int places = ring.calls().length();
        if (places < window && next - Math.max(floor, ring.from()) >= places) {
            ring = new Ring<>(new AtomicReferenceArray<>(Math.min(window, GROWTH * places)), next, ring);
            open = ring;
        }
        // A lazy write suffices: other threads learn of the command only through a later synchronized hand-off.
        ring.calls().lazySet(ring.index(next), call);
        next++;
    }

    /**
     * {@return the floor, as last computed by {@link #raiseFloor}} The floor is the lowest pending sequence number, or
     * the next sequence number if no call is pending. All lower numbers are acknowledged.
     */
    public long floor() {
        return floor;
    }

    /** Advances the floor past completed calls. */
    public void raiseFloor() {
        while (floor < next && at(floor) == null) {
            floor++;
        }
    }

    // ---- pending calls

    /**
     * Looks up a call. Any thread may call this, but a thread other than the owner must check that the call belongs to
     * the expected session.
     *
     * @param sequence the call's sequence number
     * @return the pending call; null if there is none
     */
    public @Nullable C find(long sequence) {
        C call = at(sequence);
        return call != null && call.sequence() == sequence ? call : null;
    }

    /**
     * Removes a call atomically. Any thread may call this method.
     *
     * @return whether the call was pending, in which case the caller must complete it
     */
    public boolean take(C call) {
        Ring<C> ring = open.of(call.sequence());
        return ring.calls().compareAndSet(ring.index(call.sequence()), call, null);
    }

    /** Removes a pending call. Cheaper than {@link #take}, but only safe if no other thread removes calls. */
    public void remove(C call) {
        Ring<C> ring = open.of(call.sequence());
        ring.calls().lazySet(ring.index(call.sequence()), null);
        raiseFloor();
    }

    /** Visits the pending calls in order. Calls may be removed during the iteration. */
    public void forEach(Consumer<? super C> each) {
        for (long sequence = floor; sequence < next; sequence++) {
            C call = at(sequence);
            if (call != null) {
                each.accept(call);
            }
        }
    }

    /** Visits the pending calls in no particular order. Any thread may call this method. */
    public void forEachUnordered(Consumer<? super C> each) {
        for (Ring<C> ring = open; ring != null; ring = ring.before()) {
            for (int index = 0; index < ring.calls().length(); index++) {
                C call = ring.calls().get(index);
                if (call != null) {
                    each.accept(call);
                }
            }
        }
    }

    /** Removes all calls. */
    public void takeAll(Consumer<? super C> each) {
        for (; floor < next; floor++) {
            Ring<C> ring = open.of(floor);
            C call = ring.calls().getAndSet(ring.index(floor), null);
            if (call != null) {
                each.accept(call);
            }
        }
    }

    /** Releases the memory used by a burst of calls, if no call is pending. */
    public void shrink() {
        if (floor == next && open.before() != null) {
            open = smallest();
        }
    }

    private @Nullable C at(long sequence) {
        Ring<C> ring = open.of(sequence);
        return ring.calls().get(ring.index(sequence));
    }
}
