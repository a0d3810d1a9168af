package dev.multipaxos.session;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.Command;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A client's half of a session ({@code docs/internals/protocol.md} §10): whether there is one, and the calls that are open in it, numbered
 * 1, 2, 3 …. From the lowest open number to the highest there is at most a window, as members refuse what is further ahead. When
 * one session is lost, the next may be opened in its place, and numbers begin anew.
 *
 * <p>What its two users do differently is not here. A member ({@code PendingProposals}) learns from its own log how a command
 * ended, on the thread that executes it. Nobody tells it whether a request waits in the leader's queue, so it asks for a session
 * again only after ever longer times. A client that is no member ({@code CommandCalls}) has one thread and one connection, on which
 * it is told of each frame that was refused.
 *
 * <p>Owned by one thread. Where a method says so another one may call it, too: whoever takes a call out ends it.
 *
 * @param <C> calls
 */
public final class ClientSession<C extends NumberedCall> {

    /**
     * Where the calls from a number on are, by their numbers modulo the size. Calls never move to a larger ring, since
     * another thread may just take them out: earlier ones stay where they are.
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

    private static final int PLACES_AT_FIRST = 8;
    private static final int GROWTH = 8;

    private final int window; // a power of two
    private volatile Ring<C> open;
    private volatile long id; // 0: there is no session
    private volatile long nonce; // of the OPEN that is not answered yet; 0: none
    private long next = 1;
    private long floor = 1; // no call below it is open
    private long saidNanos;

    /**
     * Begins without a session.
     *
     * @param window how far the newest command may be ahead of the oldest open one, as the members have it; a power of two
     */
    public ClientSession(int window) {
        this.window = window;
        this.open = smallest();
    }

    private Ring<C> smallest() {
        return new Ring<>(new AtomicReferenceArray<>(Math.min(window, PLACES_AT_FIRST)), 0, null);
    }

    // ---- opened, kept alive, lost

    /** {@return the session's id; 0 if there is none. Any thread} */
    public long id() {
        return id;
    }

    /** {@return whether there is a session} */
    public boolean isOpen() {
        return id != 0;
    }

    /** {@return the number of the {@code OPEN} that is not answered yet; 0 if there is none. Any thread} */
    public long nonce() {
        return nonce;
    }

    /**
     * Asks for a session, again if need be.
     *
     * @param nonces draws the number by which the answer is known: one for all tries, so that the answer to any of them will do
     * @param nowNanos when it is sent
     * @return what to send
     */
    public Command ask(LongSupplier nonces, long nowNanos) {
        if (nonce == 0) {
            nonce = nonces.getAsLong();
        }
        saidNanos = nowNanos;
        return new Command(Command.Kind.OPEN, nonce, 0, 0, Bytes.EMPTY);
    }

    /**
     * A session was opened.
     *
     * @param asked the number of the {@code OPEN}
     * @param opened the session's id
     * @return whether it is this one, and the first answer
     */
    public boolean opened(long asked, long opened) {
        if (id != 0 || asked != nonce) {
            return false;
        }
        nonce = 0;
        next = 1;
        floor = 1;
        open = smallest();
        id = opened;
        return true;
    }

    /** {@return whether nothing was said for longer than that, in the session or to open it} */
    public boolean isSilent(long nowNanos, long forNanos) {
        return nowNanos - saidNanos > forNanos;
    }

    /** {@return when something was said last} */
    public long saidNanos() {
        return saidNanos;
    }

    /** Something is said in the session, which keeps it alive. */
    public void said(long nowNanos) {
        saidNanos = nowNanos;
    }

    /**
     * The session is gone.
     *
     * @param each gets the calls that were open in it, in their order
     */
    public void lost(Consumer<? super C> each) {
        id = 0;
        takeAll(each);
    }

    // ---- numbers

    /** {@return whether there is a session, and a number in it for one more call} */
    public boolean hasRoom() {
        return id != 0 && next - floor < window;
    }

    /** {@return the number that the next call gets} */
    public long next() {
        return next;
    }

    /** Adds a call that has got the {@linkplain #next next number}. From now on it can be found. */
    public void add(C call) {
        Ring<C> ring = open;
        int places = ring.calls().length();
        if (places < window && next - Math.max(floor, ring.from()) >= places) {
            ring = new Ring<>(new AtomicReferenceArray<>(Math.min(window, GROWTH * places)), next, ring);
            open = ring;
        }
        // Whoever hears of its command does so through a hand-over behind this.
        ring.calls().lazySet(ring.index(next), call);
        next++;
    }

    /** {@return the lowest number that is open, or the next one, as of {@link #raiseFloor}: what is below is acknowledged} */
    public long floor() {
        return floor;
    }

    /** Notices which calls have ended. */
    public void raiseFloor() {
        while (floor < next && at(floor) == null) {
            floor++;
        }
    }

    // ---- open calls

    /**
     * Looks a call up. Any thread; another than the owner's must see for itself whether the call is of the session that it means.
     *
     * @param sequence the call's number
     * @return the open call with that number; null if there is none
     */
    public @Nullable C find(long sequence) {
        C call = at(sequence);
        return call != null && call.sequence() == sequence ? call : null;
    }

    /** {@return whether the call was open, and now is no more: then the caller ends it. Any thread} */
    public boolean take(C call) {
        Ring<C> ring = open.of(call.sequence());
        return ring.calls().compareAndSet(ring.index(call.sequence()), call, null);
    }

    /** Takes a call out that is open, where no other thread takes any: without the price of {@link #take}. */
    public void remove(C call) {
        Ring<C> ring = open.of(call.sequence());
        ring.calls().lazySet(ring.index(call.sequence()), null);
        raiseFloor();
    }

    /** Shows the open calls, in their order; they may be taken out meanwhile. */
    public void forEach(Consumer<? super C> each) {
        for (long sequence = floor; sequence < next; sequence++) {
            C call = at(sequence);
            if (call != null) {
                each.accept(call);
            }
        }
    }

    /** Shows the open calls, in no order. Any thread. */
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

    /** Takes all calls out. */
    public void takeAll(Consumer<? super C> each) {
        for (; floor < next; floor++) {
            Ring<C> ring = open.of(floor);
            C call = ring.calls().getAndSet(ring.index(floor), null);
            if (call != null) {
                each.accept(call);
            }
        }
    }

    /** Gives back the memory that many open calls have needed, if none is open. */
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
