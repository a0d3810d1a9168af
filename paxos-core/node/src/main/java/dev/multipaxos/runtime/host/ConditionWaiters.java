package dev.multipaxos.runtime.host;

import dev.multipaxos.runtime.base.loop.StopReason;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Tracks callers that wait for a condition on the host. The loop checks the conditions once per tick. Any thread may
 * add a waiter.
 */
final class ConditionWaiters {

    /**
     * One waiting caller.
     *
     * @param condition the condition, evaluated on the loop
     * @param deadlineNanos when the wait ends regardless of the condition
     * @param then called when the wait ends. Its argument is null, or the stop reason if the host has stopped. It runs
     *     on the loop, except that {@code add} calls it directly if the host has already stopped
     */
    private record Wait(BooleanSupplier condition, long deadlineNanos, Consumer<@Nullable StopReason> then) {}

    private final List<Wait> added = new ArrayList<>(); // guarded by this
    private @Nullable StopReason ended; // guarded by this
    private final List<Wait> waiting = new ArrayList<>(); // owned by the loop

    void add(BooleanSupplier condition, long deadlineNanos, Consumer<@Nullable StopReason> then) {
        StopReason why;
        synchronized (this) {
            why = ended;
            if (why == null) {
                added.add(new Wait(condition, deadlineNanos, then));
                return;
            }
        }
        then.accept(why);
    }

    synchronized boolean isEmpty() {
        return added.isEmpty() && waiting.isEmpty();
    }

    void poll(long nowNanos) {
        synchronized (this) {
            waiting.addAll(added);
            added.clear();
        }
        waiting.removeIf(one -> {
            boolean isDone =
                    one.deadlineNanos() - nowNanos <= 0 || one.condition().getAsBoolean();
            if (isDone) {
                one.then().accept(null);
            }
            return isDone;
        });
    }

    void failAll(StopReason why, long nowNanos) {
        synchronized (this) {
            ended = why;
        }
        poll(nowNanos);
        waiting.forEach(one -> one.then().accept(why));
        waiting.clear();
    }
}
