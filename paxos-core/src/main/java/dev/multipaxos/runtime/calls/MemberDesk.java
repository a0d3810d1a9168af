package dev.multipaxos.runtime.calls;

import dev.multipaxos.wire.ClientMessage;
import dev.multipaxos.wire.Wish;
import dev.multipaxos.wire.WishProgress;

/** Handles clients' membership requests. Called by the event loop. */
public interface MemberDesk {

    /** {@return this node's identity and its view of the membership} */
    ClientMessage.Description describe(long id);

    /** {@return this leader's progress with a change that a client has requested} */
    WishProgress change(Wish wish);
}
