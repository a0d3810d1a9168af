package dev.multipaxos.testkit.sim;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/** Proposes commands at a given rate, to all groups in turn. It keeps sending when responses are late. */
final class OpenLoopClient {

    /** The deadline of the commands; null for that of the cluster. */
    @Nullable
    Duration deadline;

    private final ResourceCluster cluster;
    private final IntSupplier member;
    private final int commandBytes;
    private final List<Calls.Call> calls = new ArrayList<>();
    private double perSecond;
    private double dueAt;

    /** Starts a client that sends each command to the member that {@code member} returns. */
    OpenLoopClient(ResourceCluster cluster, IntSupplier member, int commandBytes, double perSecond) {
        this.cluster = cluster;
        this.member = member;
        this.commandBytes = commandBytes;
        this.perSecond = perSecond;
        this.dueAt = (double) cluster.now();
        plan();
    }

    /** Changes the rate. A rate of 0 stops the client permanently. */
    void rate(double commandsPerSecond) {
        perSecond = commandsPerSecond;
    }

    Calls calls() {
        return new Calls(calls);
    }

    private void plan() {
        dueAt += (0.5 + cluster.random.nextDouble()) * 1e6 / perSecond;
        cluster.after((long) dueAt - cluster.now(), () -> {
            if (perSecond > 0) {
                calls.add(cluster.propose(
                        member.getAsInt(),
                        calls.size() % cluster.groups(),
                        commandBytes,
                        deadline == null ? cluster.deadline : deadline));
                plan();
            }
        });
    }
}
