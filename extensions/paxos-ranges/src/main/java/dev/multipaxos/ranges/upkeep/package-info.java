/** Maintains the ranges that a host leads: cleanup, splits, merges and transfers. Not for applications. */
@NullMarked
package dev.multipaxos.ranges.upkeep;

import org.jspecify.annotations.NullMarked;
