/**
 * A state that is larger than the members' memory. This program shows that snapshots are streamed, and measures the
 * cost of a snapshot transfer.
 */
@NullMarked
package dev.multipaxos.drills.bigstate;

import org.jspecify.annotations.NullMarked;
