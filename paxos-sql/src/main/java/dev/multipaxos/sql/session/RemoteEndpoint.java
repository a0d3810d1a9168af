package dev.multipaxos.sql.session;

import dev.multipaxos.Consistency;
import dev.multipaxos.sql.proto.SqlProto.Answer;
import dev.multipaxos.sql.proto.SqlProto.Request;
import dev.multipaxos.transport.netty.PaxosClient;
import java.time.Duration;

/** The endpoint of a process that is not a member. */
public final class RemoteEndpoint implements Endpoint {
    private static final Duration RETRY_TIMEOUT = Duration.ofSeconds(10);

    private final RemoteChannel.Link link;

    /** Creates an endpoint. The caller closes the client. */
    public RemoteEndpoint(PaxosClient<Request, Answer> client) {
        // Send every call as a LOCAL read: the member itself waits for the consistency that the enclosed query needs.
        link = new RemoteChannel.Link(request -> client.read(Consistency.LOCAL, request));
    }

    @Override
    public Channel open(long caller) {
        return new RemoteChannel(link, caller);
    }

    @Override
    public Duration retryTimeout() {
        return RETRY_TIMEOUT;
    }
}
