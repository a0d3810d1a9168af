package dev.multipaxos.work;

import dev.multipaxos.ChangeFeed;
import dev.multipaxos.GroupHandle;
import dev.multipaxos.bytes.Bytes;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * The {@link GroupHandle#carrier} of a handle, which also knows the scope of its subscriptions and elections.
 *
 * @param calls sends the application's requests
 * @param unbound sends requests even after the handle's term has ended, so that work can clean up
 * @param scopes creates a scope for each piece of work
 */
public record ScopedCarrier(ChangeFeed.Carrier calls, ChangeFeed.Carrier unbound, Supplier<WorkScope> scopes)
        implements ChangeFeed.Carrier {

    /** Creates the carrier of a handle that is not a term. */
    public ScopedCarrier(ChangeFeed.Carrier calls, Supplier<WorkScope> scopes) {
        this(calls, calls, scopes);
    }

    /** {@return the carrier with its scope} A carrier that has no scope is treated like that of a client. */
    public static ScopedCarrier of(ChangeFeed.Carrier carrier) {
        return carrier instanceof ScopedCarrier scoped ? scoped : new ScopedCarrier(carrier, ScopedCarrier::unowned);
    }

    /** {@return a new scope for work that runs on a handle} */
    public static WorkScope scopeOf(GroupHandle<?, ?> handle) {
        try {
            return of(handle.carrier()).scopes().get();
        } catch (UnsupportedOperationException e) { // The handle is the application's own, and has no feed.
            return unowned();
        }
    }

    private static WorkScope unowned() {
        return WorkScope.remote(new WorkOwner(), "", () -> {});
    }

    @Override
    public CompletableFuture<Bytes> send(Bytes request, Duration deadline) {
        return calls.send(request, deadline);
    }
}
