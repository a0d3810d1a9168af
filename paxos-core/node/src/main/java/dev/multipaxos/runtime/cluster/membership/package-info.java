/** Runs membership changes and feature level upgrades, and reconnects an isolated node. Internal. */
@NullMarked
package dev.multipaxos.runtime.cluster.membership;

import org.jspecify.annotations.NullMarked;
