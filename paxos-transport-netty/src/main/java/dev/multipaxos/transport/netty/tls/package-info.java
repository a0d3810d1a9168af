/** Loads, checks and reloads TLS certificates. Internal. */
@NullMarked
package dev.multipaxos.transport.netty.tls;

import org.jspecify.annotations.NullMarked;
