package dev.multipaxos.operator.restore;

import dev.multipaxos.Codec;
import dev.multipaxos.StateMachine;
import dev.multipaxos.core.Record;
import dev.multipaxos.core.Register;
import dev.multipaxos.operator.remote.Waits;
import dev.multipaxos.runtime.cluster.startup.ProtocolNumbers;
import dev.multipaxos.runtime.host.catalog.Catalog;
import dev.multipaxos.runtime.host.catalog.CatalogMachine;
import dev.multipaxos.runtime.state.execution.ChosenMembers;
import dev.multipaxos.runtime.state.execution.ClusterFeatureLevels;
import dev.multipaxos.runtime.state.execution.Execution;
import dev.multipaxos.runtime.state.execution.ResultSink;
import dev.multipaxos.runtime.state.session.SessionRules;
import dev.multipaxos.runtime.state.session.Sessions;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.FeatureLevels;
import dev.multipaxos.wire.catalog.CatalogCommand;
import dev.multipaxos.wire.stored.SnapshotCodec;
import dev.multipaxos.wire.stored.SnapshotPart;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ForkJoinPool;

/**
 * A copy of a cluster's catalog that runs outside the cluster. It restores the catalog's snapshot and then executes the
 * catalog's log. Owned by one thread.
 */
public final class CatalogReplica implements RestoreSource.Visitor {
    private static final int ANY = Integer.MAX_VALUE;

    private final Catalog catalog = new Catalog();
    private final Execution<CatalogCommand, CatalogCommand.CatalogResult> execution;
    private long slot;

    public CatalogReplica(BootstrapConfig bootstrapConfig) {
        execution =
                offline(new CatalogMachine(catalog), CatalogMachine.COMMANDS, CatalogMachine.RESULTS, bootstrapConfig);
    }

    /** {@return the execution of a state machine outside its cluster, which accepts any application version} */
    static <C, R> Execution<C, R> offline(
            StateMachine<C, R> machine, Codec<C> commands, Codec<R> results, BootstrapConfig bootstrapConfig) {
        return new Execution<>(
                machine,
                commands,
                results,
                new Sessions(SessionRules.STANDARD),
                new ClusterFeatureLevels(0, new FeatureLevels(FeatureLevels.KNOWN, ANY, ANY, ANY)),
                new ChosenMembers(ProtocolNumbers.configuration(bootstrapConfig)));
    }

    /** Replaces the state with a snapshot. */
    public void restore(InputStream in) throws IOException {
        SnapshotPart.Header header = SnapshotCodec.readHeader(in);
        for (int i = 0; i < header.configurations(); i++) {
            SnapshotCodec.readConfiguration(in);
        }
        run(() -> execution.restore(header, in));
        slot = header.slot();
    }

    @Override
    public boolean chosen(Record.Chosen next) throws IOException {
        run(() -> execution.execute(next.slot(), next.value(), ResultSink.NONE));
        slot = next.slot();
        return true;
    }

    private interface Step {
        void run() throws IOException;
    }

    /**
     * Runs a step on another thread and waits for it. {@link Execution} clears its thread's interrupt flag, so running
     * the step on the calling thread could lose an interrupt that must stop the caller.
     */
    private static void run(Step step) throws IOException {
        CompletableFuture<Boolean> done = new CompletableFuture<>();
        ForkJoinPool.commonPool().execute(() -> {
            try {
                step.run();
                done.complete(true);
            } catch (Throwable failure) {
                done.completeExceptionally(failure);
            }
        });
        try {
            Waits.await(done);
        } catch (InterruptedIOException e) {
            throw e;
        } catch (IOException e) {
            throw new IOException(
                    "the catalog of the hosts cannot be read. If the hosts run a later version of the"
                            + " library, use that version: " + e.getMessage(),
                    e);
        }
    }

    public Catalog catalog() {
        return catalog;
    }

    long slot() {
        return slot;
    }

    /** {@return the slot, log time, feature levels and membership} */
    public SnapshotPart.Header header() {
        Register members = execution.members().now();
        long millis = execution.logTimeMillis();
        return new SnapshotPart.Header(
                slot, millis, millis, 1, 0, execution.levels().now(), members.version() == 0 ? null : members);
    }

    /** {@return the highest number that the catalog has assigned to a group or to a replica of a group} */
    public int lastNumber() {
        return catalog.lastNumber();
    }
}
