/** A model checker for small clusters. See {@link dev.multipaxos.verification.explore.Explore}. */
@NullMarked
package dev.multipaxos.verification.explore;

import org.jspecify.annotations.NullMarked;
