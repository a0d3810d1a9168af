package dev.multipaxos.transport.netty.server;

import java.time.Duration;

/** A way in which a member of a {@link MemoryCluster} is behind. It needs about ten seconds to catch up. */
enum Lag {
    LACKS_LOG,
    HAS_NOT_APPLIED;

    private static final Duration LIMIT = Duration.ofSeconds(10);
    private static final int SLOTS = 40;
    private static final int COMMAND_BYTES = 100_000;

    void cause(MemoryCluster<?> cluster, MemoryServer member) throws Exception {
        MemoryCaller caller = MemoryCaller.at(cluster.leader());
        if (this == HAS_NOT_APPLIED) {
            member.applyNanos = LIMIT.toNanos() / SLOTS;
            propose(cluster, caller, "x");
            return;
        }
        cluster.setCutOff(member, true);
        propose(cluster, caller, "x".repeat(COMMAND_BYTES));
        cluster.runFor(Duration.ofSeconds(2)); // The connections are replaced, which drops the frames in them.
        cluster.wires.forEach(wire -> wire.isSilent |= wire.to == member.id && wire.from != MemoryProcess.CLIENT);
        member.inboundBytesPerSecond = (long) SLOTS * COMMAND_BYTES / LIMIT.toSeconds();
        cluster.setCutOff(member, false);
        long chosen = cluster.leader().replica().chosenUpTo();
        cluster.await("the member knows its lag", LIMIT, () -> member.replica().knownUpTo() >= chosen);
        cluster.await("the member is connected", LIMIT, () -> cluster.isConnected(member));
    }

    private static void propose(MemoryCluster<?> cluster, MemoryCaller caller, String command) throws Exception {
        for (int slot = 0; slot < SLOTS; slot++) {
            cluster.await("a command", LIMIT, caller.propose(command)::isDone);
        }
    }
}
