package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.ResourceCluster.SECOND;

import dev.multipaxos.Limits;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.sender.ClientPort;
import dev.multipaxos.testkit.sim.SimulatedLink.Lane;
import java.time.Duration;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** A remote client of a {@link ResourceCluster}. It runs on a member's machine, and uses that machine's links. */
final class ResourceClient extends SimulatedClient {

    /** The transport's client waits this long for a leader that is slow but alive. */
    private static final long SILENCE_MICROS = 16 * SECOND;

    private static final long RETRY_MICROS = SECOND;

    /** The client's backoff between two copies of a command grows up to this time. */
    static final long RESEND_MICROS_MAX = ClientPort.RETRY_FACTOR_MAX * RETRY_MICROS;

    private final ResourceCluster cluster;
    private final int member;

    ResourceClient(ResourceCluster cluster, int member, int group) {
        super(
                cluster,
                new Settings(
                        cluster.node(member) instanceof ResourceHost host ? host.groupId(group) : 0,
                        Limits.SESSION_WINDOW,
                        RETRY_MICROS,
                        SILENCE_MICROS,
                        20 * SECOND),
                cluster.random.split());
        this.cluster = cluster;
        this.member = member;
    }

    void propose(Bytes command, Duration timeout, BiConsumer<@Nullable Long, @Nullable Throwable> outcome) {
        propose(
                command,
                timeout.toNanos() / 1_000,
                (result, failure) -> outcome.accept(
                        result == null ? null : CostlyMachine.results(cluster).decode(result), failure));
    }

    /** Like the transport's client, this one tries the servers in turn. */
    @Override
    SimulatedProcess serverAfter(SimulatedProcess left) {
        return cluster.node(left.id() % cluster.nodes().size() + 1);
    }

    /** The client's connection takes the lane of snapshots, so that it does not queue among the member's frames. */
    @Override
    void carry(int serverId, boolean isRequest, int bytes, Runnable arrival) {
        if (serverId == member) {
            arrival.run();
            return;
        }
        SimulatedLink link = cluster.network().link(isRequest ? member : serverId, isRequest ? serverId : member);
        if (link.reserve(Lane.BULK, bytes)) {
            link.send(Lane.BULK, bytes, time -> cluster.after(Math.max(0, time - cluster.now()), arrival));
        }
    }
}
