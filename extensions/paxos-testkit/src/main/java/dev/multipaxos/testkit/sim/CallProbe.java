package dev.multipaxos.testkit.sim;

import dev.multipaxos.Timing;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/** A command and then a linearizable read through one member, each with the default deadline. */
final class CallProbe {
    static final Duration DEADLINE = Timing.defaults().callDeadline();

    private final FrozenCluster cluster;
    private final int member;
    private final String group;
    private CompletableFuture<?> call;
    private boolean isReading;
    private long beganMicros;
    private boolean hasSucceeded;
    private @Nullable Throwable failure;

    CallProbe(FrozenCluster cluster, int member, String group) {
        this.cluster = cluster;
        this.member = member;
        this.group = group;
        this.beganMicros = cluster.simulation().now();
        this.call = cluster.propose(member, group, DEADLINE);
    }

    /** Makes the next call if that is due, and returns whether the probe has ended. */
    boolean poll() {
        if (hasSucceeded || failure != null) {
            return true;
        } else if (!cluster.simulation().node(member).isUp()) {
            failure = new IllegalStateException("the member has stopped");
        } else if (call.isDone()) {
            onEnded(call.handle((result, thrown) -> thrown instanceof CompletionException ? thrown.getCause() : thrown)
                    .join());
        }
        return hasSucceeded || failure != null;
    }

    private void onEnded(@Nullable Throwable thrown) {
        long now = cluster.simulation().now();
        Duration left = DEADLINE.minusNanos(1_000 * (now - beganMicros));
        if (thrown == null && isReading) {
            hasSucceeded = true;
        } else if (thrown == null) {
            isReading = true;
            beganMicros = now;
            call = cluster.read(member, group, DEADLINE);
        } else if (Exemptions.mayRepeat(thrown) && left.toMillis() > 0) {
            call = isReading ? cluster.read(member, group, left) : cluster.propose(member, group, left);
        } else {
            failure = thrown;
        }
    }

    boolean hasSucceeded() {
        return hasSucceeded;
    }

    @Override
    public String toString() {
        return "a " + (isReading ? "read" : "command") + " at member " + member
                + (group.isEmpty() ? "" : " in group " + group)
                + (hasSucceeded ? " succeeds" : failure == null ? " does not end" : " fails with " + failure);
    }
}
