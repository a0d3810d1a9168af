/** A remote client's requests, sessions, watches and connections. Internal. */
@NullMarked
package dev.multipaxos.transport.netty.client;

import org.jspecify.annotations.NullMarked;
