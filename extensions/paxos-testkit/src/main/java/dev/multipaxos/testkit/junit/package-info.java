/**
 * Simulated clusters in JUnit 5 or 6 tests: see {@link dev.multipaxos.testkit.junit.ClusterTest}. You must supply the
 * {@code junit-jupiter} dependency. Without JUnit, use {@link dev.multipaxos.testkit.sim.Simulation} directly.
 */
@NullMarked
package dev.multipaxos.testkit.junit;

import org.jspecify.annotations.NullMarked;
