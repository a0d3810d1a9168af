package peerbench.paxos;

import dev.multipaxos.GroupStatus;
import dev.multipaxos.Membership;
import dev.multipaxos.NodeStatus;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import peerbench.Env;
import peerbench.Replica;

/** A host with many groups. Closing this replica closes {@code owner}, which is the host or a server built on it. */
record HostReplica(int member, PaxosHost host, AutoCloseable owner) implements Replica {
    static PaxosHost.Builder builder(int id, Env env) {
        return PaxosHost.builder()
                .member(id + 1, Membership.of(PaxosPeer.members(env)))
                .storage(FileStorage.at(env.data(id)))
                .transport(NettyTransport.tcp());
    }

    @Override
    public boolean isLeader() {
        return host.groups().stream().anyMatch(group -> group.leader() == member);
    }

    /** Returns the sum of the groups' elections after their first. */
    @Override
    public long term() {
        long elections = 0;
        for (GroupStatus group : host.groups()) {
            NodeStatus status = host.replicaStatus(group.name());
            elections += status == null ? 0 : Math.max(0, status.ballot().round() - 1);
        }
        return elections;
    }

    @Override
    public void close() throws Exception {
        owner.close();
    }
}
