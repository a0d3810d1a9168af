package dev.multipaxos.transport.netty.server;

import dev.multipaxos.Consistency;
import dev.multipaxos.Freshness;
import dev.multipaxos.transport.netty.ManualClient;
import dev.multipaxos.wire.client.ReadTerms;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** An application that calls a {@link MemoryCluster}, either in a member's process or through a client. */
interface MemoryCaller {
    Duration DEADLINE = Duration.ofMinutes(1);

    CompletableFuture<?> propose(String command);

    CompletableFuture<?> read(Consistency consistency);

    /** Watches the count until the end of the test. */
    void watch();

    static MemoryCaller at(MemoryServer member) {
        return new MemoryCaller() {
            @Override
            public CompletableFuture<?> propose(String command) {
                return member.group().propose(command, DEADLINE);
            }

            @Override
            public CompletableFuture<?> read(Consistency consistency) {
                return member.group().read(Freshness.of(consistency), at -> "", DEADLINE);
            }

            @Override
            public void watch() {
                throw new UnsupportedOperationException("a watch at a member uses no connection");
            }
        };
    }

    static MemoryCaller through(ManualClient.Kind kind, MemoryCluster<?> cluster) {
        ManualClient client = new ManualClient(kind);
        cluster.attach(client);
        return new MemoryCaller() {
            @Override
            public CompletableFuture<?> propose(String command) {
                return client.propose(command, DEADLINE);
            }

            @Override
            public CompletableFuture<?> read(Consistency consistency) {
                return client.read(ReadTerms.Guarantee.valueOf(consistency.name()), DEADLINE);
            }

            @Override
            public void watch() {
                client.watch(count -> {});
            }
        };
    }
}
