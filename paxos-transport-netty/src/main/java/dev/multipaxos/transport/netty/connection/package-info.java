/** The state and keepalive of one framed connection. Internal. */
@NullMarked
package dev.multipaxos.transport.netty.connection;

import org.jspecify.annotations.NullMarked;
