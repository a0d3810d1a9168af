package dev.multipaxos.ranges.client;

import dev.multipaxos.ranges.wire.Span;
import java.util.concurrent.CompletableFuture;

/** The read interface of transactions and views. Only one asynchronous step at a time may use an instance. */
public interface Source {

    /**
     * Reads the first keys of a span.
     *
     * @param limit the approximate number of keys to return
     * @return a page that starts at the start of the span
     */
    CompletableFuture<Page> read(Span keys, int limit);
}
