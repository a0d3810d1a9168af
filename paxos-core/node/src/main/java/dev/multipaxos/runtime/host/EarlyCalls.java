package dev.multipaxos.runtime.host;

import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/**
 * The calls that were made before their group was open on this host. The first thread that finds the group open makes
 * all of them in their original order, so that no command overtakes an earlier one. Thread-safe.
 */
final class EarlyCalls {

    record Key(String type, String name) {}

    /** A waiting call. */
    final class Call<T> {
        final CompletableFuture<T> result = new CompletableFuture<>();
        private final Key group;
        private final Function<HostedGroup.Open<?, ?, ?>, CompletableFuture<T>> action;

        private Call(Key group, Function<HostedGroup.Open<?, ?, ?>, CompletableFuture<T>> action) {
            this.group = group;
            this.action = action;
        }

        private void make(HostedGroup.Open<?, ?, ?> open) {
            CompletableFuture<?> unused = CompletableFuture.completedFuture(open)
                    .thenCompose(action)
                    .handle((value, failure) ->
                            failure == null ? result.complete(value) : result.completeExceptionally(failure));
        }

        /** Fails the call, unless it has been made. */
        void fail(Throwable failure) {
            synchronized (EarlyCalls.this) {
                Set<Call<?>> calls = waiting.get(group);
                if (calls == null || !calls.remove(this)) {
                    return;
                } else if (calls.isEmpty()) {
                    waiting.remove(group);
                }
            }
            result.completeExceptionally(failure);
        }
    }

    // Changed only under this object's lock. A group stays in the map until its last call has been made.
    private final Map<Key, Set<Call<?>>> waiting = new ConcurrentHashMap<>();

    synchronized <T> Call<T> add(Key group, Function<HostedGroup.Open<?, ?, ?>, CompletableFuture<T>> action) {
        Call<T> call = new Call<>(group, action);
        waiting.computeIfAbsent(group, none -> new LinkedHashSet<>()).add(call);
        return call;
    }

    boolean isEmpty() {
        return waiting.isEmpty();
    }

    /** Makes the waiting calls of a group, or waits until another thread has made them. */
    void release(Key group, HostedGroup.Open<?, ?, ?> open) {
        if (!waiting.containsKey(group)) {
            return;
        }
        synchronized (this) {
            Set<Call<?>> calls = waiting.getOrDefault(group, Set.of());
            while (!calls.isEmpty()) {
                Call<?> first = calls.iterator().next();
                calls.remove(first);
                first.make(open);
            }
            waiting.remove(group);
        }
    }
}
