package dev.multipaxos.runtime.calls;

import java.util.LinkedHashSet;
import java.util.Set;

/**
 * The pending calls that this node has forwarded to the leader. Their total size is limited to a few megabytes. After a
 * leader change, all nodes resend their pending calls, and the limit keeps those calls from overloading the new leader.
 * Owned by the event loop.
 */
public final class ForwardedProposals {

    private static final long BYTES_MAX = 8 << 20;

    private final Set<ProposeCall<?>> calls = new LinkedHashSet<>();
    private long bytes;

    /** Records that a call is being sent. Returns false if the call cannot be sent until other calls have completed. */
    public boolean add(ProposeCall<?> call) {
        if (call.isPriority() || calls.contains(call)) {
            return true;
        }
        if (bytes >= BYTES_MAX) {
            return false;
        }
        calls.add(call);
        bytes += call.payload().length();
        return true;
    }

    /** Removes the calls that have completed or are no longer in flight. */
    public void forgetEnded() {
        if (calls.isEmpty()) {
            return;
        }
        calls.removeIf(call -> {
            boolean gone = call.isDone() || !call.isInFlight();
            bytes -= gone ? call.payload().length() : 0;
            return gone;
        });
    }

    /** Removes all calls, because they are resent after a leader change. */
    public void clear() {
        calls.clear();
        bytes = 0;
    }
}
