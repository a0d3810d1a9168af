package dev.multipaxos.ranges.client;

import com.google.protobuf.ByteString;
import dev.multipaxos.ranges.wire.Span;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The read interface of transactions and views. */
public interface Source {

    /**
     * Reads the first keys of a span.
     *
     * @param limit the approximate number of keys to return
     * @return a page that starts at the start of the span
     */
    CompletableFuture<Page> read(Span keys, int limit);

    /**
     * Reads several keys concurrently, and returns their values in the same order. An implementation need not use the
     * cache.
     */
    CompletableFuture<List<Optional<ByteString>>> getAll(List<ByteString> keys, @Nullable Cache cache);
}
