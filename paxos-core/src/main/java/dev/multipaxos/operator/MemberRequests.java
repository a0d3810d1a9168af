package dev.multipaxos.operator;

import dev.multipaxos.NodeStatus;
import dev.multipaxos.PaxosException;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.calls.StatusText;
import dev.multipaxos.spi.EncryptionStatus;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.wire.PeerText;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.client.ClientCodec;
import dev.multipaxos.wire.client.ClientMessage;
import dev.multipaxos.wire.client.ClientMessage.Describe;
import dev.multipaxos.wire.client.ClientMessage.Description;
import dev.multipaxos.wire.client.ClientMessage.Operate;
import dev.multipaxos.wire.client.ClientMessage.Operated;
import dev.multipaxos.wire.client.ClientMessage.Query;
import dev.multipaxos.wire.client.ClientMessage.QueryResult;
import dev.multipaxos.wire.client.ClientMessage.Status;
import dev.multipaxos.wire.client.ClientMessage.Task;
import dev.multipaxos.wire.client.ReadTerms;
import dev.multipaxos.wire.peer.Hello;
import dev.multipaxos.wire.peer.HelloCodec;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Sends requests to individual members, with a separate connection for each request. Futures fail with {@link
 * PaxosException.Unavailable}, whose message begins with the member's address. Any thread may call the methods.
 *
 * @param transport the transport that connects to the members
 * @param group the members' group
 * @param cluster the expected cluster id, or {@link #ANY_CLUSTER}; members of another cluster reject the requests
 * @param timeout how long to wait for a response
 * @param snapshotTimeout how long to wait for a snapshot if the member still responds but the snapshot makes no
 *     progress
 */
record MemberRequests(Transport transport, int group, long cluster, Duration timeout, Duration snapshotTimeout) {
    static final long ANY_CLUSTER = 0;
    static final long RETRY_MILLIS = 100;

    private static final Executor LATER = CompletableFuture.delayedExecutor(RETRY_MILLIS, TimeUnit.MILLISECONDS);

    MemberRequests forCluster(long id) {
        return new MemberRequests(transport, group, id, timeout, snapshotTimeout);
    }

    /** {@return the member's identity and its view of the membership} */
    CompletableFuture<Description> describe(String member) {
        return send(member, new Describe(1), Description.class);
    }

    CompletableFuture<NodeStatus> status(String member) {
        return require(member, new Operate(Task.STATUS, 0, 0))
                .thenApply(response -> StatusText.read(response.body().toUtf8()));
    }

    /**
     * Asks a member to pass a linearizable read barrier, which needs a quorum.
     *
     * @return a slot that the member has executed. The log up to this slot includes every command that was acknowledged
     *     before this call
     */
    CompletableFuture<Long> readIndex(String member) {
        return require(member, new Operate(Task.READ_INDEX, 0, 0))
                .thenCompose(response -> response.body().length() == 0
                        ? CompletableFuture.completedFuture(response.slot())
                        : readIndexByQuery(member));
    }

    /**
     * Obtains a read index from a member that runs an earlier library version. Such a member does not support the read
     * index request, and responds to it with its status. This method therefore sends an empty linearizable query, which
     * makes the member pass the same read barrier. It does not matter if the authorizer or the state machine rejects
     * the query, because that happens only after the barrier.
     */
    private CompletableFuture<Long> readIndexByQuery(String member) {
        return send(member, new Query(1, ReadTerms.Guarantee.LINEARIZABLE, Bytes.EMPTY), ClientMessage.class)
                .thenCompose(response -> {
                    if (response instanceof QueryResult result
                            && (result.status() == Status.OK || result.status() == Status.QUERY_FAILED)) {
                        return status(member).thenApply(status -> status.log().executedSlot());
                    }
                    throw new PaxosException.Unavailable(member + ": no leader confirmed a read");
                });
    }

    /** {@return a snapshot that includes the slot} The member takes a new snapshot if necessary. */
    CompletableFuture<Operated> snapshot(String member, long slot) {
        return snapshot(member, slot, 0, System.nanoTime());
    }

    private CompletableFuture<Operated> snapshot(String member, long slot, long progress, long progressNanos) {
        return send(member, new Operate(Task.SNAPSHOT, 0, slot)).thenCompose(response -> {
            if (response.status() == Status.OK) {
                return CompletableFuture.completedFuture(response);
            } else if (response.status() != Status.UNKNOWN && response.status() != Status.OVERLOADED) {
                throw refusal(member, response);
            }
            // Earlier versions report no progress.
            boolean isUnreported = response.status() == Status.UNKNOWN && response.bytes() == 0;
            long since = isUnreported || response.bytes() > progress ? System.nanoTime() : progressNanos;
            if (System.nanoTime() - since > snapshotTimeout.toNanos()) {
                throw new PaxosException.Unavailable(member + ": the snapshot has made no progress for "
                        + Waits.text(snapshotTimeout) + ". Check the member's log, or allow a longer timeout");
            }
            return CompletableFuture.runAsync(() -> {}, LATER)
                    .thenCompose(waited -> snapshot(member, slot, Math.max(progress, response.bytes()), since));
        });
    }

    /** {@return the status of the member's storage after it has finished its key rotation} */
    CompletableFuture<EncryptionStatus> finishKeyRotation(String member) {
        long token = ThreadLocalRandom.current().nextLong(Long.MAX_VALUE);
        Operate request = new Operate(1, Task.ROTATE_KEYS, 0, token, snapshotTimeout.toMillis(), 0, 0, 0);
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
    private CompletableFuture<Operated> repeat(String member, Operate request) {
        return send(member, request).thenCompose(response -> switch (response.status()) {
            case OK -> CompletableFuture.completedFuture(response);
            case UNKNOWN, OVERLOADED ->
                CompletableFuture.runAsync(() -> {}, LATER).thenCompose(waited -> repeat(member, request));
            default -> throw refusal(member, response);
        });
    }

    /** {@return the response} The future fails unless the status of the response is OK. */
    CompletableFuture<Operated> require(String member, Operate request) {
        return send(member, request).thenApply(response -> {
            if (response.status() != Status.OK) {
                throw refusal(member, response);
            }
            return response;
        });
    }

    /** {@return the response, regardless of its status} */
    CompletableFuture<Operated> send(String member, Operate request) {
        return send(member, request, Operated.class);
    }

    private <T extends ClientMessage> CompletableFuture<T> send(String member, ClientMessage request, Class<T> type) {
        Bytes hello = HelloCodec.encode(new Hello.Client(Hello.PROTOCOL_VERSION, cluster, group));
        CompletableFuture<T> future = new CompletableFuture<>();
        transport.ask(member.strip(), hello, ClientCodec.head(request), new Transport.Answer() {
            @Override
            public void answered(Bytes frame) {
                try {
                    ClientMessage response = ClientCodec.decode(frame);
                    if (type.isInstance(response)) {
                        future.complete(type.cast(response));
                    } else {
                        failed(member + ": it sent an unexpected response");
                    }
                } catch (WireException e) {
                    failed(member + ": its response cannot be read: " + e.getMessage());
                }
            }

            @Override
            public void failed(String why) {
                future.completeExceptionally(new PaxosException.Unavailable(why));
            }
        });
        return future.orTimeout(timeout.toNanos(), TimeUnit.NANOSECONDS)
                .exceptionallyCompose(failure -> CompletableFuture.failedFuture(
                        failure instanceof TimeoutException
                                ? new PaxosException.Unavailable(member + ": no response within " + Waits.text(timeout))
                                : failure));
    }

    static PaxosException refusal(String member, Operated response) {
        return new PaxosException.Unavailable(member + ": " + reason(response));
    }

    /** {@return the member's explanation of a response that is not OK} The text is safe to print. */
    static String reason(Operated response) {
        return PeerText.oneLine(response.body().toUtf8());
    }
}
