package dev.multipaxos.runtime.calls;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.execution.EncodedService;
import dev.multipaxos.runtime.loop.Deadlines;
import dev.multipaxos.runtime.loop.LoopEvent;
import dev.multipaxos.runtime.loop.Mailbox;
import dev.multipaxos.runtime.loop.StopReason;
import dev.multipaxos.runtime.loop.TimeSource;
import dev.multipaxos.wire.peer.ControlMessage.ServiceRequest;
import dev.multipaxos.wire.peer.ControlMessage.ServiceResponse;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Sends each {@link LeaderCall} to the leader, and repeats it until it has a response. All attempts of a call have the
 * same id, so a late response to an earlier attempt also completes the call. Owned by the event loop.
 */
public final class LeaderCalls {

    /** How long a request waits for its response before it may be sent again. */
    static final long RETRY_NANOS = 1_000_000_000;

    /** The minimum pause before a refused request is sent to the same leader again. */
    static final long PAUSE_NANOS = 10_000_000;

    private final int self;
    private final ServiceRequestHandler.Peers peers;
    private final ServiceRequestHandler local;
    private final Mailbox<? extends CallEvents> mailbox;
    private final TimeSource time;
    private final Deadlines.Timer expiry;
    private final Deadlines.Timer retry;
    private final Map<Long, LeaderCall<?>> pending = new LinkedHashMap<>(); // by id
    private long lastId;
    private volatile int leader; // 0 if no leader is known

    /**
     * Creates an empty set of calls.
     *
     * @param local serves the requests while this node leads
     * @param firstId the number at which request numbering starts; numbers from an earlier run must not be reused
     */
    public LeaderCalls(
            int self,
            ServiceRequestHandler.Peers peers,
            ServiceRequestHandler local,
            Mailbox<? extends CallEvents> mailbox,
            TimeSource time,
            Deadlines deadlines,
            long firstId) {
        this.self = self;
        this.peers = peers;
        this.local = local;
        this.mailbox = mailbox;
        this.time = time;
        this.expiry = deadlines.expiryTimer(this::expire);
        this.retry = deadlines.timer(this::retry);
        this.lastId = firstId;
    }

    /** {@return the id of the leader; 0 if none is known or the node has stopped} Any thread may call this. */
    public int leader() {
        return leader;
    }

    void add(LeaderCall<?> call) {
        pending.put(++lastId, call);
        expiry.at(call.deadlineNanos());
        retry.poll();
        send(lastId, call);
    }

    private void send(long id, LeaderCall<?> call) {
        int to = leader;
        if (call.isDone()) {
            return;
        } else if (to == 0) {
            pause(call, "no leader is known");
        } else if (to == self) {
            sent(call, to);
            local.serve(call.request(), new LocalRequester(id, call), call::isDone);
        } else if (!peers.supportsRequests(to)) {
            pause(call, "the leader, node " + to + ", does not support feature level 8; upgrade its library");
        } else if (peers.send(to, new ServiceRequest(id, call.request()))) {
            sent(call, to);
        } else {
            pause(call, "the leader, node " + to + ", cannot be reached");
        }
    }

    private void sent(LeaderCall<?> call, int to) {
        call.target = to;
        call.wasSent = true;
        call.retryNanos = time.nanoTime() + RETRY_NANOS;
        call.delay = "the last attempt is still waiting for a response";
    }

    private void pause(LeaderCall<?> call, String why) {
        call.target = 0;
        call.retryNanos = time.nanoTime() + PAUSE_NANOS;
        call.delay = why;
        retry.at(call.retryNanos);
    }

    /** Handles a member's response. */
    public void onResponse(int from, ServiceResponse response) {
        LeaderCall<?> call = pending.get(response.id());
        if (call == null) {
            return;
        }
        switch (response.status()) {
            case OK -> {
                pending.remove(response.id());
                call.onResponse(response.payload());
            }
            case FAILED -> {
                pending.remove(response.id());
                call.onFailure(ServiceRequestHandler.reason(from, response.payload()));
            }
            case REDIRECTED -> refused(call, from, "redirected the request");
            case OVERLOADED -> refused(call, from, "is overloaded (Limits.pendingCalls, Limits.memoryBytes)");
        }
    }

    private void refused(LeaderCall<?> call, int by, String why) {
        if (call.target == by) { // otherwise the request is already on its way to a newer leader
            pause(call, "node " + by + " " + why);
        }
    }

    /**
     * Sends all requests to the new leader.
     *
     * @param now the id of the leader; 0 if none is known
     */
    public void leaderChanged(int now) {
        leader = now;
        pending.forEach(this::send);
    }

    /** Repeats the requests if the connection to the leader is new, because the old one may have lost them. */
    public void onConnected(int node) {
        if (node == leader) {
            pending.forEach(this::send);
        }
    }

    /** Forgets the calls that have ended, and repeats the requests that are due. */
    private void retry(long nowNanos) {
        pending.values().removeIf(Call::isDone);
        pending.forEach((id, call) -> {
            retry.poll();
            if (call.retryNanos - nowNanos > 0) {
                retry.at(call.retryNanos);
            } else if (call.target == 0 || call.target == self || isLost(call, nowNanos)) {
                send(id, call);
            }
        });
    }

    private boolean isLost(LeaderCall<?> call, long nowNanos) {
        LeaderLink link = peers.link(call.target);
        return nowNanos - call.retryNanos >= link.delayNanos()
                && link.isLost(call.retryNanos - RETRY_NANOS, call.request().length());
    }

    private void expire(long nowNanos) {
        for (LeaderCall<?> call : pending.values()) {
            if (call.deadlineNanos() - nowNanos > 0) {
                expiry.at(call.deadlineNanos());
            } else if (!call.isDone()) {
                call.expire();
            }
        }
    }

    /** Fails all calls, because the node is stopping. */
    public void failAll(StopReason stopReason) {
        leader = 0;
        pending.values().forEach(call -> call.fail(stopReason.exception(call.wasSent)));
        pending.clear();
    }

    /** Reports that this node's own {@code RequestService} has declined a request and redirected it to the leader. */
    private record Redirected(int self, long id) implements LoopEvent<CallEvents> {
        @Override
        public void deliverTo(CallEvents loop) {
            loop.leaderCalls()
                    .onResponse(self, new ServiceResponse(id, ServiceResponse.Status.REDIRECTED, Bytes.EMPTY));
        }
    }

    /** A call that this node's own service handles. Its response does not pass through the event loop. */
    private final class LocalRequester implements EncodedService.Requester {
        private final long id;
        private final LeaderCall<?> call;

        LocalRequester(long id, LeaderCall<?> call) {
            this.id = id;
            this.call = call;
        }

        @Override
        public void respond(Bytes response) {
            String problem = local.sizeProblem("response", response);
            if (problem == null) {
                call.onResponse(response);
            } else {
                reject(problem);
            }
        }

        @Override
        public void redirect() {
            mailbox.add(new Redirected(self, id));
        }

        @Override
        public void reject(String why) {
            call.onFailure(ServiceRequestHandler.reason(self, Bytes.utf8(why)));
        }

        @Override
        public CompletableFuture<Void> disconnected() {
            return local.disconnection(self); // never completes
        }

        @Override
        public @Nullable String writeRefusal() {
            return null;
        }
    }
}
