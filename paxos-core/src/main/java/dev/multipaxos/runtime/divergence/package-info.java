/**
 * Detects replica divergence. {@link dev.multipaxos.runtime.divergence.DivergenceDetector} compares the members'
 * digests, and {@link dev.multipaxos.runtime.divergence.BuildFingerprint} determines which members run the same code
 * and can therefore be compared.
 */
@NullMarked
package dev.multipaxos.runtime.divergence;

import org.jspecify.annotations.NullMarked;
