package dev.multipaxos.runtime.calls;

import dev.multipaxos.wire.client.ClientMessage.AdminRequest;
import dev.multipaxos.wire.client.ClientMessage.AdminResponse;
import java.util.function.Consumer;

/** Handles operators' administrative requests to this member. Called by the event loop, once a request is permitted. */
@FunctionalInterface
public interface AdminHandler {

    /**
     * Executes a request without blocking.
     *
     * @param reply sends the response; any thread may call it, immediately or later
     */
    void handle(AdminRequest request, Consumer<AdminResponse> reply);
}
