package dev.multipaxos.runtime.group;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.calls.AdminHandler;
import dev.multipaxos.wire.client.ClientMessage.AdminRequest;
import dev.multipaxos.wire.client.ClientMessage.AdminResponse;
import dev.multipaxos.wire.client.ClientMessage.Status;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Serves operators' requests to finish a key rotation, one rotation at a time. An operator repeats the request until
 * the rotation has ended. Each request carries a random token that identifies its rotation. The operator therefore
 * never receives the result of an earlier rotation, which used older keys. Owned by the event loop.
 */
public final class KeyRotationRequests implements AdminHandler {

    private final Function<Duration, CompletableFuture<?>> start;
    private @Nullable CompletableFuture<?> rotation; // the most recently started rotation
    private long token;

    public KeyRotationRequests(Function<Duration, CompletableFuture<?>> start) {
        this.start = start;
    }

    @Override
    public void handle(AdminRequest request, Consumer<AdminResponse> reply) {
        reply.accept(respond(request));
    }

    AdminResponse respond(AdminRequest request) {
        long requested = request.fields().getSlot();
        if (rotation == null || (requested != token && rotation.isDone())) {
            token = requested;
            rotation =
                    start.apply(Duration.ofMillis(Math.max(1, request.fields().getBytes())));
        }
        if (requested != token || !rotation.isDone()) {
            return new AdminResponse(request.id(), Status.UNKNOWN, "a key rotation is in progress");
        }
        try {
            rotation.join();
            return new AdminResponse(request.id(), Status.OK, 0, 0, 0, Bytes.EMPTY);
        } catch (CompletionException e) {
            Throwable cause = e.getCause() == null ? e : e.getCause();
            return new AdminResponse(request.id(), Status.QUERY_FAILED, String.valueOf(cause.getMessage()));
        }
    }
}
