package dev.multipaxos.ranges.client;

import dev.multipaxos.ranges.proto.RangesProto.Answer;
import dev.multipaxos.ranges.proto.RangesProto.Request;
import dev.multipaxos.ranges.wire.GroupNames;
import dev.multipaxos.transport.netty.HostClient;
import java.util.concurrent.CompletableFuture;

/**
 * All that clients and upkeep need of the world: the groups, time and chance. Groups go by the numbers of
 * {@link GroupNames}. Nothing waits, and futures fail as those of a {@link HostClient} do.
 */
public interface Groups {

    /** Who may answer a query. */
    enum Reach {
        /** The answer holds all that was acknowledged before the question. */
        LINEARIZABLE,
        /** The leader answers without asking anybody, so the answer is nearly always the newest. */
        LEADER,
        /** The nearest member answers, however far behind it is. */
        NEAREST
    }

    /** Has a command executed at most once. */
    CompletableFuture<Answer> propose(int group, Request command);

    CompletableFuture<Answer> read(int group, Reach reach, Request query);

    CompletableFuture<Void> sleep(long nanos);

    /** {@return the monotonic clock} */
    long nanoTime();

    /** {@return 64 bits that no other client draws} */
    long random();
}
