/** Framing, write queues, event loops and name resolution. Internal. */
@NullMarked
package dev.multipaxos.transport.netty.io;

import org.jspecify.annotations.NullMarked;
