/** Runs scripts, and copies databases between a cluster and plain SQLite files. */
@NullMarked
package dev.multipaxos.sql.transfer;

import org.jspecify.annotations.NullMarked;
