/**
 * Detects replica divergence. {@link dev.multipaxos.runtime.state.divergence.DivergenceDetector} compares the members'
 * digests, and {@link dev.multipaxos.runtime.state.divergence.BuildFingerprint} determines which members run the same
 * code and can therefore be compared.
 */
@NullMarked
package dev.multipaxos.runtime.state.divergence;

import org.jspecify.annotations.NullMarked;
