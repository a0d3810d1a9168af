package dev.multipaxos.locks;

import dev.multipaxos.GroupHandle;
import dev.multipaxos.PaxosException;
import dev.multipaxos.Watch;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.service.CallOptions;
import dev.multipaxos.wire.locks.LockCall;
import dev.multipaxos.wire.locks.LockReply;
import dev.multipaxos.wire.locks.LockRequest;
import dev.multipaxos.wire.locks.LockRequest.Kind;
import dev.multipaxos.wire.locks.LockResponse;
import dev.multipaxos.work.LongWaits;
import dev.multipaxos.work.ScopedCarrier;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/** Sends lock requests to the table that every group has. The state machine and its codecs are not involved. */
@SuppressWarnings("FutureReturnValueIgnored") // The callback handles all outcomes.
final class GroupChannel extends LockChannel {
    private static final int POLL_MILLIS = 2_000;

    private final GroupHandle<?, ?> group;
    // All watches that know the same holder share one request, which outlives a watch that is closed.
    private final Map<LockRequest, CompletableFuture<LockReply>> polls = new ConcurrentHashMap<>();
    private final Map<String, Integer> watchCounts = new HashMap<>(); // by lock; guarded by itself

    GroupChannel(GroupHandle<?, ?> group) {
        this.group = group;
    }

    @Override
    CompletableFuture<LockReply> transmit(LockRequest request) {
        return call(LockCall.of(request));
    }

    @Override
    Watch watch(String name, Consumer<LockReply> listener) {
        HolderWatch watch = new HolderWatch(this, name, listener);
        LongWaits waits = ScopedCarrier.scopeOf(group).owner().longWaits();
        try {
            countWatch(name, 1, waits);
        } catch (PaxosException.Overloaded full) {
            watch.fail(full);
            return watch;
        }
        watch.ended().whenComplete((_, _) -> countWatch(name, -1, waits));
        watch.start();
        return watch;
    }

    /** The watches of one lock share their requests, so they count as one long wait. */
    private void countWatch(String name, int change, LongWaits waits) {
        synchronized (watchCounts) {
            if (!watchCounts.containsKey(name)) {
                waits.enter(0);
            }
            if (watchCounts.merge(name, change, (count, more) -> count + more == 0 ? null : count + more) == null) {
                waits.leave(0);
            }
        }
    }

    @Override
    CompletableFuture<LockReply> inspectForObserver(String name) {
        return askForObserver(LockRequest.of(Kind.INSPECT, name));
    }

    /** {@return the current holder, with which a watch begins} */
    CompletableFuture<LockReply> firstHolder(String name) {
        return askForObserver(new LockRequest(Kind.HOLDER, name, LockRequest.NO_CLAIM, HolderWatch.UNKNOWN, ""));
    }

    /** A member responds at once. The time to wait only makes the query count as a part of the observer's wait. */
    private CompletableFuture<LockReply> askForObserver(LockRequest query) {
        return CompletableFuture.completedFuture(new LockCall(query, POLL_MILLIS))
                .thenCompose(this::call)
                .thenApply(LockChannel::checked);
    }

    @Override
    CompletableFuture<Long> ageNanos(long neededNanos) {
        return send(LockRequest.of(Kind.UPTIME, neededNanos)).thenApply(LockReply::number);
    }

    /** {@return the holder, as soon as its token differs from the given one, or after a few seconds} */
    CompletableFuture<LockReply> poll(String name, long token) {
        LockRequest request = new LockRequest(Kind.HOLDER, name, LockRequest.NO_CLAIM, token, "");
        CompletableFuture<LockReply> own = new CompletableFuture<>();
        CompletableFuture<LockReply> shared = polls.putIfAbsent(request, own);
        if (shared != null) {
            return shared;
        }
        CompletableFuture.completedFuture(new LockCall(request, POLL_MILLIS))
                .thenCompose(this::call)
                .whenComplete((holder, failure) -> {
                    polls.remove(request);
                    if (failure == null) {
                        own.complete(holder);
                    } else {
                        own.completeExceptionally(failure);
                    }
                });
        return own;
    }

    private CompletableFuture<LockReply> call(LockCall call) {
        return carry(call).thenApply(encoded -> {
            LockResponse response = LockResponse.decode(encoded);
            LockReply reply = response.reply();
            if (reply == null) {
                throw new PaxosException.Unavailable(response.problem());
            }
            return reply;
        });
    }

    /** A member gives priority to the commands of locks by itself, but a client must be told. */
    private CompletableFuture<Bytes> carry(LockCall call) {
        Duration deadline = group.defaultDeadline().plusMillis(call.waitMillis());
        CallOptions.Client<?, ?> client = call.isCommand() ? CallOptions.Client.of(group) : null;
        return client == null
                ? group.carrier().send(call.encode(), deadline)
                : client.send(call.encode(), deadline, CallOptions.PRIORITY);
    }
}
