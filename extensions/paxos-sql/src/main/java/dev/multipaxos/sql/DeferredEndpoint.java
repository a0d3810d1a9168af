package dev.multipaxos.sql;

import dev.multipaxos.Consistency;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.sql.proto.SqlProto.Read;
import dev.multipaxos.sql.proto.SqlProto.Response;
import dev.multipaxos.sql.proto.SqlProto.Write;
import dev.multipaxos.sql.session.Endpoint;
import dev.multipaxos.sql.session.Futures;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The endpoint of a member whose database opens only after the member has found its cluster. Thread-safe. */
final class DeferredEndpoint implements Endpoint {
    private final PaxosNode<?, ?> node;
    private final CompletableFuture<Endpoint> started;

    DeferredEndpoint(PaxosNode<?, ?> node, Supplier<Endpoint> start) {
        this.node = node;
        CompletableFuture<Integer> id = node.assignedId();
        this.started = id.isDone() && !id.isCompletedExceptionally()
                ? CompletableFuture.completedFuture(start.get())
                : id.thenApply(assigned -> start.get());
    }

    /**
     * Waits until the database has opened, or until it is certain not to open. The caller must have closed the node.
     */
    void awaitStartOrStop() {
        started.handle((endpoint, failure) -> true).join();
    }

    private Endpoint await() {
        if (!started.isDone()) {
            // The read waits for the node to start. If the deadline passes first, the read throws an exception that
            // states the cause.
            Futures.await(node.read(Consistency.LOCAL, () -> true));
        }
        return Futures.await(started);
    }

    @Override
    public Duration retryTimeout() {
        return node.defaultDeadline();
    }

    @Override
    public Endpoint.Channel open(long caller) {
        return new Endpoint.Channel() {
            private volatile Endpoint.@Nullable Channel opened;

            private Endpoint.Channel channel() {
                Endpoint.Channel channel = opened;
                if (channel == null) {
                    channel = await().open(caller);
                    opened = channel;
                }
                return channel;
            }

            @Override
            public Response write(Write write) {
                return channel().write(write);
            }

            @Override
            public Response read(Read read) {
                return channel().read(read);
            }

            @Override
            public void cancel() {
                Endpoint.Channel channel = opened;
                if (channel != null) {
                    channel.cancel();
                }
            }
        };
    }
}
