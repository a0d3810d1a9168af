package dev.multipaxos.sql.machine;

import dev.multipaxos.Consistency;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.service.ServiceLink;
import dev.multipaxos.sql.leader.Cluster;
import dev.multipaxos.sql.proto.SqlProto.Reply;
import dev.multipaxos.sql.proto.SqlProto.Request;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** The {@link Cluster} of a running node. */
public record NodeCluster(PaxosNode<Request, Reply> node, ServiceLink<Request, Reply> link) implements Cluster {

    @Override
    public CompletableFuture<Reply> propose(Request command, Duration deadline) {
        return node.propose(command, deadline);
    }

    @Override
    public <T> CompletableFuture<T> read(Consistency consistency, Supplier<T> query) {
        return node.read(consistency, query);
    }
}
