package dev.multipaxos.testkit.sim;

import static java.util.Objects.requireNonNull;

import dev.multipaxos.Codec;
import dev.multipaxos.GroupType;
import dev.multipaxos.HostListener;
import dev.multipaxos.NodeHealth;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Replica;
import dev.multipaxos.runtime.base.config.MemberOptions;
import dev.multipaxos.runtime.group.GroupRuntime;
import dev.multipaxos.runtime.host.HostRuntime;
import dev.multipaxos.runtime.host.HostSettings;
import dev.multipaxos.runtime.host.HostedGroup;
import dev.multipaxos.runtime.host.workers.WorkerPool;
import dev.multipaxos.spi.DurableStorage;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A host of a {@link ResourceCluster}, with two apply threads. A group's name is its number. */
final class ResourceHost extends ResourceProcess {

    private static final int GROUPS_MAX = 1_000;

    private final GroupType<CostlyMachine, Bytes, Long> type = GroupType.of(
            "costly",
            name -> CostlyMachine.of(this, Integer.parseInt(name)),
            Codec.bytes(),
            CostlyMachine.results(cluster));
    private @Nullable HostRuntime runtime;

    ResourceHost(ResourceCluster cluster, int id) {
        super(cluster, id);
    }

    HostRuntime runtime() {
        return requireNonNull(runtime, "the host was never started");
    }

    @Override
    void open(DurableStorage disk) throws IOException {
        HostListener listener = new HostListener() {
            @Override
            public void groupStopped(String group, Throwable cause) {
                cluster.found(new AssertionError("group " + group + " stops on host " + id(), cause));
            }
        };
        MemberOptions options = new MemberOptions();
        options.id = id();
        options.membership = cluster.membership();
        options.bind = "any:1";
        options.storage = disk;
        options.transport = transport();
        options.timing = cluster.timing;
        options.limits = cluster.limits;
        options.retention = cluster.retention;
        options.groupsMax = GROUPS_MAX;
        runtime = HostRuntime.open(new HostSettings(options, List.of(type), listener, null, "", false), clock());
        for (WorkerPool pool : runtime.pools()) {
            if (pool.name().equals("apply")) {
                addApplyThread(pool::hasWork, pool::work);
                addApplyThread(pool::hasWork, pool::work);
            } else if (pool.name().equals("check")) {
                addApplyThread(pool::hasWork, pool::work);
            } else {
                addThread(STEP_MICROS, pool::hasWork, pool::work);
            }
        }
    }

    CompletableFuture<Integer> create(int group) {
        return runtime()
                .calls()
                .create(type, String.valueOf(group), cluster.nodes().size());
    }

    CompletableFuture<Integer> prefer(int group, int leader) {
        return runtime().calls().prefer(String.valueOf(group), leader);
    }

    private HostedGroup.@Nullable Open<CostlyMachine, Bytes, Long> running(int group) {
        HostedGroup<CostlyMachine, Bytes, Long> found = runtime().calls().find(type, String.valueOf(group));
        return found == null ? null : found.running();
    }

    int groupId(int group) {
        return requireNonNull(runtime().catalog().group(String.valueOf(group))).id();
    }

    @Override
    GroupRuntime<Bytes, Long> group(int group) {
        return requireNonNull(running(group), "the group is not open").node();
    }

    @Override
    boolean hasMail() {
        return runtime().hasEvents();
    }

    @Override
    long nextTickNanos() {
        return runtime().nextTickNanos();
    }

    @Override
    void turn() {
        Throwable failure = runtime().turn();
        if (failure != null) {
            throw new AssertionError("host " + id() + " stops", failure);
        }
    }

    @Override
    boolean hasRecords() {
        return runtime().storage().hasWork();
    }

    @Override
    void write() throws IOException {
        runtime().storage().write();
    }

    @Override
    void sync() throws IOException {
        runtime().storage().sync();
    }

    @Override
    void idle() throws IOException {
        runtime().storage().idle();
    }

    @Override
    @Nullable
    Replica replica(int group) {
        HostedGroup.Open<CostlyMachine, Bytes, Long> open = running(group);
        return open == null ? null : open.node().replica();
    }

    @Override
    CompletableFuture<Long> propose(int group, Bytes command, Duration deadline) {
        return group(group).propose(command, deadline);
    }

    @Override
    CompletableFuture<Long> snapshot(int group) {
        return group(group).snapshot();
    }

    @Override
    CompletableFuture<Integer> transferLeadership(int group, int to) {
        return group(group).transferLeadership(to, cluster.deadline);
    }

    @Override
    Duration executing(int group) {
        return requireNonNull(runtime().calls().find(type, String.valueOf(group)))
                .status()
                .executing();
    }

    @Override
    NodeHealth health() {
        return runtime().status().health();
    }
}
