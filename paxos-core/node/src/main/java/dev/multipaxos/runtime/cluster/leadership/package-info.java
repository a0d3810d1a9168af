/** Tracks the leader, transfers leadership, and decides whether the node accepts proposals. Internal. */
@NullMarked
package dev.multipaxos.runtime.cluster.leadership;

import org.jspecify.annotations.NullMarked;
