package dev.multipaxos.transport.netty.server;

import dev.multipaxos.runtime.state.execution.Execution;
import dev.multipaxos.service.RequestService;
import dev.multipaxos.service.ServiceLink;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A transaction that a follower has opened at the leader of a {@link MemoryCluster}. It stands for SQL, which needs
 * real threads, and keeps its write lock by the same rule.
 */
final class OpenTransaction implements RequestService<String, String> {
    private static final String BEGIN = "begin";

    private @Nullable Responder<String> holder;

    private OpenTransaction() {}

    @SuppressWarnings("unchecked") // The commands and results are strings.
    static OpenTransaction of(MemoryServer follower, MemoryCluster<?> cluster) throws Exception {
        OpenTransaction transaction = new OpenTransaction();
        ((Execution<String, String>) cluster.leader().group().assembly().execution()).enableService(transaction);
        CompletableFuture<String> begun = follower.group().callLeader(BEGIN, MemoryCaller.DEADLINE);
        cluster.await("the transaction", Duration.ofSeconds(10), begun::isDone);
        return transaction;
    }

    /** {@return the transaction's latest request} */
    Responder<String> holder() {
        return Objects.requireNonNull(holder);
    }

    boolean blocksWriters() {
        return !holder().disconnected().isDone() && !holder().isCallerSilent();
    }

    @Override
    public void attach(ServiceLink<String, String> link) {}

    @Override
    public boolean serve(String request, Responder<String> responder) {
        if (!request.equals(BEGIN)) {
            return false;
        }
        holder = responder;
        responder.respond("");
        return true;
    }
}
