package dev.multipaxos.service;

import dev.multipaxos.ChangeFeed;
import dev.multipaxos.Freshness;
import dev.multipaxos.GroupHandle;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.work.ScopedCarrier;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The options that the library's own services give to a call of a remote client.
 *
 * @param isPriority whether the call is one of the {@link dev.multipaxos.sender.PriorityCalls}
 * @param pin the pin that the response to a query attaches to its connection; null if there is none
 */
public record CallOptions(boolean isPriority, @Nullable ConnectionPin pin) {
    public static final CallOptions NONE = new CallOptions(false, null);
    public static final CallOptions PRIORITY = new CallOptions(true, null);

    /** Makes calls with options. A remote client has this as its {@link GroupHandle#carrier}. */
    public interface Client<C, R extends @Nullable Object> extends ChangeFeed.Carrier {
        /** {@return the client of a handle; null if the handle is not that of a remote client} */
        @SuppressWarnings("unchecked") // The carrier has the codecs of its handle.
        static <C, R extends @Nullable Object> @Nullable Client<C, R> of(GroupHandle<C, R> handle) {
            return ScopedCarrier.of(handle.carrier()).calls() instanceof Client<?, ?> own ? (Client<C, R>) own : null;
        }

        CompletableFuture<Bytes> send(Bytes request, Duration deadline, CallOptions options);

        @Override
        default CompletableFuture<Bytes> send(Bytes request, Duration deadline) {
            return send(request, deadline, NONE);
        }

        CompletableFuture<R> read(Freshness freshness, C query, Duration deadline, CallOptions options);
    }
}
