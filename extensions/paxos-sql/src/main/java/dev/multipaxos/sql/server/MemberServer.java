package dev.multipaxos.sql.server;

import dev.multipaxos.Consistency;
import dev.multipaxos.PaxosException;
import dev.multipaxos.service.RequestService;
import dev.multipaxos.sql.leader.Cluster;
import dev.multipaxos.sql.leader.Sequencer;
import dev.multipaxos.sql.leader.Step;
import dev.multipaxos.sql.leader.Timeouts;
import dev.multipaxos.sql.proto.SqlProto.Call;
import dev.multipaxos.sql.proto.SqlProto.Failure;
import dev.multipaxos.sql.proto.SqlProto.Read;
import dev.multipaxos.sql.proto.SqlProto.Reply;
import dev.multipaxos.sql.proto.SqlProto.Response;
import dev.multipaxos.sql.proto.SqlProto.Write;
import dev.multipaxos.sql.session.Endpoint;
import dev.multipaxos.sql.session.RemoteChannel;
import dev.multipaxos.sql.session.RetryTimer;
import dev.multipaxos.sql.sqlite.SqlFailure;
import dev.multipaxos.sql.store.Readers;
import dev.multipaxos.util.OneLineLog;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * One member's server, which handles the sessions of this process and the calls of other processes. Writes go to the
 * leader's sequencer, which executes transactions one at a time. Reads run on read-only SQLite connections. A read from
 * this process runs on the caller's thread, and a read from another process runs on a thread pool.
 */
public final class MemberServer implements Endpoint, AutoCloseable {
    private static final OneLineLog LOG = OneLineLog.of(MemberServer.class);
    private static final int READ_THREADS = 32;

    /** The parts of the state machine that the server uses. */
    public interface Database {
        Readers readers();

        /** Begins a reader, on the apply thread unless another thread would see a recent enough state. */
        CompletableFuture<Readers.Reader> beginRead(
                Consistency consistency,
                Readers.Opening opening,
                BiFunction<Consistency, Supplier<Readers.Reader>, CompletableFuture<Readers.Reader>> applyThread);

        /** Waits until this member has applied a batch, or the timeout has passed. */
        void awaitBatch(long batch, Duration timeout);

        /** Throws {@link IllegalStateException} on the apply thread, where a wait would stall the node. */
        void checkMayBlock();
    }

    private final Cluster cluster;
    private final Database database;
    private final Sequencer sequencer;
    private final Timeouts timeouts;
    private final RemoteChannel.Link toLeader;
    private final CallServer calls;
    private final ThreadPoolExecutor pool;
    private volatile boolean closed;

    public MemberServer(Cluster cluster, Database database, Sequencer sequencer, Timeouts timeouts) {
        this.cluster = cluster;
        this.database = database;
        this.sequencer = sequencer;
        this.timeouts = timeouts;
        toLeader = new RemoteChannel.Link((request, options) -> cluster.link().callLeader(request, retryTimeout()));
        pool = new ThreadPoolExecutor(
                READ_THREADS, READ_THREADS, 30, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), task -> {
                    Thread thread = new Thread(task, "paxos-sql-read");
                    thread.setDaemon(true);
                    return thread;
                });
        pool.allowCoreThreadTimeOut(true);
        calls = new CallServer(new RemoteCalls(), cluster.link());
        sequencer.readOn(caller -> new LocalChannel(new RemoteChannel(toLeader, caller)));
    }

    @Override
    public Duration retryTimeout() {
        return cluster.link().callDeadline();
    }

    @Override
    public Channel open(long caller) {
        RemoteChannel remote = new RemoteChannel(toLeader, caller);
        return new ForwardingChannel(new LocalChannel(remote), remote, cluster.link());
    }

    private ReadServer.SharedSnapshot snapshot(Read read) {
        Consistency consistency = Consistency.valueOf(read.getConsistency());
        Readers.Opening opening = new Readers.Opening(read.getSnapshot() != Read.Snapshot.OWN);
        try {
            return new ReadServer.SharedSnapshot(
                    opening,
                    RetryTimer.current().await(database.beginRead(consistency, opening, cluster::read), () -> {}));
        } catch (RuntimeException e) {
            opening.close();
            throw e;
        }
    }

    /** {@return a future that completes when a read may begin} */
    private CompletableFuture<?> admission(ReadServer reads, Read read) {
        return reads.opensFirstSnapshot(read)
                ? database.readers().admission()
                : CompletableFuture.completedFuture(true);
    }

    /** Handles a call. Apply thread only. */
    public void serve(Call call, RequestService.Responder<Reply> responder) {
        calls.serve(call, responder);
    }

    @Override
    public void close() {
        closed = true;
        calls.close();
        pool.shutdown();
    }

    private final class RemoteCalls implements CallServer.Handler {
        @Override
        public Step write(Write write) {
            Step step = new Step(write);
            sequencer.submit(step, false);
            return step;
        }

        @Override
        public void onTransfer(long caller) {
            sequencer.onTransfer(caller);
        }

        @Override
        public ReadServer newReadServer() {
            return new ReadServer(
                    MemberServer.this::snapshot, timeouts.statement().toMillis());
        }

        @Override
        public CompletableFuture<Response> read(ReadServer reads, Read read, BooleanSupplier cancelled) {
            return admission(reads, read)
                    .thenApplyAsync(admitted -> reads.read(read, cancelled), pool)
                    .exceptionally(failure -> {
                        if (failure.getCause()
                                instanceof PaxosException) { // The caller tries again, perhaps elsewhere.
                            return Response.newBuilder()
                                    .setStatus(Response.Status.LOST)
                                    .build();
                        }
                        LOG.warn("cannot execute a client's query", failure);
                        return new SqlFailure(
                                        Failure.Kind.FAILED,
                                        "the member cannot execute the query: " + failure.getCause())
                                .toResponse();
                    });
        }
    }

    private final class LocalChannel implements Channel {
        private final RemoteChannel remote;
        private final ReadServer reads = new ReadServer(MemberServer.this::snapshot, Long.MAX_VALUE);
        private volatile Runnable cancel = () -> {};
        private boolean writesHere; // whether this member got the latest step

        LocalChannel(RemoteChannel remote) {
            this.remote = remote;
        }

        @Override
        public Response write(Write write) {
            database.checkMayBlock();
            Response response;
            writesHere = (cluster.link().isLeader() || (writesHere && RemoteChannel.staysOnMember(write))) && !closed;
            if (writesHere) {
                Step step = new Step(write);
                cancel = step::cancel;
                sequencer.submit(step, true);
                response = await(step);
            } else {
                cancel = remote::cancel;
                response = remote.write(write);
                // Wait until this member has applied the transaction, so that the caller's next local read sees it.
                if (!cluster.link().isOutOfSpace()) {
                    database.awaitBatch(response.getBatch(), retryTimeout());
                }
            }
            cancel = () -> {};
            return response;
        }

        private Response await(Step step) {
            try {
                return RetryTimer.current().await(step.response(), step::cancel, step::stalledMillis);
            } catch (PaxosException.Unavailable timedOut) {
                return Response.newBuilder().setStatus(Response.Status.UNKNOWN).build();
            }
        }

        @Override
        public Response read(Read read) {
            AtomicBoolean cancelled = new AtomicBoolean();
            cancel = () -> cancelled.set(true);
            admission(reads, read).join();
            Response response = reads.read(read, cancelled::get);
            RetryTimer.current().onProgress(0); // Even if the snapshot was lost, this thread was running the query.
            return response;
        }

        @Override
        public void cancel() {
            cancel.run();
        }
    }
}
