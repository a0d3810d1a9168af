/**
 * The client side of a session, used both by applications on members and by remote clients. The replicated server side
 * is in {@code dev.multipaxos.runtime.state.session}. Internal to this library.
 */
@NullMarked
package dev.multipaxos.sender;

import org.jspecify.annotations.NullMarked;
