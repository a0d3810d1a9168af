package dev.multipaxos.runtime;

import dev.multipaxos.Member;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosException;
import dev.multipaxos.runtime.execution.AgreedLevels;
import dev.multipaxos.runtime.execution.ChosenMembers;
import dev.multipaxos.runtime.execution.Execution;
import dev.multipaxos.runtime.execution.SlotExecution;
import dev.multipaxos.runtime.journal.DamageWatch;
import dev.multipaxos.runtime.loop.Joining;
import dev.multipaxos.runtime.loop.Mailbox;
import dev.multipaxos.runtime.loop.NodeSettings;
import dev.multipaxos.runtime.peer.Address;
import dev.multipaxos.runtime.peer.Founding;
import dev.multipaxos.runtime.session.Sessions;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.wire.ProtocolBuffers;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * How a node comes to run: storage, replay, transport, threads. A start that fails gives back what it has taken itself,
 * and touches nothing else: storage and transport may be those of a node that runs.
 */
public final class NodeStart {

    private NodeStart() {}

    /**
     * Starts a node: storage, replay, transport, threads. An interrupt of the calling thread that came before waits
     * until it is done; the application's code finds its own class loader.
     *
     * @param told what it was told
     * @param <C> commands
     * @param <R> their answers
     * @return the running node
     * @throws PaxosException.InvalidConfiguration if the state machine belongs to another start; nothing was touched
     * @throws PaxosException.StartFailed if it cannot; everything was released
     */
    public static <C, R> NodeRuntime<C, R> start(NodeSettings<C, R> told) {
        NodeSettings<C, R> settings = told;
        UsedMachines.Use machine = UsedMachines.use(settings.stateMachine(), settings.node());
        AtomicBoolean executed = new AtomicBoolean();
        Thread caller = Thread.currentThread();
        ClassLoader loader = caller.getContextClassLoader();
        caller.setContextClassLoader(settings.stateMachine().getClass().getClassLoader());
        boolean interrupted = Thread.interrupted(); // it would close the files
        boolean runs = false;
        try {
            checkLibraries(settings);
            Joining joining = settings.joining();
            if (joining != null) {
                settings = JoinStart.complete(settings, joining);
            }
            NodeRuntime<C, R> node = open(settings, Wiring.DIRECT, executed);
            run(settings, node, executed);
            machine.runs(node);
            runs = true;
            return node;
        } catch (Exception e) {
            throw new PaxosException.StartFailed(
                    (settings.node() == 0 ? "the node" : "node " + settings.node()) + " cannot start: "
                            + Objects.requireNonNullElse(e.getMessage(), e.toString()),
                    e);
        } finally {
            if (!runs) {
                machine.failed(executed.get());
                if (settings.transport() instanceof EarlyTransport early) {
                    early.close(); // this start has bound its port, to reach the seeds
                }
            }
            caller.setContextClassLoader(loader);
            if (interrupted) {
                caller.interrupt();
            }
        }
    }

    /** Before anything is written: what the application brings may be missing, or have another version. */
    static void checkLibraries(NodeSettings<?, ?> settings) throws IOException {
        try {
            Logger log = LoggerFactory.getLogger(NodeStart.class);
            Joining joining = settings.joining();
            String unreachable = joining == null
                    ? unreachable(settings.node(), settings.bind(), settings.membership())
                    : unreachable(joining.address(), joining.seeds());
            if (!unreachable.isEmpty()) {
                log.warn(unreachable);
            }
        } catch (LinkageError e) {
            throw new IOException("the library needs SLF4J 2 (org.slf4j:slf4j-api) on the class path: " + e, e);
        }
        ProtocolBuffers.check();
        settings.transport().check();
    }

    /**
     * Says why other members cannot reach a node at the address where it listens; empty if nothing is known against it.
     */
    static String unreachable(int node, String bind, Membership membership) {
        List<Member> elsewhere = membership.members().stream()
                .filter(member -> member.id() != node && !Address.isLoopback(member.address()))
                .toList();
        return elsewhere.isEmpty() || !Address.isLoopback(bind)
                ? ""
                : "node " + node + " listens on " + bind + ", where only its own machine can reach it, and members "
                        + elsewhere
                        + " are elsewhere: correct its own address in the list of members, or say where it listens with"
                        + " bind(\"0.0.0.0:port\")";
    }

    /** Says why other members cannot reach a node where it tells them that it is; empty if nothing is known against it. */
    static String unreachable(String address, List<String> seeds) {
        List<String> elsewhere =
                seeds.stream().filter(seed -> !Address.isLoopback(seed)).toList();
        return elsewhere.isEmpty() || !Address.isLoopback(address)
                ? ""
                : "this node tells the members that it can be reached at " + address
                        + ", where only its own machine can reach it, and " + elsewhere
                        + " are elsewhere: give join(…) the address at which they find this machine, and say where it listens with"
                        + " bind(\"0.0.0.0:port\") if that is another";
    }

    /** Lets a node run that was put together, or takes it apart again. */
    private static void run(NodeSettings<?, ?> settings, NodeRuntime<?, ?> node, AtomicBoolean executed)
            throws IOException {
        try {
            listen(node);
            executed.set(true); // by the first threads, if a later one cannot be had
            node.run(); // last: until its threads run, whatever fails leaves nothing behind but the ports
        } catch (Throwable failure) {
            release(failure, node::close);
            if (node.status().port() != 0) { // else the transport was not started, or by another node
                release(failure, settings.transport()::close);
            }
            throw failure;
        }
    }

    static void listen(NodeRuntime<?, ?> node) throws IOException {
        try {
            node.listen();
        } catch (IOException e) {
            throw new IOException(
                    e.getMessage()
                            + ". If something listens there, another process or a node that was not closed, end that;"
                            + " if the address is none of this machine's, give one to listen on with bind(\"0.0.0.0:port\")",
                    e);
        }
    }

    /**
     * Opens the storage, executes what it holds, and puts a node together that does nothing yet.
     *
     * @throws StorageException if the storage cannot be had or read
     */
    static <C, R> NodeRuntime<C, R> open(NodeSettings<C, R> settings, Wiring wiring) throws StorageException {
        return open(settings, wiring, new AtomicBoolean());
    }

    private static <C, R> NodeRuntime<C, R> open(NodeSettings<C, R> settings, Wiring wiring, AtomicBoolean executed)
            throws StorageException {
        DurableStorage storage = settings.storage();
        Founding founding = Founding.of(settings);
        DurableStorage.Identity identity = storage.open(settings.node(), founding.encoded());
        try { // from here on the storage is this start's
            Execution<C, R> execution = new Execution<>(
                    settings.stateMachine(),
                    settings.commands(),
                    settings.answers(),
                    new Sessions(wiring.sessions()),
                    new AgreedLevels(settings.node(), Founding.levels(settings, founding.record())),
                    new ChosenMembers(ProtocolNumbers.configuration(founding.record())));
            SlotExecution slots = wiring.execution(execution);
            Mailbox<Inbox> mailbox = new Mailbox<>(settings.limits().arrivingBytes());
            storage.watch(new DamageWatch(settings.group(), mailbox));
            Recovered recovered =
                    new StorageStart(settings, founding, execution, slots, executed).recover(identity, wiring.time());
            return new NodeRuntime<>(settings, wiring, recovered, execution, slots, mailbox);
        } catch (Throwable failure) {
            release(failure, storage::close);
            throw failure;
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
