/** What a host does for the ranges that it leads: sweep, split, merge, transfer. Not for applications. */
@NullMarked
package dev.multipaxos.ranges.upkeep;

import org.jspecify.annotations.NullMarked;
