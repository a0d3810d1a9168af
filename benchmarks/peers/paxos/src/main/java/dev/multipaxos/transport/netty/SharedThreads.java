package dev.multipaxos.transport.netty;

import dev.multipaxos.Codec;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.transport.netty.client.ClientThread;
import dev.multipaxos.transport.netty.client.RemoteCalls;
import dev.multipaxos.transport.netty.client.connect.ClientSettings;
import dev.multipaxos.transport.netty.client.routing.MemberLocator;
import dev.multipaxos.transport.netty.io.EventLoops;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.slf4j.event.Level;

/**
 * Runs the clients of a fleet on four threads, because they stand for thousands of machines. Each has its own
 * connection and session, and runs the code of a {@link PaxosClient}. This class is in the client's package to read the
 * builder's settings.
 */
public final class SharedThreads {
    private final EventLoops loops = new EventLoops(4, true, false, "paxos-client", Level.DEBUG);

    /** Starts a client that lives until the process exits, and returns its {@code propose}. */
    public Function<Bytes, CompletableFuture<Long>> start(PaxosClient.Builder<Bytes, Long> builder) {
        ClientSettings settings = builder.settings("PaxosClient.Builder");
        RemoteCalls<Bytes, Long> calls = new RemoteCalls<>(
                new ClientThread(settings, MemberLocator::new, loops), "", Codec.bytes(), Codec.int64());
        return command -> calls.propose(command, null, settings.deadline());
    }
}
