/** Internal: takes the log and the snapshots to the disk and to the other members. */
@NullMarked
package dev.multipaxos.runtime.replication;

import org.jspecify.annotations.NullMarked;
