package dev.multipaxos.runtime.state.execution;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.base.loop.InterruptFlag;
import dev.multipaxos.service.RequestService;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Passes requests to a {@link RequestService}, and encodes its responses.
 *
 * @param <C> the request type
 * @param <R> the response type
 */
public final class EncodedService<C, R> {

    /** The sender of a request. Any thread may call these methods. */
    public interface Requester {
        /** Delivers the encoded response. */
        void respond(Bytes response);

        /** Tells the sender to send the request to the leader. */
        void redirect();

        /** Reports why the request has no response. */
        void reject(String why);

        /** {@return why the sender may not propose commands; null if it may} */
        @Nullable
        String writeRefusal();

        /** Implements {@link RequestService.Responder#disconnected}. */
        CompletableFuture<Void> disconnected();

        /** Implements {@link RequestService.Responder#isCallerSilent}. */
        default boolean isSilent() {
            return false;
        }
    }

    private final RequestService<C, R> service;
    private final ResponseEncoder<R> encoder;

    EncodedService(RequestService<C, R> service, ResponseEncoder<R> encoder) {
        this.service = service;
        this.encoder = encoder;
    }

    /** Offers a request to the service, and returns whether the service accepted it. Apply thread only. */
    boolean serve(C request, Requester requester) {
        try {
            return service.serve(request, new EncodingResponder(requester));
        } finally {
            InterruptFlag.clear();
        }
    }

    private final class EncodingResponder implements RequestService.Responder<R> {
        private final Requester requester;
        private final AtomicBoolean responded = new AtomicBoolean();

        EncodingResponder(Requester requester) {
            this.requester = requester;
        }

        @Override
        public void respond(R response) {
            if (responded.getAndSet(true)) {
                return;
            }
            boolean interrupted = InterruptFlag.clear(); // the service's own threads keep their interrupt flag
            try {
                Bytes encoded = encodeOrReject(response);
                if (encoded != null) {
                    requester.respond(encoded);
                }
            } finally {
                InterruptFlag.restore(interrupted);
            }
        }

        private @Nullable Bytes encodeOrReject(R response) {
            try {
                return encoder.encodeOrThrow(response);
            } catch (Throwable thrown) {
                requester.reject("the response cannot be encoded: " + ReplacedJar.reason(thrown));
                return null;
            }
        }

        @Override
        public void redirect() {
            if (!responded.getAndSet(true)) {
                requester.redirect();
            }
        }

        @Override
        public CompletableFuture<Void> disconnected() {
            return requester.disconnected();
        }

        @Override
        public boolean isCallerSilent() {
            return requester.isSilent();
        }

        @Override
        public @Nullable String writeRefusal() {
            boolean interrupted = InterruptFlag.clear();
            try {
                return requester.writeRefusal();
            } finally {
                InterruptFlag.restore(interrupted);
            }
        }
    }
}
