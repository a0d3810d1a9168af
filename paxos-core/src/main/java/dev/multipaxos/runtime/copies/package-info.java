/**
 * Detects replica divergence. {@link dev.multipaxos.runtime.copies.Copies} compares the members' digests, and {@link
 * dev.multipaxos.runtime.copies.Program} determines which members are comparable.
 */
@NullMarked
package dev.multipaxos.runtime.copies;

import org.jspecify.annotations.NullMarked;
