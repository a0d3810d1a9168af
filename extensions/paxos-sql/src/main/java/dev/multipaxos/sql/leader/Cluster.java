package dev.multipaxos.sql.leader;

import dev.multipaxos.Consistency;
import dev.multipaxos.service.ServiceLink;
import dev.multipaxos.sql.proto.SqlProto.Reply;
import dev.multipaxos.sql.proto.SqlProto.Request;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** The operations of a running node that the SQL database uses. Any thread may call them, and none of them blocks. */
public interface Cluster {

    /** {@return the link to the node} */
    ServiceLink<Request, Reply> link();

    /** Proposes a command, like {@link dev.multipaxos.PaxosNode#propose}. */
    CompletableFuture<Reply> propose(Request command, Duration deadline);

    /** Runs a function on the apply thread between two slots, like {@link dev.multipaxos.PaxosNode#read}. */
    <T> CompletableFuture<T> read(Consistency consistency, Supplier<T> query);
}
