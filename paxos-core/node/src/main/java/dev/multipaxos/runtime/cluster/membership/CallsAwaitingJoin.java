package dev.multipaxos.runtime.cluster.membership;

import dev.multipaxos.PaxosException;
import dev.multipaxos.runtime.base.loop.Deadlines;
import dev.multipaxos.runtime.calls.Call;
import dev.multipaxos.runtime.calls.CallEvents;
import dev.multipaxos.runtime.calls.ProposeCall;
import dev.multipaxos.runtime.calls.ReadCall;
import dev.multipaxos.runtime.calls.bridge.RequestBridge;
import java.util.ArrayDeque;

/** Holds the application's commands and reads until {@link AutomaticJoin#mayServe}. Owned by the event loop. */
public final class CallsAwaitingJoin {
    private final AutomaticJoin join;
    private final Deadlines.Timer expiry;
    private final ArrayDeque<Call<?>> calls = new ArrayDeque<>();

    public CallsAwaitingJoin(AutomaticJoin join, Deadlines deadlines) {
        this.join = join;
        this.expiry = deadlines.expiryTimer(this::expire);
    }

    /** Keeps an event if it is a command or a read, and returns whether it did. */
    public boolean hold(Object event) {
        if (!(event instanceof ProposeCall || event instanceof ReadCall || event instanceof RequestBridge.Outgoing)) {
            return false;
        }
        Call<?> call = (Call<?>) event;
        expiry.at(call.deadlineNanos());
        return calls.add(call);
    }

    /** Delivers the calls in their original order if the node may serve, and returns whether it may. */
    public boolean releaseTo(CallEvents loop) {
        if (!join.mayServe()) {
            return false;
        }
        calls.forEach(call -> call.deliverTo(loop));
        calls.clear();
        return true;
    }

    /** Fails the calls whose deadline has passed. */
    private void expire(long nowNanos) {
        for (Call<?> call : calls) {
            if (call.deadlineNanos() - nowNanos <= 0) {
                call.fail(new PaxosException.Unavailable(
                        "the call was not executed, because this process is waiting for its cluster: "
                                + join.progress()));
            } else {
                expiry.at(call.deadlineNanos());
            }
        }
        calls.removeIf(Call::isDone);
    }

    public void failAll(RuntimeException why) {
        calls.forEach(call -> call.fail(why));
        calls.clear();
    }
}
