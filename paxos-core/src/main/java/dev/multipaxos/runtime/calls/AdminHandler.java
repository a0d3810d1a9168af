package dev.multipaxos.runtime.calls;

import dev.multipaxos.wire.client.ClientMessage;

/** Handles operators' administrative requests to this member. Called by the event loop. */
public interface AdminHandler {

    /** Executes a request. The response is sent on the connection, immediately or later. */
    void handle(long connection, ClientMessage.AdminRequest request);
}
