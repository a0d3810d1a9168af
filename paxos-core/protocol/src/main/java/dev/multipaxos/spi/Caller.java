package dev.multipaxos.spi;

import dev.multipaxos.spi.Authorizer.Action;

/**
 * A client as identified by the transport.
 * @param name the client's name, as passed to {@link Authorizer#permits}
 * @param authorizer decides which actions the client may perform
 */
public record Caller(String name, Authorizer authorizer) {

    private static final Authorizer ALL = (client, action) -> true;
    private static final Authorizer DEFAULT = (client, action) -> action == Action.PROPOSE || action == Action.READ;

    /** An anonymous client that may perform every action. */
    public static final Caller ANYBODY = operator("");

    /** {@return a client that may perform every action} */
    public static Caller operator(String name) {
        return new Caller(name, ALL);
    }

    /**
     * {@return a client with the default permissions} It may propose, read, see the status and use the change feed. An
     * authorizer cannot express this, because it is asked for {@link Action#OPERATE} about the last two.
     */
    public static Caller client(String name) {
        return new Caller(name, DEFAULT);
    }

    /** {@return whether the caller has at least the default permissions, and no authorizer of the application} */
    public boolean hasDefaultPermissions() {
        return authorizer.equals(DEFAULT) || hasAllPermissions();
    }

    /** {@return whether the caller may perform every action, and has no authorizer of the application} */
    public boolean hasAllPermissions() {
        return authorizer.equals(ALL);
    }

    /** {@return whether the caller has the credentials of a member} */
    public boolean isMember() {
        return name.startsWith("node/");
    }
}
