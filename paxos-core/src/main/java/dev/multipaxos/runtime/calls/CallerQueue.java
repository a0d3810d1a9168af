package dev.multipaxos.runtime.calls;

import dev.multipaxos.PaxosException;
import java.util.ArrayDeque;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The local calls that wait for their sequence numbers, because the session's window or the link to the leader is full.
 * The leader cannot see this queue, so the queue has an {@link OverloadDetector} of its own. During an overload, it
 * refuses the calls that have waited for more than a short time. Owned by the event loop.
 */
final class CallerQueue {
    private static final long OVERLOADED_WAIT_NANOS_MAX = 200_000_000;

    private final ArrayDeque<ProposeCall<?>> calls = new ArrayDeque<>();
    private @Nullable OverloadDetector detector; // exists only while calls wait or are refused
    private long reviewedNanos;
    private boolean wasEmpty; // after the last review
    private int sent; // since the last review
    private long budgetRefusals; // the budget's count at the last review

    CallerQueue(long nowNanos) {
        this.reviewedNanos = nowNanos;
    }

    static PaxosException overloaded() {
        return new PaxosException.Overloaded("more commands arrive than the cluster can serve before their deadlines;"
                + " the command was not executed, try again later or send fewer commands");
    }

    void add(ProposeCall<?> call) {
        call.added(reviewedNanos);
        if (detector != null
                && !calls.isEmpty()
                && detector.isTooLate(call.deadlineNanos() - reviewedNanos, calls.size(), oldestWaitNanos())) {
            detector.onFailed(1);
        }
        calls.add(call);
    }

    private long oldestWaitNanos() {
        return reviewedNanos - calls.getFirst().addedNanos();
    }

    boolean isEmpty() {
        return calls.isEmpty();
    }

    ProposeCall<?> remove() {
        return calls.remove();
    }

    void onSent() {
        sent++;
    }

    /** {@return whether a call that was never sent has waited too long, and must be refused} */
    boolean isRefused(ProposeCall<?> call, long nowNanos) {
        return isShedding(nowNanos) && nowNanos - call.addedNanos() > OVERLOADED_WAIT_NANOS_MAX;
    }

    boolean isShedding(long nowNanos) {
        return detector != null && detector.isOverloaded(nowNanos);
    }

    void refuse(ProposeCall<?> call) {
        call.requestBudget().countShed(1);
        call.fail(overloaded());
        onFailed();
    }

    /** Counts a call that has failed because commands wait too long, here or on the leader. */
    void onFailed() {
        if (detector != null) {
            detector.onFailed(1);
        }
    }

    /**
     * Shortens the queue if it is overloaded. Called in each turn, after the calls were numbered.
     *
     * @param isServed whether there is a session and a leader. Without them, waiting is no sign of overload
     */
    void review(boolean isServed, long nowNanos) {
        reviewedNanos = nowNanos;
        OverloadDetector now = detector;
        if (!isServed || (calls.isEmpty() && (now == null || !now.isOverloaded(nowNanos)))) {
            detector = null;
        } else if (now == null) {
            detector = new OverloadDetector(nowNanos);
            budgetRefusals = calls.getFirst().requestBudget().refusals();
        } else {
            if (!calls.isEmpty()) {
                long refusedByBudget = calls.getFirst().requestBudget().refusals();
                now.onFailed(refusedByBudget - budgetRefusals);
                budgetRefusals = refusedByBudget;
            }
            now.update(sent, calls.size(), wasEmpty, nowNanos);
            while (!calls.isEmpty() && isRefused(calls.getFirst(), nowNanos)) {
                refuse(calls.remove());
            }
        }
        sent = 0;
        wasEmpty = calls.isEmpty();
    }

    void forEach(Consumer<ProposeCall<?>> action) {
        calls.forEach(action);
    }

    /** Removes the calls that a predicate finds to have expired. */
    void removeExpired(Predicate<ProposeCall<?>> hasExpired) {
        int before = calls.size();
        calls.removeIf(hasExpired);
        if (detector != null) {
            detector.onFailed(before - calls.size());
        }
    }

    void clear() {
        calls.clear();
    }
}
