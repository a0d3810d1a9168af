package dev.multipaxos.testkit.sim;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Makes a command and a read at each node of a healed cluster, and repeats the calls that fail. The first calls have a
 * short deadline, and are repeated only once all nodes have caught up. A lagging node keeps resending a pending
 * command, which would outdate the snapshots that slow transfers bring to it.
 */
final class HealedCalls {
    private final Clients clients;
    private final List<SimulatedNode> healed;
    private final List<SimulatedNode> proposing;
    private final List<SimulatedNode> reading;
    private final long intervalMicros;
    private final long patienceMicros;
    private long calledAt = -1;

    /**
     * Creates the calls without making them.
     *
     * @param intervalMicros the deadline of the first calls, and the shortest time between two attempts
     * @param patienceMicros the deadline of the later calls
     */
    HealedCalls(Clients clients, List<SimulatedNode> healed, long intervalMicros, long patienceMicros) {
        this.clients = clients;
        this.healed = healed;
        this.proposing = new ArrayList<>(healed);
        this.reading = new ArrayList<>(healed);
        this.intervalMicros = intervalMicros;
        this.patienceMicros = patienceMicros;
    }

    /** Makes the calls that are due. Returns whether all have succeeded, and all nodes have caught up. */
    boolean areServed(long now) {
        if (calledAt < 0) {
            calledAt = now;
            call(healed, intervalMicros);
        } else if (now - calledAt >= intervalMicros && areCaughtUp()) {
            calledAt = now;
            call(clients.withoutCalls(healed), patienceMicros);
        }
        return proposing.isEmpty() && reading.isEmpty() && areCaughtUp();
    }

    private boolean areCaughtUp() {
        return healed.stream().allMatch(SimulatedNode::isCaughtUp);
    }

    private void call(List<SimulatedNode> nodes, long deadlineMicros) {
        Duration deadline = Duration.ofNanos(1_000 * deadlineMicros);
        for (SimulatedNode node : nodes) {
            if (proposing.contains(node)) {
                clients.propose(node, deadline, () -> proposing.remove(node));
            }
        }
        for (SimulatedNode node : nodes) {
            if (reading.contains(node)) {
                clients.read(node, deadline, () -> reading.remove(node));
            }
        }
    }
}
