package dev.multipaxos.testkit.sim;

import static java.util.Objects.requireNonNull;

import dev.multipaxos.ChangeFeed;
import dev.multipaxos.Codec;
import dev.multipaxos.GroupType;
import dev.multipaxos.LeaderTerm;
import dev.multipaxos.Limits;
import dev.multipaxos.Timing;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.cluster.startup.Launcher;
import dev.multipaxos.runtime.group.GroupRuntime;
import dev.multipaxos.runtime.group.LeaderWork;
import dev.multipaxos.runtime.host.HostedGroup;
import dev.multipaxos.runtime.host.HostedScope;
import dev.multipaxos.runtime.node.NodeScope;
import dev.multipaxos.testkit.sim.AutomaticProcess.Config;
import dev.multipaxos.wire.locks.LockCall;
import dev.multipaxos.wire.locks.LockReply;
import dev.multipaxos.wire.locks.LockRequest;
import dev.multipaxos.wire.locks.LockResponse;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** A node, or a host with one group, that runs a {@link JobMachine}. */
final class JobProcess extends DiscoveredProcess<Job, Bytes> {
    static final String GROUP = "jobs";
    static final Duration DEADLINE = Duration.ofSeconds(5);

    /** The number of calls that may be pending at one replica. */
    static final int CALLS_MAX = 256;

    /** A machine's configuration, and the data that survives the end of a process. */
    record Machine(Config config, Map<Integer, JobMachine.Database> databases) {
        Machine(Config config) {
            this(config, new HashMap<>());
        }
    }

    final Machine machine;
    private final LongSupplier nanos;
    private @Nullable SimulatedScope<Job, Bytes> scope;
    private CompletableFuture<Void> registration = new CompletableFuture<>();

    /**
     * Starts a process.
     *
     * @param slotsPerCommit how often the state machine commits to its own store; 0 if it relies on snapshots instead
     */
    JobProcess(
            Machine machine,
            boolean isHost,
            int slotsPerCommit,
            JobHistory history,
            AddressNetwork network,
            SplittableRandom random) {
        super(
                machine.config(),
                machine.config().address(),
                application(machine, isHost, slotsPerCommit, history),
                false,
                network,
                random);
        this.machine = machine;
        this.nanos = network::nanoTime;
    }

    private static Application<Job, Bytes> application(
            Machine machine, boolean isHost, int slotsPerCommit, JobHistory history) {
        GroupType.Factory<JobMachine.Stored> stored = (name, store) -> new JobMachine.Stored(
                history, machine.databases().computeIfAbsent(store, none -> new JobMachine.Database()), slotsPerCommit);
        GroupType<?, Job, Bytes> type = slotsPerCommit == 0
                ? GroupType.of(GROUP, name -> new JobMachine(history), Job.CODEC, Codec.bytes())
                : GroupType.stored(GROUP, stored, Job.CODEC, Codec.bytes());
        // A group may use a quarter of its host's limit.
        Limits limits = Limits.defaults().withAlpha(16).withRing(64).withPendingCalls(CALLS_MAX * (isHost ? 4 : 1));
        JobMachine ofNode = slotsPerCommit == 0 ? new JobMachine(history) : stored.make(GROUP, 0);
        return new Application<>(type, isHost ? null : ofNode, limits, Timing.defaults());
    }

    /** {@return this process's member of the group; null while it has none} */
    @Nullable
    GroupRuntime<Job, Bytes> replica() {
        if (!isRunning() || !hasId()) {
            return null;
        } else if (!isHost) {
            return node().group();
        }
        HostedGroup<?, Job, Bytes> group = hosted();
        HostedGroup.Open<?, Job, Bytes> open = group == null ? null : group.running();
        return open == null ? null : open.node();
    }

    private @Nullable HostedGroup<?, Job, Bytes> hosted() {
        return host().calls().find(application.type(), GROUP);
    }

    /** {@return why the process, its replica or its leader work has stopped by itself; null if none has} */
    @Nullable
    Throwable failure() {
        if (isRunning() && registration.isDone()) {
            return registration
                    .handle((none, cause) -> new AssertionError("the work has ended: " + cause, cause))
                    .join();
        }
        HostedGroup<?, ?, ?> group = isHost && isRunning() && hasId() ? hosted() : null;
        return group == null ? refusal() : group.failure();
    }

    ChangeFeed<Job> changeFeed() {
        return ChangeFeed.by(requireNonNull(replica())::feed, Job.CODEC, DEADLINE);
    }

    CompletableFuture<LockReply> lock(LockRequest request) {
        return requireNonNull(replica())
                .feed(LockCall.of(request).encode(), DEADLINE)
                .thenApply(LockResponse::decode)
                .thenApply(response -> requireNonNull(response.reply(), response.problem()));
    }

    /** Registers the work once, as soon as the process has an id, and afterwards runs the work's tasks that are due. */
    void superviseWork(Consumer<LeaderTerm<Job, Bytes>> work) {
        if (!isRunning() || !hasId()) {
            return;
        } else if (scope == null) {
            scope = new SimulatedScope<>(
                    isHost
                            ? new HostedScope<>(Launcher.of(host()).runtime(), application.type(), GROUP)
                            : new NodeScope<>(Launcher.of(node().runtime()).runtime()),
                    nanos);
            registration = LeaderWork.start(scope, work, DEADLINE).ended();
        }
        scope.runDueTasks();
    }
}
