package dev.multipaxos.locks;

import dev.multipaxos.Bookmark;
import dev.multipaxos.Freshness;
import dev.multipaxos.RemoteGroup;
import dev.multipaxos.Watch;
import dev.multipaxos.wire.locks.LockRequest;
import dev.multipaxos.wire.locks.LockRequest.Kind;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Passes calls to a client, and lets a test replace the outcomes of commands. */
final class FaultyHandle implements RemoteGroup<byte[], byte[]> {
    interface Fault {
        CompletableFuture<byte[]> apply(Kind kind, Supplier<CompletableFuture<byte[]>> send);
    }

    volatile Fault fault = (kind, send) -> send.get();
    private final RemoteGroup<byte[], byte[]> client;

    FaultyHandle(RemoteGroup<byte[], byte[]> client) {
        this.client = client;
    }

    @Override
    public Duration defaultDeadline() {
        return client.defaultDeadline();
    }

    @Override
    public CompletableFuture<byte[]> propose(byte[] command, Duration deadline) {
        return fault.apply(LockRequest.decode(command).kind(), () -> client.propose(command, deadline));
    }

    @Override
    public CompletableFuture<byte[]> propose(byte[] command, Bookmark seen, Duration deadline) {
        throw new UnsupportedOperationException();
    }

    @Override
    public CompletableFuture<byte[]> read(Freshness freshness, byte[] query, Duration deadline) {
        return client.read(freshness, query, deadline);
    }

    @Override
    public Watch watch(byte[] query, Consumer<? super byte[]> listener) {
        return client.watch(query, listener);
    }
}
