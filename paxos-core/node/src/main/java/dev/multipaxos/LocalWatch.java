package dev.multipaxos;

import dev.multipaxos.runtime.group.GroupRuntime;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A {@link Watch} on a replica in this process. {@link Watch#ended} reports why the watch has ended. The watch may be
 * closed before its replica has started. Thread-safe.
 *
 * @param <M> the type of the state machine
 * @param <T> the type of the watched value
 */
final class LocalWatch<M, T extends @Nullable Object> implements Watch {
    private final Function<? super M, ? extends T> query;
    private final Consumer<? super T> listener;
    private final CompletableFuture<Void> ended = new CompletableFuture<>();

    LocalWatch(Function<? super M, ? extends T> query, Consumer<? super T> listener) {
        this.query = Objects.requireNonNull(query, "query");
        this.listener = Objects.requireNonNull(listener, "listener");
    }

    /** Starts the notifications, and returns this watch. */
    Watch begin(GroupRuntime<?, ?> replica, M machine) {
        Watch running = replica.<T>watch(() -> guarded(() -> query.apply(machine)), this::deliver);
        Runnable unregister = replica.whenStopped(this::fail);
        CompletableFuture<Void> unused = ended.whenComplete((nothing, failure) -> {
            running.close();
            unregister.run();
        });
        return this;
    }

    private void deliver(T result) {
        if (!ended.isDone()) {
            guarded(() -> {
                listener.accept(result);
                return result;
            });
        }
    }

    private T guarded(Supplier<T> applicationCode) {
        try {
            return applicationCode.get();
        } catch (Throwable thrown) {
            fail(thrown);
            throw thrown; // The replica logs the exception.
        }
    }

    void fail(Throwable why) {
        ended.completeExceptionally(why);
    }

    @Override
    public CompletableFuture<Void> ended() {
        return ended;
    }

    @Override
    public void close() {
        ended.complete(null);
    }
}
