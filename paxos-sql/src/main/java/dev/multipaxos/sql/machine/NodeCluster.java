package dev.multipaxos.sql.machine;

/** The {@link Cluster} of a running node. */
public record NodeCluster(PaxosNode<Request, Answer> node, ServiceLink<Request, Answer> link) implements Cluster {

    @Override
    public CompletableFuture<Answer> propose(Request command, Duration deadline) {
        return node.propose(command, deadline);
    }

    @Override
    public <T> CompletableFuture<T> read(Consistency consistency, Supplier<T> query) {
        return node.read(consistency, query);
    }
}
