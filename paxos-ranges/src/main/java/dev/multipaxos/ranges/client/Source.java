package dev.multipaxos.ranges.client;

import dev.multipaxos.ranges.wire.Span;
import java.util.concurrent.CompletableFuture;

/** What a transaction and a view have in common. Each is used by one step at a time. */
public interface Source {

    /**
     * Reads the first keys of a span.
     *
     * @param limit about so many are wanted
     * @return a page that begins where the span does
     */
    CompletableFuture<Page> read(Span keys, int limit);
}
