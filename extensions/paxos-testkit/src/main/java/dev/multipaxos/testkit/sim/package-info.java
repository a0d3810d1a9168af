/** Deterministic simulation of whole clusters in one thread: {@link dev.multipaxos.testkit.sim.Simulation}. */
@NullMarked
package dev.multipaxos.testkit.sim;

import org.jspecify.annotations.NullMarked;
