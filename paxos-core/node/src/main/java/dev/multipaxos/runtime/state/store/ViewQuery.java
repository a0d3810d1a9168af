package dev.multipaxos.runtime.state.store;

import java.util.Objects;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * A query together with the open view that it will read.
 *
 * @param <T> the result type
 */
public record ViewQuery<T>(AutoCloseable view, Supplier<T> query) {

    public ViewQuery {
        Objects.requireNonNull(view, "the state machine returned null instead of a view");
    }

    /** Binds a query to a view. */
    public static <V extends AutoCloseable, T> ViewQuery<T> of(V view, Function<? super V, ? extends T> query) {
        return new ViewQuery<>(view, () -> query.apply(view));
    }

    void close() {
        Resources.close(view, "a view");
    }
}
