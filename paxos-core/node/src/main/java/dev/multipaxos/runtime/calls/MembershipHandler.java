package dev.multipaxos.runtime.calls;

import dev.multipaxos.wire.ChangeRequest;
import dev.multipaxos.wire.ChangeStatus;
import dev.multipaxos.wire.client.ClientMessage;

/** Handles clients' membership requests. Called by the event loop. */
public interface MembershipHandler {

    /** {@return this node's identity and its view of the membership} */
    ClientMessage.Description describe(long id);

    /** {@return this leader's progress with a change that a client has requested} */
    ChangeStatus change(ChangeRequest changeRequest);
}
