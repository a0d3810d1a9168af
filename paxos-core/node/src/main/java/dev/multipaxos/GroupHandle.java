package dev.multipaxos;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Proposes commands to one consensus group. Code that uses this interface works unchanged with a standalone cluster and
 * with a group of a {@link PaxosHost}. The code can run in a member's process or in any other process. {@link
 * LocalGroup} and {@link RemoteGroup} add reads and watches.
 *
 * <p>All methods are thread-safe, and none blocks. The implementing class describes the threads on which futures
 * complete. Later releases may add methods to this interface, so applications should implement it only in tests.
 *
 * @param <C> the type of commands
 * @param <R> the type of results
 */
public interface GroupHandle<C, R extends @Nullable Object> {

    /**
     * {@return the timeout of calls that specify no deadline} This is {@link Timing#callDeadline} on a member, and the
     * builder's {@code deadline} on a client.
     */
    Duration defaultDeadline();

    /**
     * Proposes a command with the {@linkplain #defaultDeadline default timeout}.
     *
     * @return the result; see {@link #propose(Object, Duration)}
     */
    default CompletableFuture<R> propose(C command) {
        return propose(command, defaultDeadline());
    }

    /**
     * Proposes a command. The command is resent when necessary, but is executed at most once. Concurrent commands may
     * be executed in any order. To order two commands, wait for the result of the first, or implement {@link
     * OrderedStateMachine}.
     *
     * @param command the command, which must not be modified until the call completes
     * @param deadline the timeout of the call
     * @return the result. The future fails with a {@link PaxosException}, whose {@link
     *     PaxosException#mayHaveBeenApplied} states whether the command may have been executed. It fails with {@link
     *     PaxosException.Overloaded} immediately if too many calls are pending, and later if the command is refused
     *     while it waits in a queue
     * @throws IllegalArgumentException if the encoded command is larger than the {@code valueBytes} of the member's
     *     {@link Limits} or of the client's builder, or the deadline is not positive
     */
    CompletableFuture<R> propose(C command, Duration deadline);

    /**
     * Proposes a command with the {@linkplain #defaultDeadline default timeout}, and advances a bookmark.
     *
     * @param seen the bookmark, as in {@link #propose(Object, Bookmark, Duration)}
     * @return the result; see {@link #propose(Object, Duration)}
     */
    default CompletableFuture<R> propose(C command, Bookmark seen) {
        return propose(command, seen, defaultDeadline());
    }

    /**
     * Proposes a command and advances a bookmark for read-your-writes.
     *
     * @param seen the bookmark. Before the future completes, the bookmark advances to the command's slot or slightly
     *     beyond. Reads {@linkplain Freshness#after after} the bookmark then see the command
     * @param deadline the timeout of the call
     * @return the result; see {@link #propose(Object, Duration)}
     */
    CompletableFuture<R> propose(C command, Bookmark seen, Duration deadline);

    /**
     * {@return the change feed, which delivers the executed commands in order} All implementations in this library
     * support it.
     */
    default ChangeFeed<C> changeFeed() {
        throw new UnsupportedOperationException(getClass().getName() + " has no change feed");
    }

    /**
     * {@return the carrier of the library's own requests, such as those of locks} Only the library calls this method.
     * The default is the carrier of the change feed, so a wrapper that replaces the feed should forward this method.
     */
    default ChangeFeed.Carrier carrier() {
        return changeFeed().carrier();
    }
}
