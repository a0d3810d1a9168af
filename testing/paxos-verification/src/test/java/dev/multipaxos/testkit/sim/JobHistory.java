package dev.multipaxos.testkit.sim;

import dev.multipaxos.ChangeFeed;
import dev.multipaxos.PaxosException;
import dev.multipaxos.bytes.Bytes;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The jobs that a group has executed, against which all replicas, responses and changes of the feed are checked. A
 * failed check is kept until {@link #rethrow}, because hosts and futures would swallow an exception.
 */
final class JobHistory {

    private record Executed(long slot, Job job) {}

    private final List<Executed> executed = new ArrayList<>();
    private final Map<Integer, Integer> indexes = new HashMap<>(); // by job number
    private final Map<Integer, Job> latest = new HashMap<>(); // by sender
    private final Set<Integer> refused = new HashSet<>(); // job numbers
    private @Nullable AssertionError violation;
    private int proposed;
    private int admitCalls;
    private int overloads;

    void check(boolean holds, Supplier<String> otherwise) {
        if (!holds && violation == null) {
            violation = new AssertionError(otherwise.get());
        }
    }

    void rethrow() {
        if (violation != null) {
            throw violation;
        }
    }

    /** {@return the exception with which a call has failed} */
    static Throwable cause(Throwable failure) {
        return failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
    }

    /** Proposes a new job, and checks the outcome when it arrives. */
    CompletableFuture<Bytes> propose(int sender, Job.Kind kind, Function<Job, CompletableFuture<Bytes>> call) {
        Job job = new Job(sender, proposed++, kind, false);
        return call.apply(job).whenComplete((response, failure) -> {
            if (failure != null) {
                failed(job, cause(failure));
            } else {
                Integer index = response.toByteBuffer().getInt();
                check(index.equals(indexes.get(job.number())), () -> "calls: " + job + " returns the index " + index);
            }
        });
    }

    private void failed(Job job, Throwable cause) {
        check(cause instanceof PaxosException, () -> "calls: " + job + " fails with " + cause);
        check(!(cause instanceof PaxosException.SessionExpired), () -> "sessions: " + job + " fails with " + cause);
        overloads += cause instanceof PaxosException.Overloaded ? 1 : 0;
        if (cause instanceof PaxosException known && !known.mayHaveBeenApplied()) {
            refused.add(job.number());
            check(!indexes.containsKey(job.number()), () -> "calls: " + job + " was executed, but fails with " + cause);
        }
    }

    void admits() {
        admitCalls++;
    }

    void executed(int index, long slot, Job job) {
        Executed entry = new Executed(slot, job);
        if (index < executed.size()) {
            check(entry.equals(executed.get(index)), () -> "agreement: " + executed.get(index) + " and " + entry);
            return;
        }
        check(index == executed.size(), () -> "agreement: a replica skips to index " + index);
        check(job.isAdmitted() && job.kind() != Job.Kind.FORBIDDEN, () -> "admission: " + entry + " was not admitted");
        check(!refused.contains(job.number()), () -> "calls: " + entry + " was reported as not executed");
        check(indexes.put(job.number(), index) == null, () -> "exactly once: " + entry + " is executed again");
        Job before = latest.put(job.sender(), job);
        check(before == null || before.number() < job.number(), () -> "order: " + entry + " follows " + before);
        executed.add(entry);
    }

    /** Checks that a change of the feed is the job with this index. */
    void delivered(int index, ChangeFeed.Change<Job> change) {
        Executed due = index < executed.size() ? executed.get(index) : null;
        check(
                new Executed(change.position().slot(), change.command()).equals(due),
                () -> "feed: change " + index + " is " + change + ", but the history has " + due);
    }

    int size() {
        return executed.size();
    }

    int proposed() {
        return proposed;
    }

    int admitCalls() {
        return admitCalls;
    }

    int overloads() {
        return overloads;
    }
}
