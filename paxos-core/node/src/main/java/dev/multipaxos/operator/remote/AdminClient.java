package dev.multipaxos.operator.remote;

import dev.multipaxos.HostStatus;
import dev.multipaxos.NodeStatus;
import dev.multipaxos.PaxosException;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.base.monitoring.StatusText;
import dev.multipaxos.spi.EncryptionStatus;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.util.Delays;
import dev.multipaxos.wire.ErrorCode;
import dev.multipaxos.wire.PeerText;
import dev.multipaxos.wire.RefusalTexts;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.catalog.GroupEntry.Placement;
import dev.multipaxos.wire.client.ClientCodec;
import dev.multipaxos.wire.client.ClientMessage;
import dev.multipaxos.wire.client.ClientMessage.AdminRequest;
import dev.multipaxos.wire.client.ClientMessage.AdminResponse;
import dev.multipaxos.wire.client.ClientMessage.Describe;
import dev.multipaxos.wire.client.ClientMessage.Description;
import dev.multipaxos.wire.client.ClientMessage.Named;
import dev.multipaxos.wire.client.ClientMessage.Status;
import dev.multipaxos.wire.client.ClientMessage.Unrouted;
import dev.multipaxos.wire.proto.ClientProto;
import dev.multipaxos.wire.proto.ClientProto.AdminRequest.Task;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Sends requests to individual members. A request to a standalone node or to the catalog of a host has its own
 * connection, unless it asks for a part of a snapshot. All other requests share connections. Futures fail with
 * {@link PaxosException.Unavailable}, whose message begins with the member's address. Any thread may call the methods.
 *
 * @param transport the transport that connects to the members
 * @param shared the connections that stay open
 * @param routes the routes to the members that are not reached directly
 * @param group the members' group, if they are standalone nodes
 * @param name the name of the group on a host cluster; null for standalone nodes and for the catalog
 * @param cluster the expected cluster id, or {@link #ANY_CLUSTER}; members of another cluster reject the requests
 * @param timeout how long to wait for a response
 * @param snapshotTimeout how long to wait for a snapshot if the member still responds but the snapshot makes no
 *     progress
 */
public record AdminClient(
        Transport transport,
        SharedConnections shared,
        MemberRoutes routes,
        int group,
        @Nullable String name,
        long cluster,
        Duration timeout,
        Duration snapshotTimeout) {
    public static final long ANY_CLUSTER = 0;
    public static final long RETRY_MILLIS = 100;

    /** No standalone node serves this group, so only a host that supports operator requests accepts it in a hello. */
    private static final int NO_GROUP = Integer.MAX_VALUE;

    private static final int HOST_STATUS_BYTES = 64 << 10;
    private static final Executor LATER = Delays.executor(RETRY_MILLIS, TimeUnit.MILLISECONDS);

    public AdminClient forCluster(long id) {
        return new AdminClient(transport, shared, routes, group, name, id, timeout, snapshotTimeout);
    }

    /**
     * {@return a copy that sends its requests to the named group of a host cluster} A null name selects the catalog.
     */
    public AdminClient forGroup(@Nullable String other) {
        return new AdminClient(transport, shared, routes, group, other, ANY_CLUSTER, timeout, snapshotTimeout);
    }

    public AdminClient withTimeouts(Duration response, Duration snapshot) {
        return new AdminClient(transport, shared, routes, group, name, cluster, response, snapshot);
    }

    /** {@return the member's identity and its view of the membership} */
    public CompletableFuture<Description> describe(String member) {
        return describeOrRedirect(member).thenApply(response -> expect(member, response, Description.class));
    }

    /** {@return a {@link Description}, or {@link Unrouted} if the member is a host that does not run the group} */
    CompletableFuture<ClientMessage> describeOrRedirect(String member) {
        return exchange(member, Describe::new, 0);
    }

    /** Like {@link #describeOrRedirect(String)}, but on the given route. */
    CompletableFuture<ClientMessage> describeOrRedirect(String member, MemberRoute route) {
        return exchange(member, route, Describe::new, 0);
    }

    /** {@return the id by which a route asks for the process that runs a member of the group} */
    int processOf(int member) {
        return name == null ? member : Placement.hostOf(member);
    }

    /** {@return the route through a gateway to the member or host that the gateway lists at an address} */
    CompletableFuture<MemberRoute> routeThrough(String gateway, String address) {
        return forGroup(null)
                .describe(gateway)
                .thenApply(listed -> listed.addresses().entrySet().stream()
                        .filter(member -> member.getValue().equals(address))
                        .map(member -> new MemberRoute(routes.to(gateway).address(), member.getKey()))
                        .findFirst()
                        .orElseThrow(() -> new PaxosException.Unavailable(gateway + " lists no member at " + address)));
    }

    public CompletableFuture<NodeStatus> status(String member) {
        return require(member, new AdminRequest(Task.STATUS, 0, 0))
                .thenApply(response -> StatusText.read(response.body().toUtf8()));
    }

    public CompletableFuture<HostStatus> hostStatus(String host) {
        return sendToHost(host, new AdminRequest(Task.STATUS, 0, 0)::withId, HOST_STATUS_BYTES)
                .thenApply(response ->
                        StatusText.readHost(requireOk(host, response).body().toUtf8()));
    }

    /**
     * Tells the new leader of a hosted group that an operator has chosen it. Otherwise the leader's host might soon
     * move the leadership again to balance the load. The notice takes the form of a leadership transfer request whose
     * target is the leader itself.
     *
     * @param member the address of any member
     * @return the leader. The operator's transfer has succeeded even if the notice is lost, so the future does not fail
     */
    public CompletableFuture<Integer> pin(String member, int leader) {
        if (name == null) {
            return CompletableFuture.completedFuture(leader);
        }
        return describe(member)
                .thenCompose(group -> send(
                        group.node() == leader ? member : group.addresses().getOrDefault(leader, member),
                        new AdminRequest(Task.TRANSFER_LEADERSHIP, leader, 0)))
                .handle((response, failure) -> leader);
    }

    /**
     * Asks a member for a read index. The member responds after a read barrier: it confirms with a quorum where the log
     * ends, and executes the log up to there.
     *
     * @return a slot that the member has executed. The log up to this slot includes every command that was acknowledged
     *     before this call
     */
    public CompletableFuture<Long> readIndex(String member) {
        return require(
                        member,
                        new AdminRequest(AdminRequest.builder(Task.STATUS).setReadIndex(true)))
                .thenApply(response -> {
                    if (response.body().length() > 0) { // It has ignored the flag, and sent its status.
                        throw new PaxosException.NotExecuted(RefusalTexts.TOO_OLD_FOR_OPERATOR);
                    }
                    return response.slot();
                });
    }

    /** {@return a snapshot that includes the slot} The member takes a new snapshot if necessary. */
    public CompletableFuture<AdminResponse> snapshot(String member, long slot) {
        return snapshot(member, slot, 0, System.nanoTime());
    }

    private CompletableFuture<AdminResponse> snapshot(String member, long slot, long progress, long progressNanos) {
        return send(member, new AdminRequest(Task.SNAPSHOT, 0, slot)).thenCompose(response -> {
            if (response.status() == Status.OK) {
                return CompletableFuture.completedFuture(response);
            } else if (response.status() != Status.UNKNOWN && response.status() != Status.OVERLOADED) {
                throw refusal(member, response);
            }
            long since = response.bytes() > progress ? System.nanoTime() : progressNanos;
            if (System.nanoTime() - since > snapshotTimeout.toNanos()) {
                throw new PaxosException.Unavailable(member + ": the snapshot has made no progress for "
                        + Waits.text(snapshotTimeout) + ". Check the member's log, or allow a longer timeout");
            }
            return CompletableFuture.runAsync(() -> {}, LATER)
                    .thenCompose(waited -> snapshot(member, slot, Math.max(progress, response.bytes()), since));
        });
    }

    /** {@return the status of the member's storage after it has finished its key rotation} */
    public CompletableFuture<EncryptionStatus> finishKeyRotation(String member) {
        long token = ThreadLocalRandom.current().nextLong(Long.MAX_VALUE);
        AdminRequest request = new AdminRequest(
                AdminRequest.builder(Task.ROTATE_KEYS).setSlot(token).setBytes(snapshotTimeout.toMillis()));
        return status(member)
                .thenCompose(status -> {
                    // Key rotation and the reporting of quorum sizes were added in the same library version. A member
                    // that reports no quorum sizes therefore does not support key rotation.
                    if (status.membership().phase1() == 0) {
                        throw new PaxosException.Unavailable(
                                member + ": its library version cannot finish a key rotation. Upgrade it first");
                    }
                    return repeat(member, request);
                })
                .thenCompose(done -> status(member))
                .thenApply(status -> status.security().encryption());
    }

    /** Repeats a request until the member reports an outcome. The member enforces the deadline. */
    private CompletableFuture<AdminResponse> repeat(String member, AdminRequest request) {
        return send(member, request).thenCompose(response -> switch (response.status()) {
            case OK -> CompletableFuture.completedFuture(response);
            case UNKNOWN, OVERLOADED ->
                CompletableFuture.runAsync(() -> {}, LATER).thenCompose(waited -> repeat(member, request));
            default -> throw refusal(member, response);
        });
    }

    /** {@return the response} The future fails unless the status of the response is OK. */
    public CompletableFuture<AdminResponse> require(String member, AdminRequest request) {
        return send(member, request).thenApply(response -> requireOk(member, response));
    }

    public static AdminResponse requireOk(String member, AdminResponse response) {
        if (response.status() != Status.OK) {
            throw refusal(member, response);
        }
        return response;
    }

    /** {@return the response, regardless of its status} */
    public CompletableFuture<AdminResponse> send(String member, AdminRequest request) {
        ClientProto.AdminRequest fields = request.fields();
        long responseBytes = request.task() == Task.SNAPSHOT_PART
                ? Math.min(fields.getMaxBytes(), fields.getBytes() - fields.getOffset())
                : fields.getMaxBytes();
        MemberRoute route = routes.to(member);
        CompletableFuture<ClientMessage> sent = name == null && request.task() == Task.SNAPSHOT_PART
                ? explained(
                        member,
                        shared.send(
                                route.address(), route.hello(cluster, group), request::withId, responseBytes, timeout))
                : exchange(member, route, request::withId, responseBytes);
        return sent.thenApply(response -> expect(member, response, AdminResponse.class));
    }

    /** {@return a host's response to a request that addresses no single replica, regardless of its status} */
    public CompletableFuture<AdminResponse> sendToHost(
            String host, LongFunction<ClientMessage> request, long responseBytes) {
        return explained(host, sendToHost(routes.to(host), request, responseBytes))
                .thenApply(response -> expect(host, response, AdminResponse.class));
    }

    private CompletableFuture<ClientMessage> sendToHost(
            MemberRoute route, LongFunction<ClientMessage> request, long responseBytes) {
        return shared.send(route.address(), route.hello(ANY_CLUSTER, NO_GROUP), request, responseBytes, timeout);
    }

    /** {@return the response, if it has the expected type} */
    static <T extends ClientMessage> T expect(String member, ClientMessage response, Class<T> type) {
        if (type.isInstance(response)) {
            return type.cast(response);
        } else if (response instanceof Unrouted unrouted) {
            throw new PaxosException.Unavailable(member + ": " + PeerText.oneLine(unrouted.reason()));
        } else if (response instanceof AdminResponse adminResponse && adminResponse.status() != Status.OK) {
            throw refusal(member, adminResponse);
        }
        throw new PaxosException.Unavailable(member + ": it sent an unexpected response");
    }

    private CompletableFuture<ClientMessage> exchange(
            String member, LongFunction<ClientMessage> request, long responseBytes) {
        return exchange(member, routes.to(member), request, responseBytes);
    }

    private CompletableFuture<ClientMessage> exchange(
            String member, MemberRoute route, LongFunction<ClientMessage> request, long responseBytes) {
        String named = name;
        return explained(
                member,
                named == null
                        ? Delays.orTimeout(
                                sendOnRoute(member, route, request.apply(1)), timeout.toNanos(), TimeUnit.NANOSECONDS)
                        : sendToHost(
                                route,
                                id -> new Named(named, cluster, ClientCodec.head(request.apply(id))),
                                responseBytes));
    }

    private CompletableFuture<ClientMessage> sendOnRoute(String member, MemberRoute route, ClientMessage request) {
        CompletableFuture<ClientMessage> future = new CompletableFuture<>();
        transport.ask(route.address(), route.hello(cluster, group), ClientCodec.head(request), new Transport.Answer() {
            @Override
            public void answered(Bytes frame) {
                try {
                    future.complete(ClientCodec.decode(frame));
                } catch (WireException e) {
                    failed(member + ": its response cannot be read: " + e.getMessage());
                }
            }

            @Override
            public void failed(String why) {
                future.completeExceptionally(new PaxosException.Unavailable(why));
            }
        });
        return future;
    }

    private CompletableFuture<ClientMessage> explained(String member, CompletableFuture<ClientMessage> response) {
        return response.exceptionallyCompose(failure -> CompletableFuture.failedFuture(explain(member, failure)));
    }

    /**
     * Gives a clearer message to two kinds of failure: a timeout, and a handshake that the process refused because it
     * cannot serve this kind of request.
     */
    private Throwable explain(String member, Throwable failure) {
        routes.unbind(member); // A load balancer may lead to a member that works.
        if (failure instanceof TimeoutException) {
            return new PaxosException.Unavailable(member + ": no response within " + Waits.text(timeout));
        }
        ErrorCode code = RefusalTexts.codeOfConnection(String.valueOf(failure.getMessage()));
        if (code == ErrorCode.NOT_A_NODE) {
            return ErrorCode.UNSUPPORTED.attachTo(new PaxosException.Unavailable(
                    member + ": this host runs a library version that accepts no operator requests. Stop all hosts, and"
                            + " start them with this version, which opens their data"));
        } else if (code == ErrorCode.NOT_A_HOST) {
            return new PaxosException.Unavailable(
                    member + ": this is a standalone node, which has no named groups. Only hosts have them");
        }
        return code == ErrorCode.TLS ? code.attachTo(failure) : failure;
    }

    public static PaxosException refusal(String member, AdminResponse response) {
        String reason = reason(response);
        return RefusalTexts.codeOfResponse(response.code(), reason)
                .attachTo(new PaxosException.Unavailable(member + ": " + reason));
    }

    /** {@return the member's explanation of a response that is not OK} The text is safe to print. */
    public static String reason(AdminResponse response) {
        return PeerText.oneLine(response.body().toUtf8());
    }
}
