package dev.multipaxos.ranges.client;

import dev.multipaxos.ranges.proto.RangesProto.Request;
import dev.multipaxos.ranges.proto.RangesProto.Response;
import dev.multipaxos.ranges.wire.GroupNames;
import dev.multipaxos.transport.netty.HostClient;
import java.util.concurrent.CompletableFuture;

/**
 * Provides clients and maintenance tasks with access to groups, time and random numbers. Groups are identified by the
 * numbers that {@link GroupNames} defines. No method blocks, and the returned futures fail in the same ways as the
 * futures of a {@link HostClient}.
 */
public interface Groups {

    /** Selects which replica may serve a query. */
    enum Reach {
        /** The result reflects every write acknowledged before the query. */
        LINEARIZABLE,
        /** The leader responds without contacting other members, so the result is almost always current. */
        LEADER,
        /** The nearest member responds, however far it lags. */
        NEAREST
    }

    /** Proposes a command, which is executed at most once. */
    CompletableFuture<Response> propose(int group, Request command);

    CompletableFuture<Response> read(int group, Reach reach, Request query);

    CompletableFuture<Void> sleep(long nanos);

    /** {@return the monotonic clock} */
    long nanoTime();

    /** {@return 64 random bits that no other client generates} */
    long random();
}
