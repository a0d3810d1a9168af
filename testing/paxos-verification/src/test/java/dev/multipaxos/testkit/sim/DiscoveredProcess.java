package dev.multipaxos.testkit.sim;

import static java.util.Objects.requireNonNull;

import dev.multipaxos.GroupType;
import dev.multipaxos.HostListener;
import dev.multipaxos.Limits;
import dev.multipaxos.Members;
import dev.multipaxos.NodeHealth;
import dev.multipaxos.NodeListener;
import dev.multipaxos.NodeStatus;
import dev.multipaxos.PaxosException;
import dev.multipaxos.Retention;
import dev.multipaxos.StateMachine;
import dev.multipaxos.Timing;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.base.config.JoinConfig;
import dev.multipaxos.runtime.base.config.MemberOptions;
import dev.multipaxos.runtime.base.config.NodeSettings;
import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.runtime.cluster.startup.ClusterDiscovery;
import dev.multipaxos.runtime.group.Wiring;
import dev.multipaxos.runtime.host.HostRuntime;
import dev.multipaxos.runtime.host.HostSettings;
import dev.multipaxos.runtime.host.workers.WorkerPool;
import dev.multipaxos.runtime.node.NodeStart;
import dev.multipaxos.runtime.node.SteppedNode;
import dev.multipaxos.runtime.state.execution.WitnessStateMachine;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.testkit.sim.AutomaticProcess.Config;
import dev.multipaxos.wire.BootstrapConfig;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One run of a node or a host that was started with {@code cluster(…)}. It runs the real code, without threads.
 *
 * @param <C> the command type
 * @param <R> the result type
 */
class DiscoveredProcess<C, R> {
    private static final Retention TRIMS_OFTEN = Retention.defaults()
            .withSnapshotEveryBytes(16 << 10)
            .withKeepBytes(0)
            .withUnverifiedSnapshotLogBytes(0);

    /**
     * What the application supplies.
     *
     * @param type the type of a host's groups, whose codecs a node also uses
     * @param machine the state machine of a node; null for a host
     */
    record Application<C, R>(
            GroupType<?, C, R> type,
            @Nullable StateMachine<C, R> machine,
            Limits limits,
            Timing timing,
            boolean isWitness) {

        Application(GroupType<?, C, R> type, @Nullable StateMachine<C, R> machine, Limits limits, Timing timing) {
            this(type, machine, limits, timing, false);
        }
    }

    final Config config;
    final boolean isHost;
    final Application<C, R> application;
    private final AddressNetwork network;
    private final AddressNetwork.Endpoint transport;
    private final FileStorage storage;
    private @Nullable ClusterDiscovery discovery;
    private @Nullable SteppedNode<?, ?> node;
    private @Nullable HostRuntime host;
    private PaxosException.@Nullable StorageRefused refusal;
    private boolean isRunning = true;
    private boolean isFrozen;

    DiscoveredProcess(
            Config config,
            String bind,
            Application<C, R> application,
            boolean forgetsRefusal,
            AddressNetwork network,
            SplittableRandom random) {
        this(config, bind, application, network, random, options -> options.forgetRefusal = forgetsRefusal);
    }

    /** Starts a process whose options the caller has adjusted. */
    DiscoveredProcess(
            Config config,
            String bind,
            Application<C, R> application,
            AddressNetwork network,
            SplittableRandom random,
            Consumer<MemberOptions> adjustment) {
        this.application = application;
        this.config = config;
        this.isHost = application.machine() == null;
        this.network = network;
        this.transport = network.new Endpoint();
        this.storage =
                FileStorage.on(config.disk(), Runnable::run, random::nextLong).withSegmentBytes(32 << 10);
        MemberOptions options = new MemberOptions();
        options.joinConfig = new JoinConfig(
                config.address(), Bytes.EMPTY, List.of(), config.list(), isHost ? "" : config.zone(), "meta");
        options.allowBootstrap = config.allowsBootstrap() ? null : Boolean.FALSE;
        options.group = isHost ? BootstrapConfig.CATALOG : 1;
        options.bind = bind;
        options.storage = storage;
        options.transport = transport;
        options.timing = application.timing();
        options.limits = application.limits();
        options.retention = TRIMS_OFTEN;
        options.groupsMax = 100;
        adjustment.accept(options);
        guarded(() -> {
            discovery = ClusterDiscovery.begin(
                    new ClusterDiscovery.Settings("process", options, application.isWitness(), false), network);
            if (discovery == null) {
                open(options);
            }
        });
    }

    private void open(MemberOptions found) throws IOException {
        discovery = null;
        MemberOptions options = found.with(copy -> copy.bind = config.address());
        if (isHost) {
            host = HostRuntime.open(
                    new HostSettings(
                            options,
                            List.of(application.type()),
                            new HostListener() {},
                            null,
                            config.zone(),
                            application.isWitness()),
                    network);
        } else {
            NodeSettings<?, ?> settings = application.isWitness()
                    ? new NodeSettings<>(
                            options,
                            new NodeListener() {},
                            new WitnessStateMachine(),
                            WitnessStateMachine.CODEC,
                            WitnessStateMachine.CODEC)
                    : new NodeSettings<>(
                            options,
                            new NodeListener() {},
                            requireNonNull(application.machine()),
                            application.type().commands(),
                            application.type().answers());
            node = SteppedNode.start(NodeStart.complete(settings), new Wiring() {
                @Override
                public TimeSource time() {
                    return network;
                }
            });
        }
    }

    // ---- steps

    /** Does all the work that is due. */
    void step() {
        guarded(() -> {
            if (discovery != null) {
                MemberOptions found = discovery.poll(network.nanoTime());
                if (found != null) {
                    open(found);
                }
            } else if (node != null) {
                step(node);
            } else if (host != null) {
                step(host);
            }
        });
    }

    private void step(SteppedNode<?, ?> stepped) throws IOException {
        while (stepped.hasEvents() || stepped.nextTickNanos() <= network.nanoTime()) {
            stepped.turn();
            while (stepped.hasRecords()) {
                stepped.write();
                stepped.sync();
            }
            while (stepped.hasChosen()) {
                stepped.execute(64);
            }
            while (stepped.hasCatchUpRequests()) {
                stepped.serveCatchUpRequest();
            }
            while (stepped.hasCaptured()) {
                stepped.writeSnapshot();
            }
            if (stepped.hasTransfers()) {
                stepped.transfer();
            }
        }
    }

    private void step(HostRuntime stepped) throws IOException {
        while (stepped.hasEvents() || stepped.nextTickNanos() <= network.nanoTime()) {
            Throwable failure = stepped.turn();
            if (failure != null) {
                throw new AssertionError(this + " stops", failure);
            }
            while (stepped.storage().hasWork()) {
                stepped.storage().write();
                stepped.storage().sync();
            }
            for (WorkerPool pool : stepped.pools()) {
                for (int left = 64; left > 0 && pool.hasWork(); left--) {
                    pool.work();
                }
            }
        }
    }

    /** Does the periodic work of an idle journal thread, such as measuring the free space. */
    void idle() {
        guarded(node != null ? node::idle : host().storage()::idle);
    }

    /** Runs a step. The only acceptable reason to stop is that the other members refuse the directory. */
    private void guarded(HostThreads.Work work) {
        try {
            if (isRunning && !isFrozen) {
                work.run();
            }
        } catch (PaxosException.StorageRefused refused) {
            refusal = refused;
            kill();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Stops the process for good, but leaves its connections open. */
    void freeze() {
        isFrozen = true;
    }

    /** Shuts the process down cleanly. */
    void stop() {
        guarded(node != null ? node::close : host()::close);
        kill();
    }

    void kill() {
        if (isRunning) {
            isRunning = false;
            transport.close();
            config.disk().release();
        }
    }

    // ---- what an application and an operator see

    boolean isRunning() {
        return isRunning;
    }

    PaxosException.@Nullable StorageRefused refusal() {
        return refusal;
    }

    /** {@return why the process has no id yet; empty if it has one} */
    String waitingReason() {
        return discovery == null ? "" : discovery.reason();
    }

    boolean hasId() {
        return node != null || host != null;
    }

    int id() {
        return status().node();
    }

    NodeStatus status() {
        return node != null ? node.status() : host().status().catalog();
    }

    List<Integer> members() {
        return status().membership().members();
    }

    NodeHealth health() {
        return node != null ? node.status().health() : host().status().health();
    }

    boolean isReady() {
        return isRunning && hasId() && health().isReady();
    }

    @SuppressWarnings("unchecked") // Only a witness has other types, and it accepts no commands.
    SteppedNode<C, R> node() {
        return (SteppedNode<C, R>) requireNonNull(node);
    }

    HostRuntime host() {
        return requireNonNull(host);
    }

    /** {@return the membership changes of a node} */
    Members changes() {
        return Members.by(requireNonNull(node)::changeMembers);
    }

    /** Does what the guide tells an operator to do about a lost member whose successor has another address. */
    CompletableFuture<?> replace(int lost, int successor) {
        return node != null
                ? changes().replace(lost, successor).future()
                : host().calls().retire(lost);
    }

    @Override
    public String toString() {
        return config.address() + " "
                + (!isRunning
                        ? "has ended: " + refusal
                        : discovery != null
                                ? "waits: " + discovery.reason()
                                : hasId() ? "is " + id() + " of " + members() + ", " + health() : "starts");
    }
}
