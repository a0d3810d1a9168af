package dev.multipaxos.runtime.calls.bridge;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.base.loop.Deadlines;
import dev.multipaxos.runtime.base.loop.LoopEvent;
import dev.multipaxos.runtime.base.loop.Mailbox;
import dev.multipaxos.runtime.base.loop.RequestBudget;
import dev.multipaxos.runtime.calls.CallEvents;
import dev.multipaxos.runtime.calls.ClientRequest;
import dev.multipaxos.runtime.state.execution.EncodedService;
import dev.multipaxos.wire.PeerText;
import dev.multipaxos.wire.peer.ControlMessage;
import dev.multipaxos.wire.peer.ControlMessage.ServiceRequest;
import dev.multipaxos.wire.peer.ControlMessage.ServiceResponse;
import dev.multipaxos.wire.peer.ControlMessage.ServiceResponse.Status;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.IntPredicate;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Passes the requests of members to this node's {@link dev.multipaxos.service.RequestService}, and sends the responses.
 * Each request counts against the {@link RequestBudget} until its response is sent or its deadline passes. Owned by the
 * event loop.
 */
public final class ServiceRequestHandler implements Deadlines.Task {

    /** The connections to the other members. */
    public interface Peers {
        /** Sends a message, and returns false if it was dropped immediately. */
        boolean send(int to, ControlMessage message);

        /** {@return whether a member is connected, but has stopped responding} Any thread may call this. */
        boolean isSilent(int node);
    }

    /**
     * The components that the handler uses.
     *
     * @param apply runs a task on the apply thread
     * @param service handles an encoded request on the apply thread, without throwing
     * @param payloadBytesMax the size of the largest request or response that every member accepts
     */
    public record Parts(
            Peers peers,
            Mailbox<? extends CallEvents> mailbox,
            RequestBudget requestBudget,
            Executor apply,
            BiConsumer<Bytes, EncodedService.Requester> service,
            IntSupplier payloadBytesMax) {}

    private final Parts parts;
    private final long timeoutNanos;
    private final Deadlines.Timer expiry;
    private final Set<Request> open = new LinkedHashSet<>();

    /** By member: the end of the current connection, or of the last one while the member is unreachable. */
    private final Map<Integer, CompletableFuture<Void>> disconnections = new ConcurrentHashMap<>();

    /**
     * Creates an instance without requests.
     *
     * @param timeoutNanos how long the service may take to respond before the request is abandoned
     */
    ServiceRequestHandler(Parts parts, Deadlines deadlines, long timeoutNanos) {
        this.expiry = deadlines.expiryTimer(this);
        this.parts = parts;
        this.timeoutNanos = timeoutNanos;
    }

    /** Accepts a member's request, or responds that this node is overloaded. */
    void onRequest(int from, ServiceRequest message, long nowNanos) {
        int bytes = message.payload().length();
        if (parts.requestBudget().enter(1, bytes)) {
            Request request = new Request(from, message.id(), bytes, nowNanos + timeoutNanos);
            open.add(request);
            expiry.at(request.deadlineNanos);
            serve(message.payload(), request, request.responded::get);
        } else {
            send(from, new ServiceResponse(message.id(), Status.OVERLOADED, Bytes.EMPTY));
        }
    }

    /** {@return the future that completes when the connection to a member closes} Any thread may call this. */
    CompletableFuture<Void> disconnection(int node) {
        return disconnections.computeIfAbsent(node, unused -> new CompletableFuture<>());
    }

    void onConnected(int node) {
        disconnections.computeIfPresent(node, (unused, last) -> last.isDone() ? null : last);
    }

    /** Handles the end of a connection, and forgets the ended connections of all removed members. */
    void onDisconnected(int node, IntPredicate isRemoved) {
        disconnection(node).complete(null);
        disconnections.entrySet().removeIf(last -> last.getValue().isDone() && isRemoved.test(last.getKey()));
    }

    /** Queues a request for the apply thread, which skips it if it has ended by then. */
    void serve(Bytes request, EncodedService.Requester requester, BooleanSupplier isDone) {
        parts.apply().execute(() -> {
            if (!isDone.getAsBoolean()) {
                parts.service().accept(request, requester);
            }
        });
    }

    /**
     * {@return why a request or response cannot be sent to a member; null if it fits into a frame} Any thread may call
     * this.
     */
    @Nullable
    String sizeProblem(String what, Bytes payload) {
        int most = parts.payloadBytesMax().getAsInt();
        return payload.length() <= most
                ? null
                : "the " + what + " of " + payload.length() + " bytes does not fit into a frame of " + most
                        + " (Limits.frameBytes)";
    }

    /** {@return the text of a {@link Status#FAILED} response, with the node that sent it} */
    static String reason(int node, Bytes payload) {
        return "node " + node + ": " + PeerText.oneLine(payload.toUtf8());
    }

    private void send(int to, ServiceResponse response) {
        parts.peers().send(to, response); // if the response is lost, the member repeats its request
    }

    private void finish(Request request, ServiceResponse response) {
        if (open.remove(request)) {
            parts.requestBudget().leave(1, request.bytes);
            send(request.from, response);
        }
    }

    @Override
    public void onDeadline(long nowNanos) {
        open.removeIf(request -> {
            boolean isOverdue = request.deadlineNanos - nowNanos <= 0;
            if (isOverdue) {
                abandon(request);
            } else {
                expiry.at(request.deadlineNanos);
            }
            return isOverdue;
        });
    }

    /** Abandons all requests, because the node is stopping. */
    void abandonAll() {
        open.forEach(this::abandon);
        open.clear();
    }

    private void abandon(Request request) {
        request.responded.set(true);
        parts.requestBudget().leave(1, request.bytes);
    }

    /** A member's request that waits for its response. */
    private final class Request implements EncodedService.Requester {
        private final int from;
        private final long id;
        private final int bytes;
        private final long deadlineNanos;
        private final CompletableFuture<Void> disconnected;
        private final AtomicBoolean responded = new AtomicBoolean();

        Request(int from, long id, int bytes, long deadlineNanos) {
            this.from = from;
            this.id = id;
            this.bytes = bytes;
            this.deadlineNanos = deadlineNanos;
            this.disconnected = disconnection(from);
        }

        @Override
        public void respond(Bytes response) {
            String problem = sizeProblem("response", response);
            if (problem == null) {
                end(Status.OK, response);
            } else {
                reject(problem);
            }
        }

        @Override
        public void redirect() {
            end(Status.REDIRECTED, Bytes.EMPTY);
        }

        @Override
        public void reject(String why) {
            end(Status.FAILED, ClientRequest.clipped(why));
        }

        @Override
        public CompletableFuture<Void> disconnected() {
            return disconnected;
        }

        @Override
        public boolean isSilent() {
            return parts.peers().isSilent(from);
        }

        @Override
        public @Nullable String writeRefusal() {
            return null;
        }

        private void end(Status status, Bytes payload) {
            if (!responded.getAndSet(true)) {
                LoopEvent<CallEvents> event = loop -> finish(this, new ServiceResponse(id, status, payload));
                parts.mailbox().add(event);
            }
        }
    }
}
