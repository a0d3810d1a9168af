package dev.multipaxos.examples.kv;

import dev.multipaxos.Consistency;
import dev.multipaxos.PaxosException;
import dev.multipaxos.transport.netty.PaxosClient;
import dev.multipaxos.transport.netty.Tls;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The connection options that all client commands share, with helpers that send requests. */
@SuppressWarnings("NullAway.Init") // picocli sets the fields.
final class Connection {

    @Option(
            names = "--servers",
            split = ",",
            paramLabel = "HOST:PORT",
            defaultValue = "127.0.0.1:7001,127.0.0.1:7002,127.0.0.1:7003",
            description = "One or more of the servers (default: ${DEFAULT-VALUE}).")
    private List<String> servers;

    @Option(
            names = "--timeout",
            paramLabel = "SECONDS",
            defaultValue = "10",
            description = "How long to wait for a response (default: ${DEFAULT-VALUE}).")
    private double timeoutSeconds;

    @Option(
            names = "--token-file",
            paramLabel = "FILE",
            description = "The output of 'paxos token', if the servers have a secret. Changing the members needs an"
                    + " operator's token.")
    private @Nullable Path tokenFile;

    List<String> servers() {
        return servers;
    }

    /** Opens a client for these servers. Throws {@link CommandFailed} if the addresses or the timeout are invalid. */
    PaxosClient<KvCommand, KvAnswer> open(List<String> addresses) {
        if (!(timeoutSeconds >= 0.001 && timeoutSeconds <= 86_400)) {
            throw new CommandFailed(Kv.USAGE, "--timeout " + timeoutSeconds + " must be 0.001 to 86400 seconds");
        }
        PaxosClient.Builder<KvCommand, KvAnswer> builder = PaxosClient.builder(KvCodec.commands(), KvCodec.answers());
        if (tokenFile != null) {
            builder.tls(TlsFile.read("--token-file", tokenFile, Tls::token));
        }
        try {
            return builder.servers(addresses.toArray(String[]::new))
                    .deadline(Duration.ofMillis(Math.round(timeoutSeconds * 1_000)))
                    .start();
        } catch (PaxosException.InvalidConfiguration | IllegalArgumentException e) {
            throw new CommandFailed(Kv.USAGE, "--servers or --timeout is wrong: " + e.getMessage());
        }
    }

    KvAnswer write(KvCommand.Write write) {
        try (PaxosClient<KvCommand, KvAnswer> client = open(servers)) {
            return outcome(client.propose(write));
        }
    }

    KvAnswer read(boolean local, KvCommand.Query query) {
        try (PaxosClient<KvCommand, KvAnswer> client = open(servers)) {
            return read(client, local, query);
        }
    }

    KvAnswer read(PaxosClient<KvCommand, KvAnswer> client, boolean local, KvCommand.Query query) {
        return outcome(client.read(local ? Consistency.LOCAL : Consistency.LINEARIZABLE, query));
    }

    /** Waits for a response. Throws {@link CommandFailed} if the store refuses the request or if the request fails. */
    private KvAnswer outcome(CompletableFuture<KvAnswer> future) {
        KvAnswer answer = await(future);
        if (answer instanceof KvAnswer.Refused refused) {
            throw new CommandFailed(Kv.USAGE, refused.reason());
        }
        return answer;
    }

    /**
     * Waits for a response. If the request fails, throws a {@link CommandFailed} whose message gives one line of
     * advice.
     */
    <T> T await(CompletableFuture<T> future) {
        try {
            return future.join();
        } catch (CompletionException e) {
            Throwable cause = e.getCause();
            if (cause instanceof PaxosException failure) {
                throw new CommandFailed(
                        Kv.UNAVAILABLE,
                        failure.mayHaveBeenApplied()
                                ? "it is not known whether this was written: " + failure.getMessage()
                                        + "; read the key to find out"
                                : "nothing was read or written: " + failure.getMessage() + "; are the servers "
                                        + String.join(", ", servers) + " running?");
            }
            throw cause instanceof RuntimeException unexpected ? unexpected : e;
        }
    }
}
