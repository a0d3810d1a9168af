package dev.multipaxos.testkit.sim;

import static java.util.Objects.requireNonNull;

import dev.multipaxos.Codec;
import dev.multipaxos.NodeHealth;
import dev.multipaxos.NodeListener;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Replica;
import dev.multipaxos.runtime.base.config.MemberOptions;
import dev.multipaxos.runtime.base.config.NodeSettings;
import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.runtime.group.GroupRuntime;
import dev.multipaxos.runtime.group.Wiring;
import dev.multipaxos.runtime.node.SteppedNode;
import dev.multipaxos.spi.DurableStorage;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A standalone node of a {@link ResourceCluster}. Its only group has the number 0. */
final class ResourceNode extends ResourceProcess {

    private @Nullable SteppedNode<Bytes, Long> node;

    ResourceNode(ResourceCluster cluster, int id) {
        super(cluster, id);
    }

    private SteppedNode<Bytes, Long> node() {
        return requireNonNull(node, "the node was never started");
    }

    @Override
    void open(DurableStorage disk) throws IOException {
        MemberOptions options = new MemberOptions();
        options.id = id();
        options.membership = cluster.membership();
        options.bind = "any:1";
        options.storage = disk;
        options.transport = transport();
        options.timing = cluster.timing;
        options.limits = cluster.limits;
        options.retention = cluster.retention;
        options.priority = priority;
        SteppedNode<Bytes, Long> started = SteppedNode.start(
                new NodeSettings<>(
                        options,
                        new NodeListener() {},
                        CostlyMachine.of(this, 0),
                        Codec.bytes(),
                        CostlyMachine.results(cluster)),
                new Wiring() {
                    @Override
                    public TimeSource time() {
                        return clock();
                    }
                });
        node = started;
        addApplyThread(started::hasChosen, () -> started.execute(Integer.MAX_VALUE));
        addThread(BACKGROUND_STEP_MICROS, started::hasCatchUpRequests, started::serveCatchUpRequest);
        addThread(BACKGROUND_STEP_MICROS, started::hasCaptured, started::writeSnapshot);
        addThread(BACKGROUND_STEP_MICROS, started::hasTransfers, started::transfer);
    }

    @Override
    boolean hasMail() {
        return node().hasEvents();
    }

    @Override
    long nextTickNanos() {
        return node().nextTickNanos();
    }

    @Override
    void turn() {
        node().turn();
    }

    @Override
    boolean hasRecords() {
        return node().hasRecords();
    }

    @Override
    void write() throws IOException {
        node().write();
    }

    @Override
    void sync() throws IOException {
        node().sync();
    }

    @Override
    void idle() throws IOException {
        node().idle();
    }

    @Override
    Replica replica(int group) {
        return node().replica();
    }

    @Override
    CompletableFuture<Long> propose(int group, Bytes command, Duration deadline) {
        return node().propose(command, deadline);
    }

    @Override
    CompletableFuture<Long> snapshot(int group) {
        return node().snapshot();
    }

    boolean holdsLease() {
        return node().holdsLease();
    }

    @Override
    CompletableFuture<Integer> transferLeadership(int group, int to) {
        return node().transferLeadership(to, cluster.deadline);
    }

    @Override
    GroupRuntime<Bytes, Long> group(int group) {
        return node().group();
    }

    @Override
    Duration executing(int group) {
        return node().status().log().executing();
    }

    @Override
    NodeHealth health() {
        return node().status().health();
    }
}
