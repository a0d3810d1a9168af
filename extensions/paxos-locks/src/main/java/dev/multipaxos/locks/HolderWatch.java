package dev.multipaxos.locks;

import dev.multipaxos.Watch;
import dev.multipaxos.util.Completions;
import dev.multipaxos.util.Delays;
import dev.multipaxos.wire.locks.LockReply;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Watches the holder of a lock in a group's own table, by long polling. One request is pending at a time. */
@SuppressWarnings("FutureReturnValueIgnored") // The callbacks handle all outcomes.
final class HolderWatch implements Watch {
    private static final long RETRY_MILLIS = 250;
    static final long UNKNOWN = Long.MAX_VALUE; // No holder has this token.

    private final GroupChannel channel;
    private final String name;
    private final Consumer<LockReply> listener;
    private final CompletableFuture<Void> ended = new CompletableFuture<>();

    HolderWatch(GroupChannel channel, String name, Consumer<LockReply> listener) {
        this.channel = channel;
        this.name = name;
        this.listener = listener;
    }

    void start() {
        poll(UNKNOWN);
    }

    void fail(Throwable why) {
        ended.completeExceptionally(why);
    }

    private void poll(long token) {
        if (ended.isDone()) {
            return;
        }
        CompletableFuture<LockReply> reply = token == UNKNOWN ? channel.firstHolder(name) : channel.poll(name, token);
        reply.whenComplete((holder, failure) -> {
            if (failure == null) {
                onHolder(token, holder);
            } else if (LockChannel.isTransient(failure)) {
                Delays.executor(RETRY_MILLIS, TimeUnit.MILLISECONDS, Runnable::run)
                        .execute(() -> poll(token));
            } else {
                ended.completeExceptionally(Completions.unwrap(failure));
            }
        });
    }

    private void onHolder(long token, LockReply holder) {
        try {
            if (holder.token() != token && !ended.isDone()) {
                listener.accept(holder);
            }
            poll(holder.token());
        } catch (Throwable thrown) {
            ended.completeExceptionally(thrown);
        }
    }

    @Override
    public CompletableFuture<Void> ended() {
        return ended.copy();
    }

    @Override
    public void close() {
        ended.complete(null);
    }
}
