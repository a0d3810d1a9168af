/** A sorted map with transactions over many groups; {@code docs/guide/ranges.md} explains it. */
@NullMarked
package dev.multipaxos.ranges;

import org.jspecify.annotations.NullMarked;
