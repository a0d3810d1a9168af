/** Executes transactions on the leader, one at a time, and proposes their effects in batches. */
@NullMarked
package dev.multipaxos.sql.leader;

import org.jspecify.annotations.NullMarked;
