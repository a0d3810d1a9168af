package dev.multipaxos.runtime.node;

import dev.multipaxos.DurableStateMachine;
import dev.multipaxos.Member;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosException;
import dev.multipaxos.StoreFailedException;
import dev.multipaxos.runtime.base.config.JoinConfig;
import dev.multipaxos.runtime.base.config.NodeSettings;
import dev.multipaxos.runtime.cluster.startup.ClusterDiscovery;
import dev.multipaxos.runtime.cluster.startup.ClusterJoin;
import dev.multipaxos.runtime.cluster.startup.EarlyTransport;
import dev.multipaxos.runtime.cluster.startup.Launcher;
import dev.multipaxos.runtime.cluster.startup.StartCheck;
import dev.multipaxos.runtime.cluster.startup.StartupInfo;
import dev.multipaxos.runtime.group.GroupOpener;
import dev.multipaxos.runtime.group.Wiring;
import dev.multipaxos.runtime.state.execution.MachineLayers;
import dev.multipaxos.runtime.state.execution.Stateless;
import dev.multipaxos.runtime.state.store.Resources;
import dev.multipaxos.runtime.state.store.StoreLifecycle;
import dev.multipaxos.util.AddressParts;
import dev.multipaxos.util.ApplicationFailure;
import dev.multipaxos.util.CallOrigin;
import dev.multipaxos.util.FileErrors;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.wire.stored.ProtocolBuffers;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Starts a node: opens the storage, replays the journal, and starts the transport and the threads. A failed start
 * releases only the resources that it acquired itself, because the configured storage and transport may be in use by
 * another running node.
 */
public final class NodeStart {

    private NodeStart() {}

    /** Starts a node like {@link #start}, but in the background if the node must first find its cluster. */
    public static <C, R> Launcher<NodeRuntime<C, R>> launch(NodeSettings<C, R> settings) {
        JoinConfig join = settings.joinConfig();
        if (join == null || !join.isAutomatic()) {
            return Launcher.of(start(settings));
        }
        return Launcher.start(
                new ClusterDiscovery.Settings(
                        "node",
                        settings.options(),
                        settings.stateMachine() instanceof Stateless,
                        settings.stateMachine() instanceof DurableStateMachine),
                check(settings),
                new Launcher.Steps<>(
                        found -> start(settings.with(found)),
                        settings.listener()::stopped,
                        () -> closeStateMachine(settings)));
    }

    private static void closeStateMachine(NodeSettings<?, ?> settings) {
        AutoCloseable machine = StoreLifecycle.closeable(settings.stateMachine());
        if (machine != null) {
            Resources.close(machine, "the state machine");
        }
    }

    private static StartCheck check(NodeSettings<?, ?> settings) {
        Object machine = settings.stateMachine();
        return new StartCheck(
                settings.options(),
                StartCheck.Store.of("the state machine", machine, machine instanceof DurableStateMachine));
    }

    /**
     * Starts a node. A pending interrupt of the calling thread is deferred until the start ends. Application code runs
     * with its own class loader as the context class loader.
     *
     * @param <C> the command type
     * @param <R> the result type
     * @return the running node
     * @throws PaxosException.InvalidConfiguration if the state machine instance was already passed to another start;
     *     nothing was changed
     * @throws PaxosException.StartFailed if the start fails; all resources were released
     */
    public static <C, R> NodeRuntime<C, R> start(NodeSettings<C, R> configured) {
        NodeSettings<C, R> settings = configured;
        StateMachineReuseCheck.Use machine =
                StateMachineReuseCheck.use(MachineLayers.withoutProxy(settings.stateMachine()), settings.node());
        AtomicBoolean executed = new AtomicBoolean();
        Thread caller = Thread.currentThread();
        ClassLoader loader = caller.getContextClassLoader();
        caller.setContextClassLoader(settings.stateMachine().getClass().getClassLoader());
        boolean interrupted = Thread.interrupted(); // an interrupt would close the file channels
        boolean runs = false;
        // Once this is true, NodeRuntime closes the state machine, even if the NodeRuntime constructor fails.
        boolean hasRuntime = false;
        try {
            checkLibraries(settings);
            StartCheck check = check(settings);
            check.beforeOpen();
            JoinConfig joinConfig = settings.joinConfig();
            if (joinConfig != null) {
                settings = ClusterJoin.complete(settings, joinConfig);
            }
            NodeServiceLink<C, R> link = new NodeServiceLink<>(
                    settings.stateMachine(), settings.timing().callDeadline());
            StartupInfo start = StartupInfo.of(settings);
            int commandBytesMax = start.bootstrap().record().valueBytesMax();
            hasRuntime = true;
            NodeSettings<C, R> completed = settings;
            NodeRuntime<C, R> node = CallOrigin.STATE_MACHINE.call(() -> new NodeRuntime<>(
                    completed,
                    start,
                    Wiring.DIRECT,
                    new GroupOpener.Progress<>(executed, execution -> link.attach(execution, commandBytesMax))));
            run(settings, check, node, executed, link);
            machine.runs(node.group());
            runs = true;
            return node;
        } catch (Exception e) {
            if (e instanceof ApplicationFailure) { // Its message refers to the log.
                OneLineLog.of(NodeStart.class).error("node {} cannot start", settings.node(), e);
            }
            throw new PaxosException.StartFailed(
                    (settings.node() == 0 ? "the node" : "node " + settings.node()) + " cannot start: "
                            + FileErrors.explain(StoreFailedException.unwrap(e)),
                    e);
        } finally {
            if (!hasRuntime) {
                closeStateMachine(settings);
            }
            if (!runs) {
                machine.failed(executed.get());
                if (settings.transport() instanceof EarlyTransport early) {
                    // this start has already bound the transport's port in order to reach the seed addresses
                    early.close();
                }
            }
            caller.setContextClassLoader(loader);
            if (interrupted) {
                caller.interrupt();
            }
        }
    }

    /**
     * Checks the required libraries and, for a joining node, discovers its cluster.
     *
     * @return the completed settings, whose transport may already be running
     * @throws IOException if the cluster cannot be discovered; in that case, all resources have been released
     */
    public static <C, R> NodeSettings<C, R> complete(NodeSettings<C, R> configured) throws IOException {
        checkLibraries(configured);
        JoinConfig joinConfig = configured.joinConfig();
        return joinConfig == null || (joinConfig.bootstrapRecord().length() > 0 && !joinConfig.isAutomatic())
                ? configured
                : ClusterJoin.complete(configured, joinConfig);
    }

    /** Checks, before the first write, that the libraries supplied by the application are present and compatible. */
    static void checkLibraries(NodeSettings<?, ?> settings) throws IOException {
        try {
            OneLineLog log = OneLineLog.of(NodeStart.class);
            JoinConfig joinConfig = settings.joinConfig();
            String unreachable = joinConfig == null
                    ? unreachable(settings.node(), settings.options().listenAddress(), settings.membership())
                    : unreachable(joinConfig.address(), joinConfig.seeds());
            if (!unreachable.isEmpty()) {
                log.warn(unreachable);
            }
        } catch (LinkageError e) {
            throw new IOException(
                    "the library needs SLF4J 1.7.36 or later (org.slf4j:slf4j-api) on the class path: " + e, e);
        }
        ProtocolBuffers.check();
        settings.transport().check();
    }

    /** Returns why other members cannot reach a node at its bind address, or an empty string if no problem is known. */
    static String unreachable(int node, String bind, Membership membership) {
        List<Member> elsewhere = new ArrayList<>(membership.members());
        elsewhere.removeIf(member -> member.id() == node || AddressParts.isLoopback(member.address()));
        return elsewhere.isEmpty() || !AddressParts.isLoopback(bind)
                ? ""
                : "node " + node + " listens on " + bind + ", where only its own machine can reach it, but members "
                        + elsewhere
                        + " are on other machines: correct its address in the member list, or set the listen"
                        + " address with bind(\"0.0.0.0:port\")";
    }

    /** Returns why other members cannot reach a node at its advertised address; empty if no problem is known. */
    static String unreachable(String address, List<String> seeds) {
        List<String> elsewhere =
                seeds.stream().filter(seed -> !AddressParts.isLoopback(seed)).toList();
        return elsewhere.isEmpty() || !AddressParts.isLoopback(address)
                ? ""
                : "this node advertises the address " + address + ", where only its own machine can reach it, but "
                        + elsewhere
                        + " are on other machines: pass cluster(…) or join(…) an address that they can reach,"
                        + " and set the listen address with bind(\"0.0.0.0:port\") if it differs";
    }

    /** Runs an assembled node. Closes the node if it fails to start. */
    private static <C, R> void run(
            NodeSettings<C, R> settings,
            StartCheck check,
            NodeRuntime<C, R> node,
            AtomicBoolean executed,
            NodeServiceLink<C, R> link)
            throws IOException {
        try {
            listen(node, check);
            link.connect(node.group());
            executed.set(true); // the first threads may execute commands even if a later thread fails to start
            node.run(); // the last step, so that an earlier failure leaves only storage and transport to close
        } catch (Throwable failure) {
            release(failure, node::close);
            // port 0 means that the transport was not started, or that another node started it
            if (node.group().status().port() != 0) {
                release(failure, settings.transport()::close);
            }
            throw failure;
        }
    }

    /** Checks the stored membership, starts the transport and connects to the other members. */
    public static void listen(NodeRuntime<?, ?> node, StartCheck check) throws IOException {
        node.group()
                .warnOf(check.afterReplay(
                        node.group().network().addresses().members().values()));
        try {
            node.listen();
        } catch (IOException e) {
            String usual = "If another process or an unclosed node listens there, stop it; if the address does not"
                    + " belong to this machine, set the listen address with bind(\"0.0.0.0:port\")";
            throw new IOException(e.getMessage() + ". " + FileErrors.remedy(e, usual), e);
        }
    }

    private static void release(Throwable failure, Runnable close) {
        try {
            close.run();
        } catch (RuntimeException | Error e) {
            failure.addSuppressed(e);
        }
    }
}
