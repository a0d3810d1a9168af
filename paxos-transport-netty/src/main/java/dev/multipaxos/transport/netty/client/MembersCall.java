package dev.multipaxos.transport.netty.client;

import dev.multipaxos.wire.ChangeStatus;
import dev.multipaxos.wire.client.ClientMessage;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A client's pending request about the membership.
 *
 * @param <T> the result type
 */
public abstract class MembersCall<T> extends PendingCall<T> {
    private @Nullable T value;

    MembersCall(long deadlineNanos, ClientRequestBudget budget, Callbacks callbacks) {
        super(deadlineNanos, 0, budget, callbacks);
    }

    /** {@return the request to send to the member now, or null if there is none} */
    abstract @Nullable ClientMessage nextRequest(int member, boolean leads);

    /** {@return whether this call needs the leader, and has asked for the description with this id to find it} */
    boolean seeksLeader(long description) {
        return false;
    }

    /** Handles a member's description of the membership. */
    abstract void read(ClientMessage.Description report);

    /** Handles a leader's progress report for a change. */
    void onProgress(int leader, ChangeStatus report) {}

    /** Handles the end of the connection, or of the connected member's term. */
    void onLeaderLost() {}

    /** Records why a member cannot serve this call. */
    void recordWaitReason(int node, String why) {}

    /** Completes the call if it was cancelled or its deadline has passed. Returns whether the call is complete. */
    public boolean endIfDue(long nowNanos, String lastError) {
        if (leftNanos(nowNanos) <= 0) {
            expire(lastError);
        }
        return hasEnded();
    }

    long leftNanos(long nowNanos) {
        return deadlineNanos - nowNanos;
    }

    /** Fails the call because its deadline has passed. */
    abstract void expire(String lastError);

    @Override
    public boolean mayTakeEffect() {
        return false;
    }

    void succeed(T with) {
        if (!hasEnded()) {
            value = with;
            end(null);
        }
    }

    @Override
    T result() {
        return Objects.requireNonNull(value);
    }
}
