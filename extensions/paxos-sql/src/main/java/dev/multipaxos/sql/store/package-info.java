/** Manages the files of a member's database: readers, checkpoints and snapshots. */
@NullMarked
package dev.multipaxos.sql.store;

import org.jspecify.annotations.NullMarked;
