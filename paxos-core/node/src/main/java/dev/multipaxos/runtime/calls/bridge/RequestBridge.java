package dev.multipaxos.runtime.calls.bridge;

import dev.multipaxos.Codec;
import dev.multipaxos.PaxosException;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.base.loop.Deadlines;
import dev.multipaxos.runtime.base.loop.RequestBudget;
import dev.multipaxos.runtime.base.loop.StopReason;
import dev.multipaxos.runtime.calls.GroupService;
import dev.multipaxos.runtime.calls.LeaderCall;
import dev.multipaxos.runtime.calls.LeaderCalls;
import dev.multipaxos.runtime.state.execution.EncodedService;
import dev.multipaxos.runtime.state.execution.ReplacedJar;
import dev.multipaxos.wire.ErrorCode;
import dev.multipaxos.wire.RefusalTexts;
import dev.multipaxos.wire.ServiceId;
import dev.multipaxos.wire.peer.ControlMessage.ServiceRequest;
import dev.multipaxos.wire.peer.ControlMessage.ServiceResponse;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Carries the requests of the state machine's {@link dev.multipaxos.service.RequestService} to the service on the
 * leader. The {@link ServiceRequestHandler} serves them there. Owned by the event loop.
 */
public final class RequestBridge implements GroupService {

    private final int self;
    private final ServiceRequestHandler.Parts parts;
    private final ServiceRequestHandler handler;
    private final LeaderCalls leaderCalls;
    private final Deadlines deadlines;
    private final IntPredicate isRemoved;
    private final Map<Long, Outgoing<?>> outgoing = new HashMap<>(); // by id
    private long lastId;

    /**
     * Creates the service.
     *
     * @param timeoutNanos how long this member's service may take to respond before a request is abandoned
     * @param firstId the number at which request numbering starts; numbers from an earlier run must not be reused
     */
    public RequestBridge(
            int self,
            ServiceRequestHandler.Parts parts,
            LeaderCalls leaderCalls,
            Deadlines deadlines,
            IntPredicate isRemoved,
            long timeoutNanos,
            long firstId) {
        this.self = self;
        this.parts = parts;
        this.handler = new ServiceRequestHandler(parts, deadlines, timeoutNanos);
        this.leaderCalls = leaderCalls;
        this.deadlines = deadlines;
        this.isRemoved = isRemoved;
        this.lastId = firstId;
    }

    @Override
    public ServiceId id() {
        return ServiceId.STATE_MACHINE;
    }

    /** {@return why a request cannot be sent to a member; null if it fits into a frame} Any thread may call this. */
    public @Nullable String sizeProblem(Bytes request) {
        return handler.sizeProblem("request", request);
    }

    @Override
    public void onRequest(int from, ServiceRequest request) {
        handler.onRequest(from, request, deadlines.nowNanos());
    }

    @Override
    public void onResponse(int from, ServiceResponse response) {
        Outgoing<?> call = outgoing.get(response.id());
        if (call == null || call.isDone()) {
            return;
        }
        switch (response.status()) {
            case OK -> call.onResponse(response.payload());
            case FAILED -> call.onFailure(ServiceRequestHandler.reason(from, response.payload()));
            case REDIRECTED -> leaderCalls.onRefused(call, from, "redirected the request");
            case OVERLOADED ->
                leaderCalls.onRefused(call, from, "is overloaded (Limits.pendingCalls, Limits.memoryBytes)");
        }
    }

    @Override
    public void onConnection(int member, boolean isConnected) {
        if (isConnected) {
            handler.onConnected(member);
        } else {
            handler.onDisconnected(member, isRemoved);
        }
    }

    @Override
    public void stop(StopReason stopReason) {
        handler.abandonAll();
    }

    /**
     * A pending {@link dev.multipaxos.service.ServiceLink#callLeader}. All attempts have the same id, so a late
     * response to an earlier attempt also completes the call. The thread that receives the response completes the
     * future, which avoids a thread handoff.
     *
     * @param <R> the response type
     */
    public final class Outgoing<R> extends LeaderCall<R> implements EncodedService.Requester {
        private final Bytes request;
        private final Codec<R> responses;
        private long id;

        /** Creates a call that has already been counted against its budget. Any thread may call this. */
        public Outgoing(RequestBudget requestBudget, Bytes request, Codec<R> responses, long deadlineNanos) {
            super(requestBudget, request.length(), deadlineNanos);
            this.request = request;
            this.responses = responses;
        }

        @Override
        protected void begin() {
            id = ++lastId;
            outgoing.put(id, this);
        }

        @Override
        protected @Nullable String send(int leader) {
            if (leader == self) {
                handler.serve(request, this, this::isDone);
                return null;
            }
            return parts.peers().send(leader, new ServiceRequest(id, request))
                    ? null
                    : "the leader, node " + leader + ", cannot be reached";
        }

        @Override
        protected void end() {
            outgoing.remove(id);
        }

        @SuppressWarnings("NullAway") // the result is null only if the service responded with null
        private void onResponse(Bytes response) {
            R decoded;
            try {
                decoded = Objects.equals(response, responses.encodeNull()) ? null : responses.decode(response);
            } catch (Throwable thrown) {
                onFailure("its response cannot be decoded: " + ReplacedJar.reason(thrown));
                return;
            }
            succeed(decoded);
        }

        private void onFailure(String why) {
            fail(RefusalTexts.codeOfResponse(ErrorCode.NONE, why)
                    .attachTo(new PaxosException.QueryFailed("the request to the leader failed: " + why)));
        }

        @Override
        public void expire() {
            String message = "the leader did not respond before the deadline: " + delay();
            fail(
                    wasSent()
                            ? new PaxosException.OutcomeUnknown(message + "; the request may have been handled")
                            : new PaxosException.Unavailable(message + "; the request was not sent"));
        }

        // ---- the outcomes of this member's own service, on any thread

        @Override
        public void respond(Bytes response) {
            String problem = handler.sizeProblem("response", response);
            if (problem == null) {
                onResponse(response);
            } else {
                reject(problem);
            }
        }

        @Override
        public void redirect() {
            parts.mailbox().add(loop -> leaderCalls.onRefused(this, self, "redirected the request"));
        }

        @Override
        public void reject(String why) {
            onFailure(ServiceRequestHandler.reason(self, Bytes.utf8(why)));
        }

        @Override
        public CompletableFuture<Void> disconnected() {
            return handler.disconnection(self); // never completes
        }

        @Override
        public @Nullable String writeRefusal() {
            return null;
        }
    }
}
