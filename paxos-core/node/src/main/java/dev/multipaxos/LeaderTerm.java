package dev.multipaxos;

import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * One uninterrupted period in which this member leads; see {@link LocalGroup#whileLeading}. Thread-safe.
 *
 * <p>The {@code propose} methods submit a command only during this term. The command is never forwarded or resent to a
 * later leader. Once the term is over, pending and new calls fail with {@link PaxosException.NotExecuted}. If a pending
 * call's command is already in a log slot, the call fails with {@link PaxosException.OutcomeUnknown} instead, because a
 * later leader may still commit that command.
 *
 * <p>The term's {@link #changeFeed} ends with the term too: its calls fail, and its subscriptions are closed.
 *
 * @param <C> the type of commands
 * @param <R> the type of results
 */
public interface LeaderTerm<C, R extends @Nullable Object> extends GroupHandle<C, R> {
    /**
     * {@return the fencing token, which is positive and greater than the token of every earlier term of this group}
     * Work that is restarted after a failed call gets the same token if this member has led without interruption.
     * After a restore or a recovery, tokens exceed those in the restored data, and need all 64 bits. They are not
     * comparable between two groups that merely had the same name.
     */
    long token();

    /**
     * {@return whether the term continues, as far as this member knows} A paused or isolated member may already have a
     * successor. An external resource should therefore remember the highest {@link #token} that it has seen, and reject
     * requests with a lower token.
     */
    boolean isActive();

    /**
     * {@return a future that completes normally when the term ends} A term ends when this member loses the leadership
     * or stops. It also ends when the work throws, or the {@link Watch} from {@link LocalGroup#whileLeading} is closed.
     */
    CompletableFuture<Void> ended();
}
