/** The Netty-based TCP transport for members and clients. {@code docs/internals/transport.md} describes the frames. */
@NullMarked
package dev.multipaxos.transport.netty;

import org.jspecify.annotations.NullMarked;
