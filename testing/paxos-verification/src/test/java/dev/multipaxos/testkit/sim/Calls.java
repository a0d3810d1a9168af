package dev.multipaxos.testkit.sim;

import dev.multipaxos.PaxosException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Some of the calls of a {@link ResourceCluster}, and their statistics. Times are in microseconds. */
record Calls(List<Calls.Call> all) {

    /** One proposed command. */
    static final class Call {
        final long sentAt;
        long endedAt = -1; // negative while the call is pending
        long position; // the command's position among its group's commands; 0 until a member has applied it

        // An overload fails hundreds of thousands of calls, whose exceptions and stack traces would fill the heap.
        @Nullable
        Class<? extends Throwable> failure;

        boolean isRefused; // whether the failure promises that the command is never applied

        Call(long sentAt) {
            this.sentAt = sentAt;
        }

        boolean isSuccess() {
            return endedAt >= 0 && failure == null;
        }

        boolean isOverloaded() {
            return failure == PaxosException.Overloaded.class;
        }
    }

    Calls where(Predicate<Call> condition) {
        return new Calls(all.stream().filter(condition).toList());
    }

    Calls sentIn(long from, long to) {
        return where(call -> call.sentAt >= from && call.sentAt < to);
    }

    Calls endedIn(long from, long to) {
        return where(call -> call.endedAt >= from && call.endedAt < to);
    }

    Calls successes() {
        return where(Call::isSuccess);
    }

    int count() {
        return all.size();
    }

    /** {@return the share of these calls that meet a condition} */
    double share(Predicate<Call> condition) {
        return (double) where(condition).count() / count();
    }

    /** {@return a quantile of the calls' durations in milliseconds} A pending call counts as infinitely slow. */
    double millis(double quantile) {
        return all.stream()
                .mapToDouble(call -> call.endedAt < 0 ? Double.POSITIVE_INFINITY : (call.endedAt - call.sentAt) / 1e3)
                .sorted()
                .skip((long) (quantile * Math.max(0, count() - 1)))
                .findFirst()
                .orElse(Double.NaN);
    }

    /** {@return the longest part of a period in which no call succeeded, in milliseconds} */
    double longestPauseMillis(long from, long to) {
        long[] ends = successes().endedIn(from, to).all.stream()
                .mapToLong(call -> call.endedAt)
                .sorted()
                .toArray();
        long longest = 0;
        long last = from;
        for (long end : ends) {
            longest = Math.max(longest, end - last);
            last = end;
        }
        return Math.max(longest, to - last) / 1e3;
    }

    /** {@return the number of calls with each outcome} */
    @Override
    public String toString() {
        Map<String, Integer> outcomes = new TreeMap<>();
        for (Call call : all) {
            String ended = call.failure == null ? "ok" : call.failure.getSimpleName();
            outcomes.merge(call.endedAt < 0 ? "pending" : ended, 1, Integer::sum);
        }
        return outcomes.toString();
    }
}
