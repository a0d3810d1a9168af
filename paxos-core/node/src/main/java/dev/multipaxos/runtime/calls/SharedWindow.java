package dev.multipaxos.runtime.calls;

import dev.multipaxos.sender.FlightWindow;
import java.util.ArrayDeque;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Limits the bytes that several groups have proposed and not yet chosen on the same links ({@code
 * docs/decisions/0081}). Each group's {@link LogPacer} sees only its own slots, so together they would queue many times
 * what the links carry. When the window is full, the groups take turns. Only liveness depends on this class. Owned by
 * the event loop.
 */
public final class SharedWindow {

    /** A group that has fewer bytes to propose does not use the window. Under a backlog, it soon has more. */
    static final int FREE_BYTES = 1 << 10;

    /** On the slowest links, the first burst must not delay the heartbeats by an election timeout. */
    private static final int INITIAL_BYTES = 32 << 10;

    /** The links on which the proposals travel. */
    @FunctionalInterface
    public interface Links {
        /** {@return whether a proposal can no longer be in transit to a quorum} */
        boolean hasLeft(long sentNanos, int bytes);
    }

    /** One group's use of a window. */
    public static final class User {
        private final LongSupplier chosenUpTo;
        private final Runnable turn;
        private SharedWindow window;
        private boolean isWaiting;

        /** Creates the user of a group that proposes its waiting commands when {@code turn} is called. */
        public User(LongSupplier chosenUpTo, Runnable turn, SharedWindow window) {
            this.chosenUpTo = chosenUpTo;
            this.turn = turn;
            this.window = window;
        }

        /** Changes the window, because the group's members have moved. */
        public void moveTo(SharedWindow other) {
            window = other;
        }

        /** Returns the size at which the next batch should be closed, or 0 if the group must wait for its turn. */
        int admit(long nowNanos) {
            return window.admit(this, nowNanos);
        }

        /** {@return a low estimate of the time until a slot that is proposed now is chosen} */
        long soonestNanos(long nowNanos) {
            return window.window.transitNanos(nowNanos);
        }

        void onProposed(long slot, int bytes, long nowNanos) {
            window.onProposed(chosenUpTo, slot, bytes, nowNanos);
        }
    }

    /** A slot that is not known to be chosen. */
    private static final class Flight extends FlightWindow.Flight {
        final LongSupplier chosenUpTo;
        final long slot;

        Flight(LongSupplier chosenUpTo, long slot, long sentNanos, long bytes) {
            super(sentNanos, bytes);
            this.chosenUpTo = chosenUpTo;
            this.slot = slot;
        }
    }

    private final Links links;
    private final Consumer<SharedWindow> activator;
    private final FlightWindow<Flight> window = new FlightWindow<>(INITIAL_BYTES);
    private final ArrayDeque<User> waiting = new ArrayDeque<>(0);
    private @Nullable User admitted;
    private boolean isActive;

    /**
     * Creates an empty window.
     *
     * @param activator receives this window when it begins to need calls of {@link #turn}
     */
    public SharedWindow(Links links, Consumer<SharedWindow> activator) {
        this.links = links;
        this.activator = activator;
    }

    private int admit(User user, long nowNanos) {
        if (admitted == user || (waiting.isEmpty() && hasRoom(nowNanos))) {
            admitted = null;
            return (int) Math.min(Integer.MAX_VALUE, window.bytesMax() / (waiting.size() + 1) + 1);
        } else if (!user.isWaiting) {
            user.isWaiting = true;
            waiting.add(user);
        }
        return 0;
    }

    private void onProposed(LongSupplier chosenUpTo, long slot, int slotBytes, long nowNanos) {
        window.add(new Flight(chosenUpTo, slot, nowNanos, slotBytes));
        if (!isActive) {
            isActive = true;
            activator.accept(this);
        }
    }

    private boolean hasRoom(long nowNanos) {
        boolean fits = window.bytes() < FlightWindow.BYTES_MIN
                || (window.bytes() < window.bytesMax() && !window.isOverdue(nowNanos));
        return window.admits(fits, nowNanos);
    }

    /** Releases the slots that are chosen, and gives the waiting groups their turns. Returns whether to call again. */
    public boolean turn(long nowNanos) {
        while (!window.isEmpty() && hasFirstEnded(nowNanos)) {
            window.removeFirst();
        }
        for (int left = waiting.size(); left > 0 && hasRoom(nowNanos); left--) {
            User next = waiting.remove();
            next.isWaiting = false;
            admitted = next;
            next.turn.run();
            admitted = null;
        }
        isActive = !window.isEmpty() || !waiting.isEmpty();
        return isActive;
    }

    /**
     * A slot that has left the links ends even if it gets no votes, so that one stuck group does not stop the others.
     */
    private boolean hasFirstEnded(long nowNanos) {
        Flight first = window.first();
        if (first.chosenUpTo.getAsLong() >= first.slot) {
            window.onDelivered(first, nowNanos - first.sentNanos, first.wasAlone());
            return true;
        }
        return window.isOverdue(nowNanos) && links.hasLeft(first.sentNanos, (int) first.bytes);
    }
}
