/** A model checker for small clusters. See {@link dev.multipaxos.testkit.explore.Explore}. */
@NullMarked
package dev.multipaxos.testkit.explore;

import org.jspecify.annotations.NullMarked;
