package dev.multipaxos.sender;

import dev.multipaxos.bytes.Bytes;

/** A call of a remote client, which keeps its progress in a {@link Delivery}. */
public interface RemoteCall extends SessionCall {
    Delivery delivery();

    /**
     * Ends the call with a result.
     *
     * @param hostedGroup the {@linkplain CommandLink#hostedGroup group} that responded
     * @param slot the slot that the server reported with the result. Any member that has executed this slot has a state
     *     at least as new as the result. The slot is 0 if the server has reported none
     */
    void succeed(Bytes encoded, int hostedGroup, long slot);

    @Override
    default int submissions() {
        return delivery().submissions();
    }

    /** A client sees no slots. */
    @Override
    default boolean mayBeInSkippedSlots() {
        return true;
    }

    @Override
    default long queuedNanos() {
        return delivery().queuedNanos;
    }

    @Override
    default long sequence() {
        return delivery().sequence;
    }

    @Override
    default void numbered(long session, long sequence) {
        delivery().sequence = sequence;
    }

    @Override
    default boolean isUnsent() {
        return !delivery().isInFlight();
    }

    @Override
    default void markForResend() {
        delivery().onLost();
    }
}
