/** Starts a replica as a standalone node, as a hosted group, or stepwise in a simulation. Internal. */
@NullMarked
package dev.multipaxos.runtime.node;

import org.jspecify.annotations.NullMarked;
