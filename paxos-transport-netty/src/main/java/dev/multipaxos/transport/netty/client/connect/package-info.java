/** Opens a client's connections, directly or through a member that relays them. */
@NullMarked
package dev.multipaxos.transport.netty.client.connect;

import org.jspecify.annotations.NullMarked;
