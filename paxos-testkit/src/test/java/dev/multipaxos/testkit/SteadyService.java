package dev.multipaxos.testkit;

import dev.multipaxos.Codec;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.StateMachine;
import dev.multipaxos.Timing;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.transport.netty.PaxosClient;
import java.io.IOException;
import java.util.List;
import java.util.function.IntFunction;
import java.util.function.Supplier;

/**
 * As {@link Service}, with a {@link SteadyLeader}.
 *
 * @param <C> commands
 * @param <R> their answers
 */
final class SteadyService<C, R> implements AutoCloseable {

    final List<PaxosNode<C, R>> nodes;
    final PaxosClient<C, R> client;
    private final int[] ports;

    SteadyService(Supplier<StateMachine<C, R>> machines, IntFunction<Codec<C>> commands, Codec<R> answers)
            throws IOException {
        ports = Service.freePorts(3);
        List<MemoryStorage> disks = List.of(new MemoryStorage(), new MemoryStorage(), new MemoryStorage());
        Membership members = Membership.of("1=" + address(1), "2=" + address(2), "3=" + address(3));
        nodes = SteadyLeader.start(
                Timing.defaults().withCallDeadline(Cluster.LONG),
                (id, timing) -> PaxosNode.builder(machines.get(), commands.apply(id), answers)
                        .member(id, members)
                        .storage(disks.get(id - 1))
                        .transport(NettyTransport.tcp())
                        .timing(timing)
                        .start());
        client = PaxosClient.builder(commands.apply(0), answers)
                .servers(address(1), address(2), address(3))
                .deadline(Cluster.LONG)
                .start();
    }

    String address(int id) {
        return "127.0.0.1:" + ports[id - 1];
    }

    PaxosNode<C, R> node(int id) {
        return nodes.get(id - 1);
    }

    @Override
    public void close() {
        client.close();
        nodes.forEach(PaxosNode::close);
    }
}
