package dev.multipaxos.sql.certified;

import dev.multipaxos.Consistency;
import dev.multipaxos.sql.proto.SqlProto.Rehearse;
import dev.multipaxos.sql.proto.SqlProto.Reply;
import dev.multipaxos.sql.proto.SqlProto.Request;
import dev.multipaxos.sql.proto.SqlProto.Result;
import dev.multipaxos.sql.proto.SqlProto.Statement;
import dev.multipaxos.sql.session.Futures;
import dev.multipaxos.sql.sqlite.SqlFailure;
import dev.multipaxos.transport.netty.PaxosClient;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Lets a client work with a cluster that still uses the older command format 1, because not all members are upgraded.
 * The client switches to format 2 when a member reports the upgrade, and never switches back, so no transaction is
 * submitted in both formats. Thread-safe.
 */
public final class CertifiedClient {
    private static final long UPGRADE_WAIT_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    private final PaxosClient<Request, Reply> client;
    private final TransactionRetry retry = new TransactionRetry();
    private volatile boolean upgraded;

    public CertifiedClient(PaxosClient<Request, Reply> client) {
        this.client = client;
    }

    public long conflicts() {
        return retry.conflicts();
    }

    /** {@return the results of a batch; null if it was not executed, because the cluster uses format 2} */
    public @Nullable List<Result> execute(List<Statement> statements) {
        if (upgraded || isUpgraded(Consistency.LINEARIZABLE)) {
            return null;
        }
        long startNanos = System.nanoTime();
        while (!upgraded) {
            Reply response = retry.run(
                    () -> rehearse(Consistency.LINEARIZABLE, statements, false)
                            .thenApply(found -> new TransactionRetry.Attempt<>(
                                    found,
                                    found.getRehearsed().hasCommit()
                                            ? found.getRehearsed().getCommit()
                                            : null)),
                    client::propose);
            if (response.hasRehearsed()) {
                return response.getRehearsed().getResultsList();
            } else if (!upgraded && System.nanoTime() - startNanos > UPGRADE_WAIT_NANOS) {
                throw SqlFailure.notUpgraded();
            }
            // Wait for the upgrade to format 2, which a new cluster performs right after its bootstrap.
            LockSupport.parkNanos(POLL_NANOS);
        }
        return null;
    }

    /** {@return the result of a query; null if it was not executed, because the cluster uses format 2} */
    public @Nullable Result query(Consistency consistency, Statement query) {
        if (upgraded || isUpgraded(consistency)) {
            return null;
        }
        Reply response = Futures.await(rehearse(consistency, List.of(query), true));
        return response.hasRehearsed() ? response.getRehearsed().getResults(0) : null;
    }

    /** Checks for the upgrade with an empty request, because the real statements may exceed format 1's size limit. */
    private boolean isUpgraded(Consistency consistency) {
        return Futures.await(rehearse(consistency, List.of(), true)).getUpgraded();
    }

    private CompletableFuture<Reply> rehearse(Consistency consistency, List<Statement> statements, boolean readOnly) {
        Rehearse.Builder batch = Rehearse.newBuilder()
                .addAllStatements(statements)
                .setReadOnly(readOnly)
                .setKnowsFormat2(true);
        return client.read(consistency, Request.newBuilder().setRehearse(batch).build())
                .thenApply(response -> {
                    if (response.hasFailure()) {
                        throw new SqlFailure(response.getFailure(), List.of());
                    } else if (response.getUpgraded()) {
                        upgraded = true;
                    }
                    return response;
                });
    }
}
