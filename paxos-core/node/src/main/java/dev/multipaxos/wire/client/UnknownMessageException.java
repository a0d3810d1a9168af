package dev.multipaxos.wire.client;

import dev.multipaxos.wire.WireException;

/**
 * Thrown for a well-formed frame whose message a later version has added. A member responds to such a request and keeps
 * the connection open. For a client, such a response is as invalid as any other.
 */
public final class UnknownMessageException extends WireException {
    private static final long serialVersionUID = 1;

    private final int kind;
    private final long id;

    UnknownMessageException(int kind, long id) {
        super("message " + kind + " is of an unknown kind; the sender may be newer", null);
        this.kind = kind;
        this.id = id;
    }

    public ClientMessage.AdminResponse response() {
        return ClientMessage.AdminResponse.unsupported(id, "message " + kind);
    }
}
