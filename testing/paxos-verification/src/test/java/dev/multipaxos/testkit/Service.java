package dev.multipaxos.testkit;

import dev.multipaxos.Codec;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.StateMachine;
import dev.multipaxos.Timing;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.transport.netty.PaxosClient;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntFunction;
import java.util.function.Supplier;

/**
 * Runs three members and a client, all connected over local sockets. The members can use any state machine.
 *
 * @param <C> the type of commands
 * @param <R> the type of results
 */
final class Service<C, R> implements AutoCloseable {

    private static final Timing TIMING = Timing.defaults();

    final List<PaxosNode<C, R>> nodes = new ArrayList<>();
    final PaxosClient<C, R> client;
    private final List<MemoryStorage> disks = List.of(new MemoryStorage(), new MemoryStorage(), new MemoryStorage());
    private final String[] addresses = new String[3];
    private final Supplier<StateMachine<C, R>> machines;
    private final IntFunction<Codec<C>> commands;
    private final Codec<R> answers;

    /**
     * Starts the members and the client.
     *
     * @param machines creates a state machine for each start of a member
     * @param commands returns the command codec for a member id, or for the client if the id is 0
     * @param answers the result codec of all members and the client
     */
    Service(Supplier<StateMachine<C, R>> machines, IntFunction<Codec<C>> commands, Codec<R> answers)
            throws IOException {
        this(machines, commands, answers, false);
    }

    /** {@return a service with a {@link SteadyLeader}} */
    static <C, R> Service<C, R> steady(
            Supplier<StateMachine<C, R>> machines, IntFunction<Codec<C>> commands, Codec<R> answers)
            throws IOException {
        return new Service<>(machines, commands, answers, true);
    }

    private Service(
            Supplier<StateMachine<C, R>> machines, IntFunction<Codec<C>> commands, Codec<R> answers, boolean isSteady)
            throws IOException {
        this.machines = machines;
        this.commands = commands;
        this.answers = answers;
        int[] ports = Ports.free(addresses.length);
        Arrays.setAll(addresses, i -> "127.0.0.1:" + ports[i]);
        if (isSteady) {
            nodes.addAll(SteadyLeader.start(TIMING, this::started));
        } else {
            startAll();
        }
        client = newClient();
    }

    /** {@return another client, which the caller must close} */
    PaxosClient<C, R> newClient() {
        return PaxosClient.builder(commands.apply(0), answers)
                .servers(addresses)
                .start();
    }

    private void startAll() {
        for (int id = 1; id <= 3; id++) {
            nodes.add(started(id, TIMING));
        }
        Cluster.awaitBootstrapped(node(1), node(2), node(3));
    }

    private PaxosNode<C, R> started(int id, Timing timing) {
        return PaxosNode.builder(machines.get(), commands.apply(id), answers)
                .member(id, Membership.of("1=" + addresses[0], "2=" + addresses[1], "3=" + addresses[2]))
                .storage(disks.get(id - 1))
                .transport(NettyTransport.tcp())
                .timing(timing)
                .start();
    }

    /** Stops a member, runs an action, and restarts the member on its disk. */
    void without(int id, Runnable action) {
        node(id).close();
        action.run();
        nodes.set(id - 1, started(id, TIMING));
    }

    /** Stops all members and restarts them on their disks. */
    void restartAll() {
        nodes.forEach(PaxosNode::close);
        nodes.clear();
        startAll();
    }

    /** {@return the address of a member} */
    String address(int id) {
        return addresses[id - 1];
    }

    PaxosNode<C, R> node(int id) {
        return nodes.get(id - 1);
    }

    /** Waits until all members agree on a leader. {@return the leader's id} */
    int awaitLeader() {
        Cluster.await(() -> node(1).status().leader() != 0
                && nodes.stream().map(node -> node.status().leader()).distinct().count() == 1);
        return node(1).status().leader();
    }

    @Override
    public void close() {
        client.close();
        nodes.forEach(PaxosNode::close);
    }
}
