package dev.multipaxos.runtime.calls;

import dev.multipaxos.runtime.base.loop.Deadlines;
import dev.multipaxos.runtime.base.loop.Mailbox;
import dev.multipaxos.runtime.base.loop.StopReason;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** Gives calls that may wait for a long time their own timers, and ends them on shutdown. Owned by the event loop. */
public final class OpenCalls {

    private final Deadlines deadlines;
    private final Mailbox<? extends CallEvents> mailbox;
    private final Map<Call<?>, Deadlines.Timer> timers = new LinkedHashMap<>();

    public OpenCalls(Deadlines deadlines, Mailbox<? extends CallEvents> mailbox) {
        this.deadlines = deadlines;
        this.mailbox = mailbox;
    }

    /** Expires a call at its deadline. */
    public void add(Call<?> call) {
        Deadlines.Timer timer = deadlines.expiryTimer(nowNanos -> {
            if (!call.isDone()) {
                call.expire();
            }
        });
        timer.at(call.deadlineNanos());
        timers.put(call, timer);
        CompletableFuture<?> unused = call.future()
                .whenComplete((result, failure) -> mailbox.add(loop -> {
                    timers.remove(call);
                    timer.cancel();
                }));
    }

    /** Fails all calls, because the member is stopping. */
    public void failAll(StopReason stopReason) {
        List.copyOf(timers.keySet()).forEach(call -> call.fail(stopReason.exception(false)));
        timers.clear();
    }
}
