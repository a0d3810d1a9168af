/** A member's side of the transport: inbound connections and links to peers. Internal. */
@NullMarked
package dev.multipaxos.transport.netty.server;

import org.jspecify.annotations.NullMarked;
