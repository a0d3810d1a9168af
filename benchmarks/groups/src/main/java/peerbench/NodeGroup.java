package peerbench;

import dev.multipaxos.Codec;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Retention;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;

/**
 * Runs a single group on a {@link PaxosNode}, as the baseline. For a fair comparison with a host, which runs many
 * groups, the node is configured to retain no more of the log than a host does.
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
    @SuppressWarnings("FutureReturnValueIgnored") // The callback reports the failure.
    public void write(int group, byte[] command, Client.Done done) {
        node.propose(Bytes.wrap(command)).whenComplete((answer, failure) -> done.done(failure));
    }

    @Override
    public void close() {
        node.close();
    }
}
