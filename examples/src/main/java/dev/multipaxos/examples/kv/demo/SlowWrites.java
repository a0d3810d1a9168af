package dev.multipaxos.examples.kv.demo;

import dev.multipaxos.examples.kv.KvAnswer;
import dev.multipaxos.examples.kv.KvCodec;
import dev.multipaxos.examples.kv.KvCommand;
import dev.multipaxos.transport.netty.PaxosClient;
import java.io.IOException;
import java.util.Collection;
import java.util.concurrent.CompletableFuture;

/** Writes slowly enough for a viewer to follow each slot on the live page. */
final class SlowWrites {
    private static final long PAUSE_MILLIS = 200;

    private SlowWrites() {}

    /** Writes until the user presses Enter or, without a terminal, until the process is terminated. */
    static void untilEnter(Collection<String> servers) throws IOException, InterruptedException {
        try (PaxosClient<KvCommand, KvAnswer> client = PaxosClient.builder(KvCodec.commands(), KvCodec.answers())
                .servers(servers.toArray(String[]::new))
                .start()) {
            for (long count = 1; System.in.available() == 0; count++) {
                // Ignore the result. The page shows the outcome, even while the user experiments with stopping servers.
                CompletableFuture<KvAnswer> unused =
                        client.propose(new KvCommand.Put("slow-writes", Long.toString(count)));
                Thread.sleep(PAUSE_MILLIS);
            }
        }
    }
}
