package dev.multipaxos.testkit.sim;

import java.util.ArrayList;
import java.util.List;

/** Keeps a fixed number of commands pending in the first group, like the loop of an import. */
final class ClosedLoopClient {
    private final ResourceCluster cluster;
    private final List<Calls.Call> calls = new ArrayList<>();
    private final List<Calls.Call> open = new ArrayList<>();

    ClosedLoopClient(ResourceCluster cluster, int member, int commandBytes, int pending) {
        this.cluster = cluster;
        refill(member, commandBytes, pending);
    }

    private void refill(int member, int commandBytes, int pending) {
        open.removeIf(call -> call.endedAt >= 0);
        while (open.size() < pending) {
            Calls.Call call = cluster.propose(member, 0, commandBytes);
            open.add(call);
            calls.add(call);
        }
        cluster.after(10 * ResourceCluster.MILLI, () -> refill(member, commandBytes, pending));
    }

    Calls calls() {
        return new Calls(calls);
    }
}
