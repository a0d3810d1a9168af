package dev.multipaxos.spi;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A client as identified by the transport.
 * @param name the client's name, as passed to {@link Authorizer#permits}
 * @param authorizer decides which actions the client may perform
 */
public record Caller(String name, Authorizer authorizer) {

    /** An anonymous client that may perform every action. */
    public static final Caller ANYBODY = new Caller("", (client, action) -> true);

    // The generated method would be linked during a failover, on the new leader's event loop (docs/decisions/0099).
    @Override
    public final boolean equals(@Nullable Object other) {
        return other instanceof Caller that
                && Objects.equals(name, that.name)
                && Objects.equals(authorizer, that.authorizer);
    }

    @Override
    public final int hashCode() {
        return 31 * Objects.hashCode(name) + Objects.hashCode(authorizer);
    }
}
