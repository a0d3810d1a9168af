package peerbench;

import dev.multipaxos.Codec;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Retention;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;

/**
 * Runs a single group on a {@link PaxosNode}, as the baseline. The node is configured to retain at most as much of the
 * log as a host retains.
 */
final class NodeGroup implements Groups {
    private final PaxosNode<Bytes, Long> node;

    NodeGroup(Place place) {
        node = PaxosNode.builder(new CommandCounter(), Codec.bytes(), Codec.int64())
                .member(place.id(), Membership.of(place.founders()))
                .storage(FileStorage.at(place.folder()))
                .transport(NettyTransport.tcp())
                .retention(Retention.defaults().withUnverifiedSnapshotLogBytes(0))
                .start();
    }

    @Override
    public boolean leads(int group) {
        return node.status().isLeader();
    }

    @Override
    public void write(int group, byte[] command, Client.Done done) {
        node.propose(Bytes.wrap(command)).whenComplete((answer, failure) -> done.done(failure));
    }

    @Override
    public void close() {
        node.close();
    }
}
