package dev.multipaxos.sql.session;

import dev.multipaxos.Consistency;
import dev.multipaxos.Freshness;
import dev.multipaxos.service.CallOptions;
import dev.multipaxos.sql.proto.SqlProto.Reply;
import dev.multipaxos.sql.proto.SqlProto.Request;
import dev.multipaxos.transport.netty.PaxosClient;
import java.time.Duration;
import java.util.Objects;

/** The endpoint of a process that is not a member. */
public final class RemoteEndpoint implements Endpoint {
    private final RemoteChannel.Link link;
    private final Duration retryTimeout;

    /** Creates an endpoint. The caller closes the client. */
    public RemoteEndpoint(PaxosClient<Request, Reply> client) {
        CallOptions.Client<Request, Reply> calls = Objects.requireNonNull(CallOptions.Client.of(client));
        // Send every call as a LOCAL read: the member itself waits for the consistency that the enclosed query needs.
        link = new RemoteChannel.Link((request, options) ->
                calls.read(Freshness.of(Consistency.LOCAL), request, client.defaultDeadline(), options));
        retryTimeout = client.defaultDeadline();
    }

    @Override
    public Channel open(long caller) {
        return new RemoteChannel(link, caller);
    }

    @Override
    public Duration retryTimeout() {
        return retryTimeout;
    }
}
