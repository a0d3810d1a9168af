package dev.multipaxos.operator.remote;

import dev.multipaxos.PaxosException;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.util.Delays;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.client.ClientCodec;
import dev.multipaxos.wire.client.ClientMessage;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Sends an operator's requests over connections that stay open: one per host for all of its groups, and one per node
 * for the parts of its snapshots. A member disconnects a client if too many responses are waiting to be sent to that
 * client. This class therefore limits the total size of the responses that it expects on each connection ({@link
 * #WINDOW_BYTES}). Further requests wait in a queue. Thread-safe.
 */
public final class SharedConnections {
    /** The limit for one connection, which is half of the default size of a member's queue for one client. */
    public static final int WINDOW_BYTES = 4 << 20;

    private static final int RESPONSE_BYTES_MIN = 4 << 10;

    /**
     * The maximum number of concurrent requests to a member if the transport cannot keep a connection open. Each
     * request then opens its own connection.
     */
    private static final int ONE_SHOT_REQUESTS_MAX = 32;

    private record Destination(String address, Bytes hello) {}

    private record Request(long id, Bytes frame, int responseBytes, CompletableFuture<ClientMessage> response) {}

    private final Transport transport;
    private final Map<Destination, Connection> connections = new HashMap<>(); // guarded by this
    private long lastId; // guarded by this

    public SharedConnections(Transport transport) {
        this.transport = transport;
    }

    /**
     * Sends a request.
     *
     * @param request creates the request from its id
     * @param responseBytes the expected size of the response
     * @param timeout how long to wait for the response. The time starts again while earlier responses keep arriving
     * @return the response, or a {@link TimeoutException}. The caller may abandon the request by completing the future
     */
    CompletableFuture<ClientMessage> send(
            String address, Bytes hello, LongFunction<ClientMessage> request, long responseBytes, Duration timeout) {
        CompletableFuture<ClientMessage> response = new CompletableFuture<>();
        Connection connection;
        long id;
        synchronized (this) {
            connection = connection(new Destination(address, hello));
            id = ++lastId;
            int least = connection.link == null ? WINDOW_BYTES / ONE_SHOT_REQUESTS_MAX : RESPONSE_BYTES_MIN;
            int bytes = (int) Math.min(WINDOW_BYTES, Math.max(least, responseBytes));
            connection.waiting.add(new Request(id, ClientCodec.frame(request.apply(id)), bytes, response));
        }
        CompletableFuture<?> unused = response.whenComplete((message, failure) -> connection.onEnded(id));
        connection.expire(id, response, timeout.toNanos(), timeout.toNanos());
        connection.sendWaiting();
        return response;
    }

    private synchronized Connection connection(Destination to) {
        Connection connection = connections.get(to);
        if (connection == null) {
            connection = new Connection(to);
            connections.put(to, connection);
            try {
                connection.link = transport.openLink(to.address(), to.hello(), connection);
            } catch (RuntimeException e) {
                connections.remove(to);
                throw e;
            }
        }
        return connection;
    }

    /** The requests on one connection. The fields are guarded by the enclosing instance. */
    private final class Connection implements Transport.LinkListener {
        private final Destination to;
        private final ArrayDeque<Request> waiting = new ArrayDeque<>();
        private final Map<Long, Request> sent = new HashMap<>();
        private volatile Transport.@Nullable Link link;
        private int expectedBytes;
        // The id of the last request that got a large response, and when that response arrived.
        private long largeId = Long.MAX_VALUE;
        private long largeNanos;
        private boolean isSending; // Prevents recursion when a request fails immediately.

        Connection(Destination to) {
            this.to = to;
        }

        /** Fails a request after a delay, unless its response may be queued after large ones on a slow link. */
        void expire(long id, CompletableFuture<ClientMessage> response, long timeoutNanos, long delayNanos) {
            CompletableFuture<?> unused = Delays.orTimeout(
                            response.handle((message, failure) -> id), delayNanos, TimeUnit.NANOSECONDS)
                    .whenComplete((ended, timedOut) -> {
                        if (response.isDone()) {
                            return;
                        }
                        long leftNanos;
                        synchronized (SharedConnections.this) {
                            leftNanos = largeId < id ? largeNanos + timeoutNanos - System.nanoTime() : 0;
                        }
                        if (leftNanos > 0) {
                            expire(id, response, timeoutNanos, leftNanos);
                        } else {
                            response.completeExceptionally(new TimeoutException());
                        }
                    });
        }

        void onEnded(long id) {
            synchronized (SharedConnections.this) {
                Request request = sent.remove(id);
                expectedBytes -= request == null ? 0 : request.responseBytes();
            }
            sendWaiting();
        }

        void sendWaiting() {
            synchronized (SharedConnections.this) {
                if (isSending) {
                    return;
                }
                isSending = true;
            }
            for (Request request = next(); request != null; request = next()) {
                try {
                    transmit(request);
                } catch (RuntimeException e) {
                    request.response().completeExceptionally(e);
                }
            }
        }

        private @Nullable Request next() {
            synchronized (SharedConnections.this) {
                while (!waiting.isEmpty() && waiting.element().response().isDone()) {
                    waiting.remove();
                }
                if (waiting.isEmpty() || expectedBytes + waiting.element().responseBytes() > WINDOW_BYTES) {
                    isSending = false;
                    return null;
                }
                Request request = waiting.remove();
                sent.put(request.id(), request);
                expectedBytes += request.responseBytes();
                return request;
            }
        }

        private void transmit(Request request) {
            Transport.Link shared = link;
            if (shared != null) {
                shared.send(request.frame());
                return;
            }
            transport.ask(to.address(), to.hello(), request.frame(), new Transport.Answer() {
                @Override
                public void answered(Bytes frame) {
                    onFrame(frame);
                    // If the frame was the expected response, the request is already complete and this call has no
                    // effect.
                    failed(to.address() + ": it sent an unexpected response");
                }

                @Override
                public void failed(String why) {
                    request.response().completeExceptionally(new PaxosException.Unavailable(why));
                }
            });
        }

        @Override
        public void onFrame(Bytes frame) {
            ClientMessage message;
            try {
                message = ClientCodec.decode(frame);
                if (message instanceof ClientMessage.Routed routed) {
                    message = ClientCodec.decode(routed.frame());
                }
            } catch (WireException e) {
                failAll(to.address() + ": its response cannot be read: " + e.getMessage());
                return;
            }
            Request request;
            synchronized (SharedConnections.this) {
                request = sent.get(requestId(message));
                if (request != null && frame.length() > RESPONSE_BYTES_MIN) {
                    largeId = request.id();
                    largeNanos = System.nanoTime();
                }
            }
            if (request != null) {
                request.response().complete(message);
            }
        }

        @Override
        public void onClosed(String why) {
            synchronized (SharedConnections.this) {
                connections.remove(to, this);
            }
            failAll(why);
        }

        private void failAll(String why) {
            List<Request> failed;
            synchronized (SharedConnections.this) {
                failed = new ArrayList<>(sent.values());
                failed.addAll(waiting);
                waiting.clear();
            }
            failed.forEach(request -> request.response().completeExceptionally(new PaxosException.Unavailable(why)));
        }
    }

    /** {@return the id of the request that a message responds to; 0 for a notification} */
    private static long requestId(ClientMessage message) {
        if (message instanceof ClientMessage.AdminResponse response) {
            return response.id();
        } else if (message instanceof ClientMessage.Description response) {
            return response.id();
        }
        return message instanceof ClientMessage.Unrouted response ? response.id() : 0;
    }
}
