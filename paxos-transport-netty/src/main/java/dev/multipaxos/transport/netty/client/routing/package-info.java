/** Routes client requests to the leader or to the nearest replica. Internal. */
@NullMarked
package dev.multipaxos.transport.netty.client.routing;

import org.jspecify.annotations.NullMarked;
