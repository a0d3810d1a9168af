package dev.multipaxos.locks;

import dev.multipaxos.util.Completions;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.wire.locks.LockReply;
import dev.multipaxos.wire.locks.LockRequest;
import dev.multipaxos.wire.locks.LockRequest.Kind;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Sends the commands of one claim, which is a caller's place in the queue of a lock. The release is sent only after the
 * previous command has completed, so that the release does not overtake the command that creates the claim. If that
 * command fails with an unknown outcome, it might still be executed after the release. The resulting claim is never
 * renewed, so it times out. Thread-safe.
 */
@SuppressWarnings("FutureReturnValueIgnored") // The callbacks handle all outcomes.
final class ClaimHandle {
    private static final OneLineLog LOG = OneLineLog.of(Locks.class);
    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    final UUID id = UUID.randomUUID();
    final String name;
    /** Completes when the claim is given up, before the cluster is asked to remove it. */
    final CompletableFuture<Void> withdrawn = new CompletableFuture<>();
    /** Completes with whether the cluster has confirmed the removal. */
    final CompletableFuture<Boolean> removed = new CompletableFuture<>();

    private final LockChannel channel;
    private final LockSession session;
    private final String owner;
    private @Nullable CompletableFuture<?> lastCommand; // Guarded by this.

    ClaimHandle(LockChannel channel, LockSession session, String name, String owner) {
        this.channel = channel;
        this.session = session;
        this.name = name;
        this.owner = owner;
    }

    CompletableFuture<LockReply> join() {
        return send(new LockRequest(Kind.JOIN, name, id, session.timeout().toMillis(), owner));
    }

    CompletableFuture<LockReply> renew() {
        return send(LockRequest.of(Kind.RENEW, name, id));
    }

    private synchronized CompletableFuture<LockReply> send(LockRequest command) {
        if (withdrawn.isDone()) {
            return CompletableFuture.failedFuture(Locks.closedError());
        }
        CompletableFuture<LockReply> reply = channel.send(command);
        lastCommand = reply;
        return reply;
    }

    void release() {
        if (withdrawn.complete(null)) {
            long startNanos = session.nowNanos();
            CompletableFuture<?> previous = lastCommand();
            if (previous == null) {
                // No command was sent, so there is no claim to remove. The state machine may not even support locks,
                // and must then not receive a lock command.
                removed.complete(true);
            } else {
                previous.whenComplete((reply, failure) -> sendRelease(startNanos));
            }
        }
    }

    private synchronized @Nullable CompletableFuture<?> lastCommand() {
        return lastCommand;
    }

    private void sendRelease(long startNanos) {
        channel.send(LockRequest.of(Kind.RELEASE, name, id)).whenComplete((reply, failure) -> {
            if (failure == null) {
                removed.complete(true);
            } else if (LockChannel.isTransient(failure)
                    && session.nowNanos() - startNanos < session.timeout().toNanos()) {
                session.schedule(RETRY_NANOS, () -> sendRelease(startNanos));
            } else {
                LOG.warn(
                        "could not release lock '{}', which will time out instead: {}",
                        name,
                        Completions.unwrap(failure).toString());
                removed.complete(false);
            }
        });
    }
}
