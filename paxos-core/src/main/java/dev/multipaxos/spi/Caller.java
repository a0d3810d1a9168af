package dev.multipaxos.spi;

/**
 * A client as identified by the transport.
 * @param name the client's name, as passed to {@link Authorizer#permits}
 * @param authorizer decides which actions the client may perform
 */
public record Caller(String name, Authorizer authorizer) {

    /** An anonymous client that may perform every action. */
    public static final Caller ANYBODY = new Caller("", (client, action) -> true);
}
